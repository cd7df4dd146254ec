/** Calls with an idempotency key, as the serving side sees them. */
import type { StoreTxn } from '../../../api/index.ts'

/** A call with a key. Names are canonical. */
export interface KeyedCall {
  readonly service: string
  readonly endpoint: string
  readonly key: string
  /** Equal for equal inputs in the same encoding. It may be a view of memory that is used again when the first turn of `run` is over. */
  readonly input: Uint8Array
  readonly user: string | undefined
  /** Aborts when the caller has left or its deadline has passed. Made when it is asked for. */
  readonly signal: () => AbortSignal
}

/** A transaction that notes `result` as the call's answer when it is committed. */
export type KeyedTxn = (result: () => Uint8Array) => StoreTxn

/** Lets each keyed call run once. */
export interface Once {
  /**
   * Runs `handle`, or returns the answer that was kept. What `handle` rejects with is what the caller gets. Rejects with
   * `InvalidArgument` if the key belongs to another input.
   */
  run(call: KeyedCall, handle: (txn: KeyedTxn) => Promise<Uint8Array>): Promise<Uint8Array>
}
