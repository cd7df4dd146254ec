/**
 * The Engine: the store and every other interface are built on it. An engine knows programs, methods and bytes, and nothing of
 * consensus or links. A node has a local engine, a client has a remote engine; one conformance suite runs on both.
 */
import type { WatchHandle, WatchListener, WatchRequest } from './watch.ts'

/**
 * How fresh the state is that answers a read.
 *  - `linearizable`  answers after a read barrier: the read sees every write acknowledged before the call. The default.
 *  - `committed`     answers at once, from the state this node has applied: never uncommitted data, but it may be old.
 */
export type Consistency = 'linearizable' | 'committed'

/** Options of every request. */
export interface RequestOptions {
  /** Aborting this signal gives the request up: the promise rejects with `signal.reason`. */
  readonly signal?: AbortSignal | undefined
  /** Overall deadline in milliseconds, retries included. Default 10,000. */
  readonly timeoutMs?: number | undefined
}

/** Options of a call that waits for others. Without them it waits for as long as it takes. */
export interface WaitOptions {
  /** Aborting this signal ends the waiting: the promise rejects with `signal.reason`. */
  readonly signal?: AbortSignal | undefined
  /** Milliseconds after which the promise rejects with `Timeout`. */
  readonly timeoutMs?: number | undefined
  /** The same limit as locks spell it. It takes precedence over `timeoutMs`. */
  readonly waitMs?: number | undefined
  /** The same as `waitMs`. */
  readonly wait?: number | undefined
}

/** Options of every read. */
export interface ReadOptions extends RequestOptions {
  readonly consistency?: Consistency | undefined
}

/** Runs commands through the log, exactly once each, and queries on the state. */
export interface Engine {
  /**
   * Runs `method` of `program` through the log and resolves with the payload of its result. The engine retries by itself, within
   * its session, so that a command is never applied twice.
   * Throws NitroError: the error that the program answers, or `Unavailable`, `Timeout`, `SessionEvicted`, `Closed`.
   */
  command(program: string, method: string, args: Uint8Array, options?: RequestOptions): Promise<Uint8Array>
  /** Runs a read-only `method` and resolves with the payload of its result. */
  query(program: string, method: string, args: Uint8Array, options?: ReadOptions): Promise<Uint8Array>
  /** Opens a watch. It survives lost connections and nodes without a gap, until it is closed or ends with an error. */
  watch(request: WatchRequest, listener: WatchListener): WatchHandle
}
