/**
 * Completes the range reads that were truncated in the result of a transaction. All reads of a transaction share one
 * size limit, because the result is stored in the session table. A truncated read can be repeated as a query at a past
 * revision: the transaction's revision if it did not change the range after the read, or the previous revision if it
 * did not change the range before the read.
 */
import { latin1 } from '../../base/index.ts'
import { boundsOf } from './bounds.ts'
import type { RangeRequest, RangeResult } from './kv-codec.ts'
import type { OperationAnswer, Revised, TxnAnswer } from './txn-codec.ts'
import type { Operation, Txn } from './txn.ts'

/** The answer of a read. */
export type RangeAnswer = Extract<OperationAnswer, { readonly kind: 'range' }>

/** A read to be made again. */
export interface CutRead {
  readonly answer: RangeAnswer
  /** The request to send; its revision is one at which the range is as the transaction read it. */
  readonly request: RangeRequest
}

interface Step {
  readonly operation: Operation
  readonly answer: OperationAnswer
}

/**
 * Returns the truncated reads of a transaction that `isCut` selects. A read whose range was changed both before
 * and after it is omitted, because no revision shows the state that it saw. Reads of one key can always be repeated.
 */
export function cutReads(
  txn: Txn,
  answer: Revised<TxnAnswer>,
  isCut: (answer: RangeAnswer, request: RangeRequest) => boolean,
): CutRead[] {
  const steps = [...stepsOf(txn, answer)]
  return steps.flatMap((step, at) => {
    const { operation, answer: read } = step
    if (operation.kind !== 'range' || read.kind !== 'range' || !read.more || !isCut(read, operation.request)) return []
    const { request } = operation
    if (request.revision !== undefined && request.revision > 0) return [{ answer: read, request }]
    const touches = (one: Step): boolean => changes(one, request)
    if (!steps.slice(at + 1).some(touches))
      return [{ answer: read, request: { ...request, revision: answer.revision } }]
    if (steps.slice(0, at).some(touches)) return []
    return [{ answer: read, request: { ...request, revision: answer.revision - 1 } }]
  })
}

/** Returns the answer with each truncated read replaced by the result of repeating it. */
export function withReads<T extends TxnAnswer>(answer: T, reads: ReadonlyMap<OperationAnswer, RangeResult>): T {
  const answers = answer.answers.map((one): OperationAnswer => {
    if (one.kind === 'txn') return withReads(one, reads)
    const read = reads.get(one)
    return one.kind === 'range' && read !== undefined ? { ...one, more: read.more, records: read.records } : one
  })
  return { ...answer, answers }
}

/** The operations that ran, in their order. */
function* stepsOf(txn: Txn, { succeeded, answers }: TxnAnswer): Generator<Step> {
  for (const [at, operation] of (succeeded ? txn.success : txn.failure).entries()) {
    const answer = answers[at]
    if (answer === undefined) return
    if (operation.kind === 'txn' && answer.kind === 'txn') yield* stepsOf(operation.txn, answer)
    else yield { operation, answer }
  }
}

/** Whether a step may have changed keys of a range. */
function changes({ operation, answer }: Step, range: RangeRequest): boolean {
  const [start, stop] = boundsOf(range)
  if (operation.kind === 'put') {
    const key = latin1(operation.key)
    return key >= start && (stop === undefined || key < stop)
  }
  if (operation.kind !== 'delete' || answer.kind !== 'delete' || answer.deleted === 0) return false
  const [from, to] = boundsOf(operation.range)
  return (stop === undefined || from < stop) && (to === undefined || start < to)
}
