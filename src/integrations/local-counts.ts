/**
 * Answers hits from memory, as far as the options `refuseLocally` and `countInBackground` allow, and writes them in batches.
 *
 * Both rest on an answer of the cluster in the caller's current window, so to forget a caller is always safe. A process admits at
 * most a tenth of the limit that the cluster has not confirmed. Once a counter has passed half of the limit, each confirmation
 * says so, and the process waits for all further hits. So it admits at most that tenth too much.
 */
import { isNitroError, messageOf, warnOnce } from '../../base/index.ts'
import type { StoreTime } from '../store/index.ts'
import type { Count, Counter, Penalty } from './counters.ts'
import type { LimiterOptions } from './limiter-options.ts'

export interface Limit extends Penalty {
  /** How many hits a window admits. If that is not known in advance, it is undefined, and all hits wait for the cluster. */
  readonly most: number | undefined
}

/** How long a refusal is remembered, and how long refused hits are gathered. */
const refusalMs = 1000
/** How long admitted hits are gathered. */
const admissionMs = 100
/** Smaller limits usually guard logins, and Fastify has one store for all routes. */
const backgroundLimitMin = 50

class Caller {
  /** The last answer of the cluster, corrected by the refused hits and refunds that were sent after it. */
  hits = 0
  /** When that answer was asked for, and the earliest end of its window, in monotonic time. */
  askedAtMs = -Infinity
  endsAtMs = -Infinity
  /** Grows with each answer and each batch of refused hits. */
  version = 0
  /** All refunds that have been sent. */
  takenBack = 0
  /** Hits that were answered from memory, and have not been sent. */
  refused = 0
  admitted = 0
  /** Hits that are on their way, apart from refused ones. */
  sending = 0
  hasRefusalTimer = false
  hasAdmissionTimer = false
  counter: Counter
  limit: Limit

  constructor(counter: Counter, limit: Limit) {
    this.counter = counter
    this.limit = limit
  }

  get unconfirmed(): number {
    return this.admitted + this.sending
  }

  get estimate(): number {
    return this.hits + this.unconfirmed + this.refused
  }

  /** The count from which a further hit is refused, and begins no block. */
  get refusedFrom(): number {
    return this.limit.block?.from ?? Math.floor(this.limit.most ?? Infinity)
  }
}

export class LocalCounts {
  readonly #time: StoreTime
  readonly #refuses: boolean
  readonly #admits: boolean
  readonly #callersMax: number
  readonly #callers = new Map<string, Caller>()
  /** Goes round the callers, to find one to forget. */
  #hand: Iterator<[string, Caller], undefined> | undefined

  constructor(time: StoreTime, options: LimiterOptions, callersMax = 10_000) {
    this.#time = time
    this.#refuses = Boolean(options.refuseLocally)
    this.#admits = Boolean(options.countInBackground)
    this.#callersMax = callersMax
  }

  get isOn(): boolean {
    return this.#refuses || this.#admits
  }

