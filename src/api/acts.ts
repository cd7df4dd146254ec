/** Types for acts (audit events), which record changes to users, permissions, invites, members and encryption. */

/**
 * How a caller was authenticated: by a certificate, a token, a signature or the owner's proof, or because the gateway
 * vouched for it. `process` is the node's own process, and `nothing` an anonymous caller.
 */
export type KnownBy = 'certificate' | 'token' | 'signature' | 'owner' | 'gateway' | 'process' | 'nothing'

/** The caller that requested an administrative operation. */
export interface Actor {
  /** The user name. Empty for the owner, the node's own process and anonymous callers. */
  readonly user: string
  readonly by: KnownBy
  /** The caller's IP address. Empty for calls from the node's own process. */
  readonly address: string
}

/** The administrative operation that a caller requested. */
export interface Deed {
  /** The name of the call, such as `auth.userAdd`. */
  readonly act: string
  /** The target of the operation, such as a user or role. Never contains a secret. */
  readonly object: string
}

/** An audit event: an administrative operation that was executed or rejected. */
export interface Act extends Actor, Deed {
  /** Wall time in ms since 1970. */
  readonly timeMs: number
  /** The operation is in the log at or before this index. Undefined if it was not executed. */
  readonly index: number | undefined
  /** `done`, or the code of the error. */
  readonly outcome: string
}
