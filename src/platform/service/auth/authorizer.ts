/** The interface through which an app authenticates and authorizes incoming service calls. */
import type { NitroError } from '../../../../base/index.ts'
import type { CallerCredentials } from '../wire/inbound-call.ts'

/** A call that was admitted, and may stay open for any time. */
export interface OpenCall {
  readonly credentials: CallerCredentials
  readonly service: string
  readonly endpoint: string
  readonly user: string | undefined
}

/** Checks callers on behalf of the app that runs the handler. Names are canonical. */
export interface Authorizer {
  /**
   * Returns the user that the call runs as, or undefined for an anonymous caller. Returns a promise only if a lookup is
   * needed. Throws or rejects with `PermissionDenied`, `InvalidAuthToken`, `CertificateInvalid`, `CertificateRevoked`,
   * `UserEmpty`, `Unavailable`.
   */
  admit(
    credentials: CallerCredentials,
    service: string,
    endpoint: string,
  ): string | undefined | Promise<string | undefined>
  /**
   * Calls `end` when the caller's credential is revoked or its permission is taken, but not when the credential expires.
   * The returned function must be called when the call is over. Absent if nobody is ever refused.
   */
  follow?(call: OpenCall, end: (refusal: NitroError) => void): () => void
}
