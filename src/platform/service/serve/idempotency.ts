/** The interface through which an app's dispatcher deduplicates service calls by their idempotency keys. */
import type { StoreTxn } from '../../../api/index.ts'

/** A call with a key. Names are canonical. */
export interface KeyedCall {
  readonly service: string
  readonly endpoint: string
  readonly key: string
  /**
   * Equal for equal inputs in the same encoding. It may be a view of a buffer that is reused after the first turn of
   * `run`.
   */
  readonly input: Uint8Array
  readonly user: string | undefined
  /** Lazily creates a signal that aborts when the caller disconnects or its deadline passes. */
  readonly signal: () => AbortSignal
}

/** Begins a transaction that also stores `result` as the call's response. */
export type KeyedTxn = (result: () => Uint8Array) => StoreTxn

/** Lets each keyed call run once. */
export interface Idempotency {
  /**
   * Runs `handle`, or returns the stored response. Passes on the errors of `handle`. Rejects with `InvalidArgument` if
   * the key was used with a different input.
   */
  run(call: KeyedCall, handle: (txn: KeyedTxn) => Promise<Uint8Array>): Promise<Uint8Array>
}
