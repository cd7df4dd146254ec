/** Who may call. */
import type { Shown } from '../wire/arrival.ts'

/** Decides about callers, for the app that runs the handler. Names are canonical. */
export interface Rights {
  /**
   * The user that a call is handled for; undefined for nobody. At once if the answer is known, otherwise as a promise. Throws, or rejects
   * with, `PermissionDenied`, `InvalidAuthToken`, `CertificateInvalid`, `CertificateRevoked`, `UserEmpty`, `Unavailable`.
   */
  admit(shown: Shown, service: string, endpoint: string): string | undefined | Promise<string | undefined>
}