  /** `by` is at least 1. */
  hit(counter: Counter, by: number, limit: Limit): Count | Promise<Count> {
    const caller = this.isOn && limit.most !== undefined ? this.#remember(counter, limit) : undefined
    if (caller === undefined) return counter.add(by, limit)
    const nowMs = this.#time.clock.monotonicMs()
    if (nowMs >= caller.endsAtMs) caller.refused = 0
    // This hit gives an endless counter an end.
    if (caller.endsAtMs === Infinity && !counter.isEndless) return this.#send(caller, by)
    if (this.#refuses && mayRefuse(caller, nowMs)) this.#refuse(caller, by)
    else if (this.#admits && mayAdmit(caller, by, nowMs)) this.#admit(caller, by)
    else return this.#send(caller, by)
    const hits = caller.estimate
    return { hits, remainingMs: limit.prolongMs?.(hits) ?? Math.floor(caller.endsAtMs - nowMs) }
  }

  /** As {@link Counter.takeBack}. A hit that has not been sent is simply left out. */
  async takeBack(counter: Counter, penalty?: Penalty): Promise<Count | undefined> {
    const caller = this.#callers.get(counter.key)
    if (caller === undefined) return counter.takeBack(penalty)
    // A refund does not undo the backoff that the refused hits have caused.
    if (penalty?.prolongMs !== undefined && caller.refused > 0) return this.flush(counter).takeBack(penalty)
    const remainingMs = Math.floor(caller.endsAtMs - this.#time.clock.monotonicMs())
    if (caller.refused > 0 && remainingMs > 0) caller.refused--
    else if (caller.admitted > 0) caller.admitted--
    else {
      caller.takenBack++
      caller.hits = Math.max(caller.hits - 1, 0)
      return counter.takeBack(penalty)
    }
    return { hits: caller.estimate, remainingMs: Math.max(remainingMs, 0) }
  }

  /** Sends the hits of a caller and forgets it. Returns the counter, for a call that must see them. */
  flush(counter: Counter): Counter {
    const caller = this.#forget(counter.key)
    if (caller === undefined) return counter
    this.#sendAdmitted(caller)
    this.#sendRefused(caller)
    return counter
  }

  /** Forgets a caller with its hits. Returns the counter, for a call that replaces it. */
  discard(counter: Counter): Counter {
    const caller = this.#forget(counter.key)
    if (caller !== undefined) caller.admitted = caller.refused = 0
    return counter
  }

  discardAll(): void {
    for (const caller of this.#callers.values()) caller.admitted = caller.refused = 0
    this.#callers.clear()
  }

  #forget(key: string): Caller | undefined {
    const caller = this.#callers.get(key)
    this.#callers.delete(key)
    return caller
  }

  /** Undefined if there is no room. */
  #remember(counter: Counter, limit: Limit): Caller | undefined {
    const { key } = counter
    let caller = this.#callers.get(key)
    if (caller === undefined) {
      if (this.#callers.size >= this.#callersMax && !this.#makeRoom()) return undefined
      this.#callers.set(key, (caller = new Caller(counter, limit)))
    }
    caller.counter = counter
    caller.limit = limit
    return caller
  }

  #makeRoom(): boolean {
    const [key, caller] = this.#hand?.next().value ?? (this.#hand = this.#callers.entries()).next().value ?? []
    const isBusy = caller === undefined || caller.sending > 0 || caller.hasAdmissionTimer || caller.hasRefusalTimer
    return key !== undefined && !isBusy && this.#callers.delete(key)
  }

  #refuse(caller: Caller, by: number): void {
    caller.refused += by
    if (caller.hasRefusalTimer) return
    caller.hasRefusalTimer = true
    this.#time.afterWhileOpen(refusalMs, () => {
      caller.hasRefusalTimer = false
      this.#sendRefused(caller)
    })
  }

  #admit(caller: Caller, by: number): void {
    caller.admitted += by
    if (caller.hasAdmissionTimer) return
    caller.hasAdmissionTimer = true
    this.#time.afterWhileOpen(admissionMs, () => {
      caller.hasAdmissionTimer = false
      this.#sendAdmitted(caller)
    })
  }

  #sendRefused(caller: Caller): void {
    const { counter, refused, limit } = caller
    caller.refused = 0
    if (refused === 0 || this.#time.clock.monotonicMs() >= caller.endsAtMs) return
    caller.hits += refused
    caller.version++
    counter.addIfAtLeast(refused, caller.refusedFrom, limit).catch(warnOfLostHits)
  }

  #sendAdmitted(caller: Caller): void {
    if (caller.admitted > 0) this.#send(caller, 0).catch(warnOfLostHits)
  }

  /** Sends a hit together with the admitted ones. They are not repeated after a failure, since they may have been counted. */
  async #send(caller: Caller, by: number): Promise<Count> {
    const { admitted, version, takenBack } = caller
    const askedAtMs = this.#time.clock.monotonicMs()
    caller.admitted = 0
    caller.sending += by + admitted
    try {
      const count = await caller.counter.add(by + admitted, caller.limit)
      const hits = count.hits - (caller.takenBack - takenBack)
      const wasRefused = count.hits - by >= caller.refusedFrom
      // Answers can overtake each other, and then the higher count is the newer one.
      if (caller.version === version || hits >= caller.hits) {
        caller.version++
        caller.hits = hits
        caller.askedAtMs = askedAtMs
        caller.endsAtMs = askedAtMs + count.remainingMs
        if (!wasRefused) caller.refused = 0
      }
      return wasRefused ? { ...count, hits: count.hits + caller.refused } : count
    } catch (error) {
      caller.endsAtMs = -Infinity
      throw error
    } finally {
      caller.sending -= by + admitted
    }
  }
}

function mayRefuse({ hits, refusedFrom, askedAtMs, endsAtMs, limit, counter }: Caller, nowMs: number): boolean {
  if (hits < refusedFrom || nowMs >= askedAtMs + refusalMs) return false
  // A hit that prolongs the counter must reach it before it ends.
  return limit.prolongMs === undefined ? nowMs < endsAtMs : !counter.isShort && nowMs + 2 * refusalMs < endsAtMs
}

/** The last hits of a window wait, since a batch would carry them into the next window. */
function mayAdmit({ estimate, unconfirmed, endsAtMs, limit }: Caller, by: number, nowMs: number): boolean {
  const { most = 0 } = limit
  const isFarBelow = most >= backgroundLimitMin && estimate + by <= most / 2
  return isFarBelow && unconfirmed + by <= most / 10 && nowMs + 2 * admissionMs < endsAtMs
}

function warnOfLostHits(error: unknown): void {
  if (isNitroError(error, 'Closed')) return
  warnOnce(
    `limiter batch ${isNitroError(error) ? error.code : 'error'}`,
    () => `a rate limiter could not write a batch of hits, so they may not count: ${messageOf(error)}`,
  )
}
