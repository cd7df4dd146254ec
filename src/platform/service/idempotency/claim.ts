/**
 * An instance's claim on an idempotency key, held while it runs the call. The handler's transaction is conditional on
 * the claim's revision, so it fails once the claim has expired or been replaced. The state machine decides this, not a
 * local clock.
 */
import { NitroError } from '../../../../base/index.ts'
import type { Entry, Op, RequestOptions, Store, StoreTxn, Txn, TxnResult } from '../../../api/index.ts'
import { handlerResult, handlerTxn, withMarker } from '../../../messages/index.ts'
import { del, get, key as testOf, put, txn as newTxn } from '../../../store/index.ts'
import { isLeaseNotFound } from './leases.ts'
import type { ResponseLeases } from './leases.ts'
import { answerOf, decodeRecord, encodeRecord } from './record.ts'
import type { IdempotencyRecord } from './record.ts'

export interface ClaimParams {
  readonly store: Store
  readonly answers: ResponseLeases
  readonly key: Uint8Array
  /** The claim record stored under the key. */
  readonly record: IdempotencyRecord
  readonly revision: number
}

export class Claim {
  /** The response that this run's transaction has stored. */
  answer: Uint8Array | undefined
  /** Whether a transaction of this run failed because the claim had expired or been replaced. */
  isLost = false
  private readonly params: ClaimParams

  constructor(params: ClaimParams) {
    this.params = params
  }

  /** Begins a transaction that also stores the call's response. */
  readonly txn = (result: () => Uint8Array): StoreTxn =>
    handlerTxn((userTxn, options) => this.commit(userTxn, result, options))

  /**
   * Stores the handler's response. Resolves with the authoritative response, which is another instance's if that was
   * stored first.
   */
  async storeResponse(answer: Uint8Array): Promise<Uint8Array> {
    const { store, key, revision } = this.params
    const isOurs = testOf(key).mod.eq(revision)
    const found = await this.onLease(answer.length, async (lease) => {
      const marker = this.markerOf(answer, lease)
      // The handler has run, so store its response even if the claim expired, as long as the key is still free.
      const anew = newTxn().if(testOf(key).missing()).then(marker).else(get(key))
      const done = await store.txn().if(isOurs).then(marker).else(anew).commit()
      return done.succeeded || done.results[0].succeeded ? undefined : done.results[0].results[0]
    })
    const record = found && decodeRecord(found.value)
    return record === undefined || record.state === 'claimed' ? answer : answerOf(record)
  }

  /**
   * Releases the key, so that the next call with it runs. If a transaction with an unknown outcome did store a
   * response, returns that response instead.
   */
  async free(): Promise<Uint8Array | undefined> {
    const { store, key, revision } = this.params
    const isOurs = testOf(key).mod.eq(revision)
    const done = await store.txn().if(isOurs).then(del(key)).else(get(key)).commit()
    return done.succeeded ? undefined : this.noted(done.results[0])
  }

  /** Returns the stored response if it belongs to this run. */
  private noted(found: Entry | undefined): Uint8Array | undefined {
    const { lease, claim } = this.params.record
    const record = found && decodeRecord(found.value)
    const isOwn = record?.lease === lease && record.claim === claim
    return isOwn && record.state !== 'claimed' ? answerOf(record) : undefined
  }

  /** Commits a transaction of the handler together with the answer. */
  private async commit(
    userTxn: Txn,
    result: () => Uint8Array,
    options: RequestOptions | undefined,
  ): Promise<TxnResult<[], []>> {
    const { store, key, revision } = this.params
    if (this.answer !== undefined) throw alreadyCompleted()
    const answer = result()
    const done = await this.onLease(answer.length, (lease) => {
      const noted = withMarker(userTxn, this.markerOf(answer, lease))
      return store.txn().if(testOf(key).mod.eq(revision)).then(noted).else(get(key)).commit(options)
    })
    if (!done.succeeded) {
      if (this.noted(done.results[0]) !== undefined) throw alreadyCompleted()
      this.isLost = true
      throw new NitroError('LeaseLost', 'another instance may run this call by now; the transaction has done nothing')
    }
    const own = handlerResult(userTxn, done.results[0], done.revision)
    if (own.isNoted) this.answer = answer
    return own.result
  }

  private markerOf(answer: Uint8Array, lease: number): Op {
    const { key, record } = this.params
    return put(key, encodeRecord({ ...record, state: 'answered', answer }), { lease })
  }

  /** Runs a write with a lease for an answer, and again with another one if that lease has ended. */
  private async onLease<T>(bytes: number, write: (lease: number) => Promise<T>): Promise<T> {
    const { answers } = this.params
    const lease = await answers.take(bytes)
    try {
      return await write(lease)
    } catch (error) {
      if (!isLeaseNotFound(error)) throw error
      answers.drop(lease)
      return write(await answers.take(bytes))
    }
  }
}

function alreadyCompleted(): NitroError {
  const message = 'the response to this call is already stored: with an idempotency key, a call has one transaction'
  return new NitroError('InvalidArgument', message)
}
