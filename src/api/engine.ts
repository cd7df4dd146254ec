/**
 * The `Engine` interface, on which the store and all other public APIs are built. An engine calls the methods of
 * programs with arguments in bytes, and hides consensus and networking. A node has a local engine and a client has a
 * remote one. Both pass the same conformance suite.
 */
import type { WatchHandle, WatchListener, WatchRequest } from './watch.ts'

/**
 * The consistency level of a read.
 *
 * - `linearizable` (the default) waits for a read barrier, so the read sees every write acknowledged before the call.
 * - `leased` sees the same writes, but a member that reads this way often gets a read lease and answers by itself. It trusts the rate of the
 *   clocks, and writes then wait for that member. Only reads of keys on Raft use a lease; all others are `linearizable`.
 * - `committed` reads the node's applied state immediately. The data is never uncommitted, but may be stale.
 */
export type Consistency = 'linearizable' | 'leased' | 'committed'

/** Options of every request. */
export interface RequestOptions {
  /** Cancels the request when aborted. The promise rejects with `signal.reason`. */
  readonly signal?: AbortSignal | undefined
  /** Overall deadline in milliseconds, retries included. Default 10,000. */
  readonly timeoutMs?: number | undefined
}

/** Options of a call that waits for other processes. By default it waits indefinitely. */
export interface WaitOptions {
  /** Cancels the wait when aborted. The promise rejects with `signal.reason`. */
  readonly signal?: AbortSignal | undefined
  /** Milliseconds after which the promise rejects with `Timeout`. */
  readonly timeoutMs?: number | undefined
  /**
   * The same limit, under the name that locks use. Takes precedence over `timeoutMs`. With 0, the call checks once, and
   * rejects with `Timeout` if it would have to wait.
   */
  readonly waitMs?: number | undefined
}

/** Options of every read. */
export interface ReadOptions extends RequestOptions {
  /** Default `linearizable`. */
  readonly consistency?: Consistency | undefined
}

/** Runs commands through the log, exactly once each, and queries on the state. */
export interface Engine {
  /**
   * Runs `method` of `program` through the log and resolves with the payload of its result. The engine retries
   * automatically, and its session ensures that a command is never applied twice.
   *
   * Throws a NitroError: the program's own error, or `Unavailable`, `Timeout`, `SessionEvicted`, `Closed`.
   */
  command(program: string, method: string, args: Uint8Array, options?: RequestOptions): Promise<Uint8Array>
  /** Runs a read-only `method` and resolves with the payload of its result. */
  query(program: string, method: string, args: Uint8Array, options?: ReadOptions): Promise<Uint8Array>
  /**
   * Opens a watch. It resumes after connection and node failures without missing events, until it is closed or fails.
   */
  watch(request: WatchRequest, listener: WatchListener): WatchHandle
}
