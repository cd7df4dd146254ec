/**
 * The transaction builder behind `context.txn()`. It adds a completion marker (an idempotency record or a consumer
 * offset) to a handler's transaction, so that both commit atomically.
 */
import type { Condition, Op, RequestOptions, StoreTxn, Txn, TxnResult } from '../api/index.ts'
import { txn } from '../store/index.ts'

/** Commits the transaction that a handler has built. */
type Commit = (userTxn: Txn, options: RequestOptions | undefined) => Promise<TxnResult<[], []>>

/** Begins a transaction as handlers build it. */
export function handlerTxn(commit: Commit): StoreTxn {
  return new HandlerTxn(commit, txn()) as unknown as StoreTxn
}

/** Appends the marker to the `then` branch, and to the `else` branch if that writes. */
export function withMarker(userTxn: Txn, marker: Op): Op<Outcome> {
  const marked = userTxn.then(marker)
  return elseWrites(userTxn) ? marked.else(marker) : marked
}

interface Outcome {
  readonly succeeded: boolean
  readonly results: readonly unknown[]
}

/** Strips the marker's result from the outcome of {@link withMarker}, and reports whether the marker was written. */
export function handlerResult(
  userTxn: Txn,
  { succeeded, results }: Outcome,
  revision: number,
): { readonly isNoted: boolean; readonly result: TxnResult<[], []> } {
  const isNoted = succeeded || elseWrites(userTxn)
  const result = { succeeded, results: isNoted ? results.slice(0, -1) : results, revision }
  return { isNoted, result: result as unknown as TxnResult<[], []> }
}

function elseWrites({ operation }: Txn): boolean {
  return operation.kind === 'txn' && operation.txn.failure.some(writes)
}

/** Whether an operation changes anything. */
function writes(operation: Op['operation']): boolean {
  if (operation.kind !== 'txn') return operation.kind !== 'range'
  return [...operation.txn.success, ...operation.txn.failure].some(writes)
}

class HandlerTxn implements Op {
  private readonly run: Commit
  private readonly plain: Txn

  constructor(run: Commit, plain: Txn) {
    this.run = run
    this.plain = plain
  }

  if(...conditions: readonly Condition[]): HandlerTxn {
    return new HandlerTxn(this.run, this.plain.if(...conditions))
  }

  then(...ops: readonly Op[]): HandlerTxn {
    return new HandlerTxn(this.run, this.plain.then(...ops) as unknown as Txn)
  }

  else(...ops: readonly Op[]): HandlerTxn {
    return new HandlerTxn(this.run, this.plain.else(...ops) as unknown as Txn)
  }

  get operation(): Txn['operation'] {
    return this.plain.operation
  }

  get result(): Txn['result'] {
    return this.plain.result
  }

  commit(options?: RequestOptions): Promise<unknown> {
    return this.run(this.plain, options)
  }
}
