/**
 * The handler context for one attempt at a stream event. Its `txn()` commits the handler's writes together with the
 * group's place (consumer offset).
 */
import { NitroError, isNitroError } from '../../../../base/index.ts'
import type { Clock } from '../../../../base/index.ts'
import type { Condition, Op, RequestOptions, Store, StoreTxn, Txn, TxnResult } from '../../../api/index.ts'
import type { Ambient } from '../ambient.ts'
import type { Context } from '../api.ts'
import { handlerTxn, ownResult, withNote } from '../noting-txn.ts'

/** What the attempts in one partition have in common. */
export interface Tenure {
  /** The consumer. */
  readonly owner: object
  readonly name: string
  readonly clock: Clock
  readonly store: Store
  readonly guard: Condition
  readonly signal: AbortSignal
  /** By the monotonic clock; Infinity until the consumer leaves its group. */
  deadlineMs: number
  /** Returns the operation that moves the group's offset past an event. */
  readonly behind: (sequence: number) => Op
}

export class Attempt implements Context, Ambient {
  readonly service = 'streams'
  readonly user = undefined
  readonly traceparent = undefined
  readonly #tenure: Tenure
  readonly #sequence: number
  #headers: Map<string, string> | undefined
  #replyHeaders: Map<string, string> | undefined
  #committing: Promise<unknown> | undefined
  #isOver = false
  #place: 'before' | 'behind' | 'unknown' = 'before'

  constructor(tenure: Tenure, sequence: number) {
    this.#tenure = tenure
    this.#sequence = sequence
  }

  /** Whether `context` belongs to a running handler of this consumer. */
  static isOf(context: unknown, owner: object): boolean {
    return context instanceof Attempt && context.#tenure.owner === owner && !context.#isOver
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

  get endpoint(): string {
    return this.#tenure.name
  }

  get signal(): AbortSignal {
    return this.#tenure.signal
  }

  get deadlineMs(): number {
    return this.#tenure.deadlineMs
  }

  get remainingMs(): number {
    return Math.max(0, this.deadlineMs - this.#tenure.clock.monotonicMs())
  }

  get headers(): ReadonlyMap<string, string> {
    return (this.#headers ??= new Map())
  }

  /** Ignored, because event handlers send no response. */
  get replyHeaders(): Map<string, string> {
    return (this.#replyHeaders ??= new Map())
  }

  /** A getter instead of a method, so that handlers can destructure it. */
  get txn(): () => StoreTxn {
    return () => handlerTxn((asked, options) => this.#begin(asked, options))
  }

  async #begin(asked: Txn, options: RequestOptions | undefined): Promise<TxnResult<[], []>> {
    if (this.#isOver) throw refused('the handler of this event has ended: await its transaction')
    if (this.#place === 'behind' || this.#committing !== undefined) throw refused('an event has one transaction')
    if (this.#place === 'unknown') throw lost()
    const committing = this.#commit(asked, options)
    this.#committing = committing
    try {
      return await committing
    } finally {
      this.#committing = undefined
    }
  }

  async #commit(asked: Txn, options: RequestOptions | undefined): Promise<TxnResult<[], []>> {
    const { store, guard, behind } = this.#tenure
    const all = store
      .txn()
      .if(guard)
      .then(withNote(asked, behind(this.#sequence)))
    this.#place = 'unknown'
    const done = await all.commit(options).catch((error: unknown) => {
      if (isNitroError(error, 'NotHeld')) throw lost()
      // The reason of a signal may be any error, and says nothing about this commit.
      if (isNitroError(error) && error.executed === 'no' && options?.signal?.aborted !== true) this.#place = 'before'
      throw error
    })
    if (!done.succeeded) throw lost()
    const { isNoted, result } = ownResult(asked, done.results[0], done.revision)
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
