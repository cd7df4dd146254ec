/**
 * The run of a call that has claimed its key. Nothing that it does for the call counts once another claim, or none, is in the log: each
 * write has the revision of the claim as a condition, so the state machine decides, and no clock.
 */
import { NitroError } from '../../../../base/index.ts'
import type { Entry, Op, RequestOptions, Store, StoreTxn, Txn, TxnResult } from '../../../api/index.ts'
import { del, get, key as testOf, put, txn as newTxn } from '../../../store/index.ts'
import { handlerTxn, ownResult, withNote } from '../noting-txn.ts'
import type { AnswerLeases } from './leases.ts'
import { isWithoutLease } from './leases.ts'
import { answerOf, decodeRecord, encodeRecord } from './record.ts'
import type { OnceRecord } from './record.ts'

export interface ClaimFacts {
  readonly store: Store
  readonly answers: AnswerLeases
  readonly key: Uint8Array
  /** What the log has under the key. */
  readonly record: OnceRecord
  readonly revision: number
}

export class Claim {
  /** The answer that a transaction of this run has noted. */
  answer: Uint8Array | undefined
  /** Whether the log has refused a transaction of this run, because somebody else runs the call, or nobody does. */
  isLost = false
  private readonly facts: ClaimFacts

  constructor(facts: ClaimFacts) {
    this.facts = facts
  }

  /** Begins a transaction that notes the answer of the call. */
  readonly txn = (result: () => Uint8Array): StoreTxn =>
    handlerTxn((asked, options) => this.commit(asked, result, options))

  /** Notes what the handler has answered. Resolves with the answer that counts: if others have answered meanwhile, theirs. */
  async keep(answer: Uint8Array): Promise<Uint8Array> {
    const { store, key, revision } = this.facts
    const isOurs = testOf(key).mod.eq(revision)
    const found = await this.onLease(answer.length, async (lease) => {
      const note = this.noteOf(answer, lease)
      // What is done is done: the answer also counts if the claim has ended and nobody else has one.
      const anew = newTxn().if(testOf(key).missing()).then(note).else(get(key))
      const done = await store.txn().if(isOurs).then(note).else(anew).commit()
      return done.succeeded || done.results[0].succeeded ? undefined : done.results[0].results[0]
    })
    const record = found && decodeRecord(found.value)
    return record === undefined || record.state === 'claimed' ? answer : answerOf(record)
  }

  /**
   * Frees the key, so that the next call with it runs. If a transaction has noted the answer although nobody has heard of it, that answer
   * is the result.
   */
  async free(): Promise<Uint8Array | undefined> {
    const { store, key, revision } = this.facts
    const isOurs = testOf(key).mod.eq(revision)
    const done = await store.txn().if(isOurs).then(del(key)).else(get(key)).commit()
    return done.succeeded ? undefined : this.noted(done.results[0])
  }

  /** The answer of this very run, if that is what the log has. */
  private noted(found: Entry | undefined): Uint8Array | undefined {
    const { lease, claim } = this.facts.record
    const record = found && decodeRecord(found.value)
    const isOwn = record?.lease === lease && record.claim === claim
    return isOwn && record.state !== 'claimed' ? answerOf(record) : undefined
  }

  /** Commits a transaction of the handler together with the answer. */
  private async commit(
    asked: Txn,
    result: () => Uint8Array,
    options: RequestOptions | undefined,
  ): Promise<TxnResult<[], []>> {
    const { store, key, revision } = this.facts
    if (this.answer !== undefined) throw isDone()
    const answer = result()
    const done = await this.onLease(answer.length, (lease) => {
      const noted = withNote(asked, this.noteOf(answer, lease))
      return store.txn().if(testOf(key).mod.eq(revision)).then(noted).else(get(key)).commit(options)
    })
    if (!done.succeeded) {
      if (this.noted(done.results[0]) !== undefined) throw isDone()
      this.isLost = true
      throw new NitroError('LeaseLost', 'another instance may run this call by now; the transaction has done nothing')
    }
    const own = ownResult(asked, done.results[0], done.revision)
    if (own.isNoted) this.answer = answer
    return own.result
  }

  private noteOf(answer: Uint8Array, lease: number): Op {
    const { key, record } = this.facts
    return put(key, encodeRecord({ ...record, state: 'answered', answer }), { lease })
  }

  /** Runs a write with a lease for an answer, and again with another one if that lease has ended. */
  private async onLease<T>(bytes: number, write: (lease: number) => Promise<T>): Promise<T> {
    const { answers } = this.facts
    const lease = await answers.take(bytes)
    try {
      return await write(lease)
    } catch (error) {
      if (!isWithoutLease(error)) throw error
      answers.drop(lease)
      return write(await answers.take(bytes))
    }
  }
}

function isDone(): NitroError {
  const message = 'the answer of this call is noted already: with an idempotency key, a call has one transaction'
  return new NitroError('InvalidArgument', message)
}
