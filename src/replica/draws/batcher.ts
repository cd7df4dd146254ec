/**
 * Batches the pending draws (random beacon values) of this member, obtains the threshold signature of each draw's name,
 * and writes the signatures to the log.
 */
import { fromLatin1, messageOf } from '../../../base/index.ts'
import { drawLimits } from '../../../execution/index.ts'
import type { Shared } from '../../../execution/index.ts'
import { atMost, pause } from '../../waiting/index.ts'
import type { Collector } from './collector.ts'
import type { DrawsContext } from './context.ts'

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
/** On BFT this includes the time in which other members verify the signatures. */
const settleMs = { raft: 2_000, bft: 12_000 }
/** How long a holder gets for relayed names, before they are relayed to another holder. */
const relayMs = 1_000
const pollIntervalMs = 20

export class Batcher {
  private readonly context: DrawsContext
  private readonly collector: Collector
  /** The pending names in order of arrival, each with its deadline. */
  private readonly wanted = new Map<string, number>()
  private readonly inFlight = new Set<string>()
  private batches = 0
  private batchSize = batchNames.first
  private relays = 0
  private isScheduled = false

  constructor(context: DrawsContext, collector: Collector) {
    this.context = context
    this.collector = collector
  }

  /** The number of pending names. */
  get count(): number {
    return this.wanted.size
  }

  /** The number of names in a full batch. */
  private get size(): number {
    return this.context.unable === '' ? this.batchSize : drawLimits.batch
  }

  want(name: string, untilMs: number): void {
    const known = this.wanted.get(name)
    if (known === undefined && this.wanted.size >= 2 * waitingMax) return
    this.wanted.set(name, Math.max(known ?? 0, untilMs))
    this.wake()
  }

  /** Starts batches at the end of this turn, so that they include all names requested in it. */
  wake(): void {
    if (this.isScheduled || this.wanted.size === 0) return
    this.isScheduled = true
    this.context.ports.scheduler.endOfTurn(() => {
      this.isScheduled = false
      this.begin()
    })
  }

  private begin(): void {
    while (this.batches < batchesMax) {
      const names = this.next()
      const shared = this.context.ceremony?.shared ?? undefined
      // Each batch costs one signature verification, so a second one is started only when it is full.
      if (shared === undefined || names.length < (this.batches === 0 ? 1 : this.size)) return
      void this.run(shared, names)
    }
  }

  /** Returns the oldest pending names that are not in flight. */
  private next(): readonly string[] {
    const { context } = this
    const { nowMs } = context
    const names: string[] = []
    for (const [name, untilMs] of this.wanted) {
      if (this.inFlight.has(name)) continue
      if (untilMs <= nowMs || context.read((draws) => draws.waits(name)) !== true) this.wanted.delete(name)
      else if (names.push(name) === this.size) break
    }
    return names
  }

  private async run(shared: Shared, names: readonly string[]): Promise<void> {
    const { context } = this
    const { logger, scheduler } = context.ports
    this.batches++
    for (const name of names) this.inFlight.add(name)
    const bytes = names.map(fromLatin1)
    const startedMs = context.nowMs
    const signatures = await this.sign(shared, bytes).catch((error: unknown) => {
      logger.debug({ reason: messageOf(error) }, 'draws were not signed')
    })
    const tookMs = context.nowMs - startedMs
    if (tookMs > batchMs || (signatures !== undefined && names.length >= this.batchSize))
      this.resizeBatch(names.length, tookMs)
    if (signatures === undefined) await this.backOff(names)
    // Co-signers take only a few requests of one member, so on BFT a batch keeps its place until it is settled.
    if (!context.isBft) this.makeRoom()
    if (signatures !== undefined) {
      const drawn = signatures.map((signature, at) => ({ name: bytes[at] as Uint8Array, signature }))
      const settled = context.submit('settle', { key: shared.key, drawn })
      if (await atMost(scheduler, settleMs[context.isBft ? 'bft' : 'raft'], settled)) {
        context.ports.metrics.add('nitrostate_draws_signed_total', names.length)
        for (const name of names) this.wanted.delete(name)
      } else if (context.isBft) await this.backOff(names)
    }
    for (const name of names) this.inFlight.delete(name)
    if (context.isBft) this.makeRoom()
  }

  private makeRoom(): void {
    this.batches--
    this.wake()
  }

  private resizeBatch(count: number, tookMs: number): void {
    this.batchSize = Math.min(drawLimits.batch, Math.max(batchNames.least, Math.floor((count * batchMs) / tookMs)))
  }

  /** Waits after a failure, or for the holder to which the names were relayed. */
  private async backOff(names: readonly string[]): Promise<void> {
    const { context } = this
    const untilMs = context.nowMs + (context.unable === '' ? afterFailureMs : relayMs)
    while (context.nowMs < untilMs && context.read((draws) => names.some((name) => draws.waits(name))) === true) {
      await pause(context.ports.scheduler, pollIntervalMs, context.life.signal)
    }
  }

  private async sign(shared: Shared, names: readonly Uint8Array[]): Promise<readonly Uint8Array[] | undefined> {
    const { context } = this
    if (await context.isAble()) return this.collector.signatures(shared, names)
    const holders = context.holdersOf(shared).filter((id) => id !== context.self && context.isReachable(id))
    const holder = holders[this.relays++ % holders.length]
    if (holder !== undefined) context.send(holder, { kind: 'relay', names })
    return undefined
  }
}
