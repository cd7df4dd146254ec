/** Leases, and sessions: leases that are kept alive. Times to live are in milliseconds of log time. */
import type { ReadOptions, RequestOptions } from './engine.ts'

/** Options of {@link Leases.grant}. */
export interface LeaseOptions extends Omit<LeaseGrantOptions, 'ttl'> {
  /** Time to live without renewal, in milliseconds. Less than 1,000 is raised to 1,000. */
  readonly ttlMs: number
}

/** As {@link LeaseOptions}, with the spelling `ttl`. */
export interface LeaseGrantOptions extends RequestOptions {
  /** Time to live without renewal, in milliseconds. Less than 1,000 is raised to 1,000, so `30` means one second, not thirty. */
  readonly ttl: number
  /** The id that the lease is to have. Default: the state machine chooses. */
  readonly id?: number | undefined
}

/** A lease as it was granted. */
export interface GrantedLease {
  readonly id: number
  /** The time to live that was granted, in milliseconds; it may be longer than the requested one. */
  readonly ttlMs: number
}

/** The result of a revoke. */
export interface RevokeResult {
  /** The revision after the revoke. Revoking a lease without keys takes no new revision. */
  readonly revision: number
  /** How many keys were deleted with the lease. */
  readonly deleted: number
}

/** Options of {@link Leases.timeToLive}. */
export interface TimeToLiveOptions extends ReadOptions {
  /** Also returns the attached keys. */
  readonly keys?: boolean | undefined
}

/** The times and the keys of a lease. */
export interface TimeToLive {
  readonly id: number
  /** The whole time to live. */
  readonly grantedMs: number
  /** The time that is left, as far as the answering node knows: an estimate. */
  readonly remainingMs: number
  /** How many keys are attached. */
  readonly keyCount: number
  /** The attached keys in byte order; empty unless asked for. */
  readonly keys: readonly Uint8Array[]
  /** Whether keys were left out because one answer can't hold them all. */
  readonly more: boolean
}

/** Leases: lifetimes that keys are attached to with the option `lease` of a write. */
export interface Leases {
  /** Makes a lease. Throws `LeaseExists`, `LimitExceeded`, `InvalidArgument`, and what {@link Engine.command} throws. */
  grant(options: LeaseOptions): Promise<GrantedLease>
  /** The same, with the spelling `ttl`. */
  grant(options: LeaseGrantOptions): Promise<GrantedLease>
  /** Renews a lease; resolves with its time to live. Calls in one turn of the event loop share a command. Throws `LeaseNotFound`. */
  keepAlive(id: number, options?: RequestOptions): Promise<number>
  /** Ends a lease and deletes its keys in one revision. Throws `LeaseNotFound`. */
  revoke(id: number, options?: RequestOptions): Promise<RevokeResult>
  /** Throws `LeaseNotFound`. */
  timeToLive(id: number, options?: TimeToLiveOptions): Promise<TimeToLive>
  /** The ids of all leases, in rising order. */
  list(options?: ReadOptions): Promise<readonly number[]>
}

/** Options of a session. */
export interface SessionOptions extends RequestOptions {
  /** How long the cluster waits for a silent owner, in milliseconds; less than 1,000 is raised to 1,000. Default 10,000. */
  readonly ttlMs?: number | undefined
  /** The same as `ttlMs`. */
  readonly ttl?: number | undefined
  /** The id that the session's lease is to have. Default: the state machine chooses. */
  readonly id?: number | undefined
  /** Aborting this signal stops the opening; once the session is open, it closes the session. */
  readonly signal?: AbortSignal | undefined
}

/**
 * What the owner may rely on at this moment.
 *  - `held`       the lease is there, and renewals are answered
 *  - `uncertain`  the lease is there, but two renewals in a row have not been answered
 *  - `lost`       the lease is over, or may be: too long without an answer, revoked, or the node or client was closed. Final.
 *  - `closed`     the session was ended by {@link Session.close}. Final.
 */
export type SessionState = 'held' | 'uncertain' | 'lost' | 'closed'

/**
 * A lease that is kept alive as long as the session is open. The session tells its owner of a loss before the cluster can have ended
 * the lease, measured by the owner's own monotonic clock. Only calls throw errors; nothing is thrown in the background.
 */
export interface Session extends AsyncDisposable {
  /** The id of the session's lease, for the option `lease` of writes. */
  readonly lease: number
  /** The time to live of the lease. */
  readonly ttlMs: number
  /** The state by the owner's clock at this moment. */
  readonly state: SessionState
  /** How long the lease is surely held if no further renewal is answered, in milliseconds; 0 when it is not held. */
  readonly leftMs: number
  /**
   * Aborts when the session is lost or closed. The reason is a NitroError `LeaseLost` or `Closed`, or the reason of the signal that the
   * session was opened with. A timer aborts it, so it is late if the event loop is blocked; `state` is never late.
   */
  readonly signal: AbortSignal
  /** Throws the reason of `signal` unless the session is held. */
  throwIfLost(): void
  /** Aborts `signal` and revokes the lease, so that its keys go at once. Throws what the revoke throws, except `LeaseNotFound`. */
  close(options?: RequestOptions): Promise<void>
  /** As `close`, but never rejects: a lease that can't be revoked ends when its time to live is over. */
  [Symbol.asyncDispose](): Promise<void>
}

/** Opens a session. Throws what {@link Leases.grant} throws, `Closed`, or `signal.reason`. */
export type OpenSession = (options?: SessionOptions) => Promise<Session>
