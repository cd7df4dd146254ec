/**
 * Batches the pending draws (random beacon values) of this member, obtains the threshold signature of each draw's name,
 * and writes the signatures to the log.
 */
import { fromLatin1, messageOf } from '../../../base/index.ts'
import { drawLimits } from '../../../execution/index.ts'
import type { Shared } from '../../../execution/index.ts'
import { atMost, pause } from '../../waiting/index.ts'
import type { Collector } from './collector.ts'
import type { Seat } from './seat.ts'

/** The most draws that may be pending on one member. */
export const waitingMax = 10_000
/** While one batch is combined here, the other holders work on the next. */
const batchesMax = 2
/**
 * Batches are sized to take about this long. On a busy machine the worker thread gets little CPU time, and every
 * full-size batch would time out before its partial signatures arrive.
 */
const batchMs = 2_500
const batchNames = { least: 2, first: 16 }
const afterFailureMs = 200
const settleMs = 2_000
/** How long a holder gets for relayed names, before they are relayed to another holder. */
const relayMs = 1_000
const lookAgainMs = 20

export class Batcher {
  private readonly seat: Seat
  private readonly collector: Collector
  /** The pending names in order of arrival, each with its deadline. */
  private readonly wanted = new Map<string, number>()
  private readonly underWay = new Set<string>()
  private batches = 0
  private fitting = batchNames.first
  private relays = 0
  private isPlanned = false

  constructor(seat: Seat, collector: Collector) {
    this.seat = seat
    this.collector = collector
  }

  /** The number of pending names. */
  get count(): number {
    return this.wanted.size
  }

  /** The number of names in a full batch. */
  private get size(): number {
    return this.seat.unable === '' ? this.fitting : drawLimits.batch
  }

  want(name: string, untilMs: number): void {
    const known = this.wanted.get(name)
    if (known === undefined && this.wanted.size >= 2 * waitingMax) return
    this.wanted.set(name, Math.max(known ?? 0, untilMs))
    this.wake()
  }

  /** Starts batches at the end of this turn, so that they include all names requested in it. */
  wake(): void {
    if (this.isPlanned || this.wanted.size === 0) return
    this.isPlanned = true
    this.seat.ports.scheduler.endOfTurn(() => {
      this.isPlanned = false
      this.begin()
    })
  }

  private begin(): void {
    while (this.batches < batchesMax) {
      const names = this.next()
      const shared = this.seat.ceremony?.shared ?? undefined
      // Each batch costs one signature verification, so a second one is started only when it is full.
      if (shared === undefined || names.length < (this.batches === 0 ? 1 : this.size)) return
      void this.run(shared, names)
    }
  }

  /** Returns the oldest pending names that are not in flight. */
  private next(): readonly string[] {
    const { seat } = this
    const { nowMs } = seat
    const names: string[] = []
    for (const [name, untilMs] of this.wanted) {
      if (this.underWay.has(name)) continue
      if (untilMs <= nowMs || seat.read((draws) => draws.waits(name)) !== true) this.wanted.delete(name)
      else if (names.push(name) === this.size) break
    }
    return names
  }

  private async run(shared: Shared, names: readonly string[]): Promise<void> {
    const { seat } = this
    const { logger, scheduler } = seat.ports
    this.batches++
    for (const name of names) this.underWay.add(name)
    const bytes = names.map(fromLatin1)
    const startedMs = seat.nowMs
    const signatures = await this.sign(shared, bytes).catch((error: unknown) => {
      logger.debug({ reason: messageOf(error) }, 'draws were not signed')
    })
    const tookMs = seat.nowMs - startedMs
    if (tookMs > batchMs || (signatures !== undefined && names.length >= this.fitting)) this.fit(names.length, tookMs)
    if (signatures === undefined) await this.rest(names)
    this.batches--
    this.wake()
    if (signatures !== undefined) {
      const drawn = signatures.map((signature, at) => ({ name: bytes[at] as Uint8Array, signature }))
      if (await atMost(scheduler, settleMs, seat.say('settle', { key: shared.key, drawn }))) {
        seat.ports.metrics.add('nitrostate_draws_signed_total', names.length)
        for (const name of names) this.wanted.delete(name)
      }
    }
    for (const name of names) this.underWay.delete(name)
  }

  private fit(count: number, tookMs: number): void {
    this.fitting = Math.min(drawLimits.batch, Math.max(batchNames.least, Math.floor((count * batchMs) / tookMs)))
  }

  /** Waits after a failure, or for the holder to which the names were relayed. */
  private async rest(names: readonly string[]): Promise<void> {
    const { seat } = this
    const untilMs = seat.nowMs + (seat.unable === '' ? afterFailureMs : relayMs)
    while (seat.nowMs < untilMs && seat.read((draws) => names.some((name) => draws.waits(name))) === true) {
      await pause(seat.ports.scheduler, lookAgainMs, seat.life.signal)
    }
  }

  private async sign(shared: Shared, names: readonly Uint8Array[]): Promise<readonly Uint8Array[] | undefined> {
    const { seat } = this
    if (await seat.isAble()) return this.collector.signatures(shared, names)
    const holders = seat.holdersOf(shared).filter((id) => id !== seat.self && seat.isNear(id))
    const holder = holders[this.relays++ % holders.length]
    if (holder !== undefined) seat.send(holder, { kind: 'relay', names })
    return undefined
  }
}
