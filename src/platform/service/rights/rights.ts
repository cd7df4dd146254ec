/** The interface through which an app authenticates and authorizes incoming service calls. */
import type { Shown } from '../wire/arrival.ts'

/** Checks callers on behalf of the app that runs the handler. Names are canonical. */
export interface Rights {
  /**
   * Returns the user that the call runs as, or undefined for an anonymous caller. Returns a promise only if a lookup is
   * needed. Throws or rejects with `PermissionDenied`, `InvalidAuthToken`, `CertificateInvalid`, `CertificateRevoked`,
   * `UserEmpty`, `Unavailable`.
   */
  admit(shown: Shown, service: string, endpoint: string): string | undefined | Promise<string | undefined>
}
