/**
 * Enforces the `timeoutMs` of caches and limiters. It limits the caller's wait, and never cancels a request: a write that is on its way
 * keeps the turn of its key until it can no longer undo a later one.
 *
 * When a call has used half of its time, a read tests whether the cluster answers at all. If that read stays unanswered for the other
 * half, the outage is known, and calls fail at once. The answer to the read ends the outage, so no call has to wait to find that out.
 */
import { NitroError, isNitroError, timerMsMax } from '../../base/index.ts'
import type { Executed, Timer } from '../../base/index.ts'
import type { Store } from '../api/index.ts'
import { type StoreTime, hostOf, timeOf } from '../store/index.ts'

const probePauseMs = 100

interface Silence {
  /** While a probe is unanswered, when the probing began. */
  sinceMs: number | undefined
}

const createSilence = (): Silence => ({ sinceMs: undefined })

export class CallTimeout {
  readonly #store: Store
  readonly #time: StoreTime
  readonly #silence: Silence
  readonly #ms: number

  /** Throws `InvalidArgument`. */
  constructor(store: Store, timeoutMs: number) {
    if (!(timeoutMs > 0 && timeoutMs <= timerMsMax))
      throw new NitroError('InvalidArgument', `timeoutMs is ${timeoutMs}; it must be above 0 and at most ${timerMsMax}`)
    this.#store = store
    this.#time = timeOf(store)
    this.#silence = hostOf(store).shared(createSilence, store)
    this.#ms = timeoutMs
  }

  /** Throws `Unavailable` during a known outage. */
  checkReachable(): void {
    const { sinceMs } = this.#silence
    if (sinceMs === undefined) return
    const silentMs = Math.ceil(this.#time.clock.monotonicMs() - sinceMs)
    if (silentMs >= this.#ms / 2)
      throw new NitroError('Unavailable', `the cluster has not answered for ${silentMs} ms`, { executed: 'no' })
  }

  /** Calls `expire` when the time of a call is over. A probe reads the call's key, because a client may have no access to others. */
  start(key: string, expire: () => void): Timer {
    const { scheduler } = this.#time
    let timer = scheduler.after(this.#ms / 2, () => {
      timer = scheduler.after(this.#ms / 2, expire)
      if (this.#silence.sinceMs !== undefined) return
      this.#silence.sinceMs = this.#time.clock.monotonicMs()
      void this.#probe(key)
    })
    return { cancel: () => timer.cancel() }
  }

  async #probe(key: string): Promise<void> {
    const failure = await this.#store
      .range({ start: key, end: `${key}\0`, countOnly: true })
      .catch((error: unknown) => error)
    if (isUnreachable(failure)) this.#time.afterWhileOpen(probePauseMs, () => void this.#probe(key))
    else this.#silence.sinceMs = undefined
  }
}

export function timedOut(waitMs: number, executed: Executed): NitroError {
  return new NitroError('Timeout', `no answer within ${waitMs} ms`, { executed, details: { waitMs } })
}

/** Other retryable errors, such as a lack of space, may still let a delete or another write through. */
export function isUnreachable(error: unknown): boolean {
  return isNitroError(error, 'Timeout') || isNitroError(error, 'Unavailable')
}
