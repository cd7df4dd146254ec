/** The interface through which an app authenticates and authorizes incoming service calls. */
import type { CallerCredentials } from '../wire/inbound-call.ts'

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
}
