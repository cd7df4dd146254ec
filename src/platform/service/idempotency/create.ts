/**
 * Implements idempotency keys for service calls. The first call claims the key in the cluster, runs, and stores its
 * response. Duplicates wait for that response.
 */
import { NitroError, asNitroError, emptyBytes, isBytes, isNitroError, messageOf } from '../../../../base/index.ts'
import type { Logger } from '../../../../base/index.ts'
import type { ConditionalResult, Entry, Leases, OpenSession, Store } from '../../../api/index.ts'
import { noSpaceIn } from '../../../messages/index.ts'
import { unlessAborted } from '../../../waiting/index.ts'
import type { Idempotency, KeyedCall, KeyedTxn } from '../serve/idempotency.ts'
import { Claim } from './claim.ts'
import { ClaimSessions, ResponseLeases, isLeaseNotFound } from './leases.ts'
import type { ClaimSlot, LeasePorts } from './leases.ts'
import { answerOf, checkInput, decodeRecord, encodeRecord, hashOf, storeKeyOf } from './record.ts'

export interface IdempotencyOptions extends Pick<LeasePorts, 'clock' | 'scheduler'> {
  /** Returns the app's node or client. Not called before the first call with a key. */
  readonly state: () => Promise<{ readonly store: Store; readonly leases: Leases; readonly session: OpenSession }>
  readonly namespace: string
  readonly logger: Logger
}

export interface ClosableIdempotency extends Idempotency {
  /** Releases the remaining claims for other instances. Call it after all calls have ended. */
  close(): Promise<void>
}

/** Creates the idempotency layer of one app. */
export function createIdempotency(options: IdempotencyOptions): ClosableIdempotency {
  return new ClusterIdempotency(options)
}

type Handle = (txn: KeyedTxn) => Promise<Uint8Array>

/** A keyed call that runs here, or waits here for another instance. */
interface InFlightCall {
  readonly input: Uint8Array
  readonly answer: Promise<Uint8Array>
}

/** A call that runs here because its key is claimed. */
interface ClaimedCall {
  readonly claim: Claim
  readonly slot: ClaimSlot
}

class ClusterIdempotency implements ClosableIdempotency {
  private readonly options: IdempotencyOptions
  private readonly claims: ClaimSessions
  private readonly answers: ResponseLeases
  private readonly inFlight = new Map<string, InFlightCall>()

  constructor(options: IdempotencyOptions) {
    this.options = options
    this.claims = new ClaimSessions(options)
    this.answers = new ResponseLeases(options)
  }

  close(): Promise<void> {
    return this.claims.close()
  }

  async run(call: KeyedCall, handle: Handle): Promise<Uint8Array> {
    const key = storeKeyOf(this.options.namespace, call)
    const input = hashOf(call.input)
    const name = `${call.service}/${call.endpoint}/${JSON.stringify([call.user, call.key])}`
    // Duplicates on the same instance wait in memory. A failed call stores no response, so the next one runs.
    for (let other = this.inFlight.get(name); other !== undefined; other = this.inFlight.get(name)) {
      checkInput(call.key, other.input, input)
      const answer = await unlessAborted(
        other.answer.catch(() => undefined),
        call.signal(),
      )
      if (answer !== undefined) return answer.slice()
    }
    const answer = this.answer(call, key, input, handle)
    this.inFlight.set(name, { input, answer })
    try {
      return await answer
    } finally {
      this.inFlight.delete(name)
    }
  }

  private async answer(call: KeyedCall, key: Uint8Array, input: Uint8Array, handle: Handle): Promise<Uint8Array> {
    for (;;) {
      const claimed = await this.claim(call, key, input)
      if (isBytes(claimed)) return claimed
      const answer = await this.runHandler(claimed, handle)
      if (answer !== undefined) return answer
      // The claim was lost, and the handler's writes were rejected. Run it again, unless another instance has taken
      // over.
      call.signal().throwIfAborted()
    }
  }

  /** Claims the key, or waits for the response if another instance holds the claim. */
  private async claim(call: KeyedCall, key: Uint8Array, input: Uint8Array): Promise<ClaimedCall | Uint8Array> {
    for (;;) {
      const { store } = await this.options.state()
      const slot = await this.claims.take().catch((error: unknown) => this.refuse(error))
      const record = { state: 'claimed', lease: slot.lease, claim: slot.claim, input, answer: emptyBytes } as const
      let placed: ConditionalResult
      try {
        placed = await store.putIfAbsent(key, encodeRecord(record), { lease: slot.lease })
      } catch (error) {
        slot.release(true)
        if (isLeaseNotFound(error)) continue
        return this.refuse(error)
      }
      if (placed.succeeded) {
        const { revision } = placed
        return { slot, claim: new Claim({ store, answers: this.answers, key, record, revision }) }
      }
      slot.release(false)
      const found = placed.entry as Entry
      const theirs = decodeRecord(found.value)
      checkInput(call.key, theirs.input, input)
      if (theirs.state !== 'claimed') return answerOf(theirs)
      await changeOf(store, key, found.modRevision, call.signal())
    }
  }

  /** Runs the handler; undefined if the claim was lost meanwhile. */
  private async runHandler({ claim, slot }: ClaimedCall, handle: Handle): Promise<Uint8Array | undefined> {
    const { logger } = this.options
    let isUnclear = false
    const unclear = (error: unknown): void => {
      isUnclear = true
      logger.warn({ reason: messageOf(error) }, 'the outcome of a write to an idempotency key is unknown')
    }
    try {
      const answer = await handle(claim.txn)
      if (claim.isLost) return undefined
      if (claim.answer !== undefined) return claim.answer
      return await claim.storeResponse(answer).catch((error: unknown) => {
        unclear(error)
        return answer
      })
    } catch (error) {
      if (claim.isLost) return undefined
      const noted = claim.answer ?? (await claim.free().catch(unclear))
      if (noted === undefined) throw error
      logger.warn(
        { reason: messageOf(error) },
        'a handler threw after its transaction had stored the response; callers get that response',
      )
      return noted
    } finally {
      slot.release(isUnclear)
    }
  }

  /** Throws `NoSpace`, or else a generic error. Other reasons may contain host names, so they are only logged. */
  private refuse(error: unknown): never {
    this.options.logger.warn({ reason: messageOf(error) }, 'cannot claim an idempotency key')
    const noSpace = noSpaceIn(error)
    if (noSpace !== undefined) throw noSpace
    const { retryable } = asNitroError(error)
    throw new NitroError('Unavailable', 'this instance cannot claim the idempotency key', { retryable, cause: error })
  }
}

/** Resolves when a key has changed after a revision. Rejects with the reason of the signal. */
async function changeOf(store: Store, key: Uint8Array, revision: number, signal: AbortSignal): Promise<void> {
  const watch = store.watch({ key, fromRevision: revision + 1, signal })
  try {
    for await (const { events } of watch) if (events.length > 0) return
  } catch (error) {
    if (!isNitroError(error, 'Compacted')) throw error
  } finally {
    watch.close()
  }
}
