/**
 * The handler context for one attempt at a stream event. Its `txn()` commits the handler's writes together with the
 * group's place (consumer offset).
 */
import { NitroError, isNitroError } from '../../../../base/index.ts'
import type { Clock } from '../../../../base/index.ts'
import type { RequestOptions, StoreTxn, StreamEvent, StreamMove, Txn, TxnResult } from '../../../api/index.ts'
import { handlerResult, handlerTxn, parseTrace, withMarker } from '../../../messages/index.ts'
import type { Context, ParentCall } from '../../../messages/index.ts'
import type { OffsetTransactions, PartitionGrant } from './backend.ts'
import { txnRefusal } from './txn-refusal.ts'

/** What the attempts in one partition have in common. */
export interface PartitionScope {
  /** The consumer. */
  readonly owner: object
  readonly name: string
  readonly group: string
  readonly clock: Clock
  readonly grant: PartitionGrant
  readonly signal: AbortSignal
  /** By the monotonic clock; Infinity without a time limit, until the consumer leaves its group. */
  deadlineMs: number
}

export class Attempt implements Context, ParentCall {
  readonly service = 'streams'
  readonly user = undefined
  readonly #scope: PartitionScope
  readonly #event: StreamEvent
  readonly #past: StreamMove
  #headers: Map<string, string> | undefined
  #replyHeaders: Map<string, string> | undefined
  #committing: Promise<unknown> | undefined
  #isOver = false
  #refusal: NitroError | undefined
  #place: 'before' | 'behind' | 'unknown' = 'before'

  /** `past` is the move that marks the event as handled. */
  constructor(scope: PartitionScope, event: StreamEvent, past: StreamMove) {
    this.#past = past
    this.#scope = scope
    this.#event = event
  }

  /** Whether `context` belongs to a running handler of this consumer. */
  static isOf(context: unknown, owner: object): boolean {
    return context instanceof Attempt && context.#scope.owner === owner && !context.#isOver
  }

  /** Rejects further transactions, and returns the commit in flight, if any. */
  static end(attempt: Attempt): Promise<unknown> | undefined {
    attempt.#isOver = true
    return attempt.#committing?.catch(() => undefined)
  }

  /**
   * Whether the committed offset is `before` the event or past it (`behind`). If it is `unknown`, the grant must not be
   * used further, because a commit may still arrive.
   */
  static place(attempt: Attempt): 'before' | 'behind' | 'unknown' {
    return attempt.#place
  }

  /** Why the handler could not begin a transaction, if it has tried to where there are none. */
  static refusal(attempt: Attempt): NitroError | undefined {
    return attempt.#refusal
  }

  get endpoint(): string {
    return this.#scope.name
  }

  get signal(): AbortSignal {
    return this.#scope.signal
  }

  get deadlineMs(): number {
    return this.#scope.deadlineMs
  }

  get remainingMs(): number {
    return Math.max(0, this.deadlineMs - this.#scope.clock.monotonicMs())
  }

  get headers(): ReadonlyMap<string, string> {
    return (this.#headers ??= parseTrace(this.#event.traceContext))
  }

  get traceparent(): string | undefined {
    return this.headers.get('traceparent')
  }

  get tracestate(): string | undefined {
    return this.headers.get('tracestate')
  }

  /** Ignored, because event handlers send no response. */
  get replyHeaders(): Map<string, string> {
    return (this.#replyHeaders ??= new Map())
  }

  /** A getter instead of a method, so that handlers can destructure it. */
  get txn(): () => StoreTxn {
    return () => {
      const { transactions } = this.#scope.grant
      if (transactions === undefined) throw (this.#refusal ??= txnRefusal(this.#scope.group))
      return handlerTxn((userTxn, options) => this.#begin(transactions, userTxn, options))
    }
  }

  async #begin(
    transactions: OffsetTransactions,
    userTxn: Txn,
    options: RequestOptions | undefined,
  ): Promise<TxnResult<[], []>> {
    const reason: unknown = this.signal.reason
    if (isNitroError(reason, 'Timeout')) throw new NitroError('Timeout', reason.message, { executed: 'no' })
    if (this.#isOver) throw refused('the handler of this event has ended: await its transaction')
    if (this.#place === 'behind' || this.#committing !== undefined) throw refused('an event has one transaction')
    if (this.#place === 'unknown') throw lost()
    const committing = this.#commit(transactions, userTxn, options)
    this.#committing = committing
    try {
      return await committing
    } finally {
      this.#committing = undefined
    }
  }

  async #commit(
    { store, guard, moved }: OffsetTransactions,
    userTxn: Txn,
    options: RequestOptions | undefined,
  ): Promise<TxnResult<[], []>> {
    const all = store
      .txn()
      .if(guard)
      .then(withMarker(userTxn, moved(this.#past)))
    this.#place = 'unknown'
    const done = await all.commit(options).catch((error: unknown) => {
      if (isNitroError(error, 'NotHeld')) throw lost()
      // The reason of a signal may be any error, and says nothing about this commit.
      if (isNitroError(error) && error.executed === 'no' && options?.signal?.aborted !== true) this.#place = 'before'
      throw error
    })
    if (!done.succeeded) throw lost()
    const { isNoted, result } = handlerResult(userTxn, done.results[0], done.revision)
    this.#place = isNoted ? 'behind' : 'before'
    return result
  }
}

function refused(why: string): NitroError {
  return new NitroError('InvalidArgument', why)
}

function lost(): NitroError {
  return new NitroError('LockLost', 'another consumer may have this event by now; the transaction has done nothing')
}
