/**
 * The public API for leases, and for sessions, which keep a lease alive. Times to live are in milliseconds of log time.
 */
import type { ReadOptions, RequestOptions } from './engine.ts'

/** Options of {@link Leases.grant}. */
export interface LeaseOptions extends RequestOptions {
  /** Time to live without renewal, in milliseconds. Less than 1,000 is raised to 1,000, so `30` means one second, not thirty. */
  readonly ttlMs: number
  /** The id of the new lease. By default the cluster chooses one. */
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
  /** The revision after the revoke. Revoking a lease without keys does not create a revision. */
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
  /** The time to live that was granted. */
  readonly grantedMs: number
  /** The remaining time, as estimated by the answering node. */
  readonly remainingMs: number
  /** How many keys are attached. */
  readonly keyCount: number
  /** The attached keys in byte order; empty unless asked for. */
  readonly keys: readonly Uint8Array[]
  /** Whether keys were omitted because they don't all fit in one response. */
  readonly more: boolean
}

/** Manages leases. Keys written with the `lease` option are deleted when that lease expires or is revoked. */
export interface Leases {
  /**
   * Creates a lease. Throws `LeaseExists`, `LimitExceeded`, `InvalidArgument` and the errors of {@link Engine.command}.
   */
  grant(options: LeaseOptions): Promise<GrantedLease>
  /** Renews a lease; resolves with its time to live. Calls in one turn of the event loop share a command. Throws `LeaseNotFound`. */
  keepAlive(id: number, options?: RequestOptions): Promise<number>
  /** Ends a lease and deletes its keys in one revision. Throws `LeaseNotFound`. */
  revoke(id: number, options?: RequestOptions): Promise<RevokeResult>
  /** Returns the remaining time of a lease, and optionally its keys. Throws `LeaseNotFound`. */
  timeToLive(id: number, options?: TimeToLiveOptions): Promise<TimeToLive>
  /** Returns the ids of all leases in ascending order. */
  list(options?: ReadOptions): Promise<readonly number[]>
}

/** Options of a session. */
export interface SessionOptions extends RequestOptions {
  /**
   * How long the lease survives without renewal, in milliseconds. Less than 1,000 is raised to 1,000. Default 10,000.
   *
   * Sessions assume that clocks run within 1 % of the right speed, and that heartbeats are 50 ms apart. With a `tickMs`
   * of seconds, choose minutes.
   */
  readonly ttlMs?: number | undefined
  /** The id of the session's lease. By default the cluster chooses one. */
  readonly id?: number | undefined
  /** When aborted, cancels the call that opens the session, or closes the session if it is already open. */
  readonly signal?: AbortSignal | undefined
}

/**
 * The state of a session, as seen by its owner.
 *
 * - `held`: the lease is valid, and renewals are acknowledged.
 * - `uncertain`: the lease is still valid, but two renewals in a row were not acknowledged.
 * - `lost`: the lease has ended or may have. It went unrenewed for too long or was revoked, or the node or client was
 *   closed. Final.
 * - `closed`: the session was ended by {@link Session.close}. Final.
 */
export type SessionState = 'held' | 'uncertain' | 'lost' | 'closed'

/**
 * A lease that is renewed automatically while the session is open. The session uses the owner's monotonic clock to
 * report a loss before the cluster can have expired the lease. Only method calls throw; nothing is thrown in the
 * background.
 */
export interface Session extends AsyncDisposable {
  /** The id of the session's lease, for the option `lease` of writes. */
  readonly lease: number
  /** The time to live of the lease. */
  readonly ttlMs: number
  /** The current state, computed from the local clock on each access. */
  readonly state: SessionState
  /** How long the lease is guaranteed to last without a further renewal, in milliseconds. 0 if it is not held. */
  readonly leftMs: number
  /**
   * Aborts when the session is lost or closed. The reason is a NitroError `LeaseLost` or `Closed`, or the reason of the signal that the
   * session was opened with. A timer aborts it, so it is late if the event loop is blocked; `state` is never late.
   */
  readonly signal: AbortSignal
  /** Throws the reason of `signal` unless the session is held. */
  throwIfLost(): void
  /**
   * Aborts `signal` and revokes the lease, which deletes its keys immediately. Throws the errors of `revoke`, except
   * `LeaseNotFound`.
   */
  close(options?: RequestOptions): Promise<void>
  /** Like `close`, but never rejects. If the lease can't be revoked, it is left to expire. */
  [Symbol.asyncDispose](): Promise<void>
}

/** Opens a session. Throws `Closed`, `signal.reason` and the errors of {@link Leases.grant}. */
export type OpenSession = (options?: SessionOptions) => Promise<Session>
