/**
 * Derives a member's level of memory from the readings of its `Memory` port.
 *
 * A reading includes garbage, so it is only an upper bound of the live memory. It may lower the level at any time, but
 * raises it only right after a collection. A forced collection blocks the thread, for seconds if the heap has
 * gigabytes, so there are only three occasions for one: a reading is above the next threshold and may be more than
 * garbage; the member is short, and might never collect by itself because it is idle; or a short process keeps growing,
 * as it does during deletes, whose dead buffers V8 would let pile up beyond the limit of a container.
 *
 * Each reading is judged twice: as it is, and as it would be without history and orphaned leases. The first asks the
 * cluster to give those up, and only the second refuses writes.
 */
import type { Clock, Metrics } from '../../../base/index.ts'
import type { Memory, MemoryMode, MemoryUsage } from '../ports/memory.ts'
import { levels } from './levels.ts'
import type { Footprint, Level, Reclaimed } from './levels.ts'
import { MemoryGauges, hysteresis, margin } from './memory-gauges.ts'
import { RetainedMemory } from './retained-memory.ts'

/** A heap of this size is collected within a tenth of a second or so. */
const smallHeapBytes = 128 << 20
/** The pauses between collections, as multiples of the time that the last one took. */
const pauseToRaise = 3
const pauseToLower = 20
const pauseToLowerMsMin = 1_000
const backoffMax = 16
/** The heap that a member takes for a while to serve large reads and deletes, such as those of an eviction. */
const workingBytes = 16 << 20

type StateMemory = Pick<Footprint, 'total' | 'onHeap' | 'history' | 'orphanedLeases' | 'orphanedOnHeap'>

const noState: StateMemory = { total: 0, onHeap: 0, history: 0, orphanedLeases: 0, orphanedOnHeap: 0 }

export interface MemoryWatchOptions {
  readonly memory: Memory
  readonly mode: MemoryMode
  readonly clock: Clock
  readonly metrics: Metrics
  /** The memory of the key index, which is outside the heap. */
  readonly indexBytes?: () => number
}

export class MemoryWatch {
  /** The last reading. */
  usage: MemoryUsage
  private readonly options: MemoryWatchOptions
  private readonly present: MemoryGauges
  private readonly afterReclaiming: MemoryGauges
  private readonly both: readonly MemoryGauges[]
  private readonly retained = new RetainedMemory()
  /** The lowest reading of the heap in proportion to the state, from which the live heap is extrapolated. */
  private baseline = { share: Infinity, state: noState }
  private collected = { atMs: -Infinity, tookMs: 0, state: noState }
  /** The lowest share of the process since the last collection. */
  private lowestShare = Infinity
  /** The heap's reading after its last collection, forced or not, without the state's part. */
  private liveBesideState = Infinity
  private backoff = 1
  /** The last state that was known. */
  private state = noState
  private isStateKnown = true
  private mayReclaim = false

  constructor(options: MemoryWatchOptions) {
    this.options = options
    this.present = new MemoryGauges(options.mode)
    this.afterReclaiming = new MemoryGauges(options.mode)
    this.both = [this.present, this.afterReclaiming]
    this.usage = options.memory.usage()
  }

  /** The level that refuses writes. A process that is about to die cannot wait until history is cut. */
  get level(): Level {
    return this.present.process.level === levels.exhausted ? levels.exhausted : this.afterReclaiming.level
  }

  /** The level with history and orphaned leases. */
  get pressure(): Level {
    return this.present.level
  }

  /** Whether the heap is at least as short as the process. */
  get isHeapShort(): boolean {
    return this.present.heap.level >= this.present.process.level
  }

  /** Whether the state is too small to cause a shortage, or memory is not watched. */
  get isBlameless(): boolean {
    return !this.present.heap.blames(this.state.total / Math.min(this.usage.heapLimitBytes, this.usage.limitBytes))
  }

  /** By how much the state's footprint can grow before it comes close to a shortage. Garbage on the heap counts as free. */
  spareBytes(now: StateMemory = this.state): number {
    const { heapRoomBytes, options, present, usage } = this
    if (options.mode === 'off') return Infinity
    const { total, onHeap } = this.state
    const index = Math.min(this.chargedIndexBytes, total - onHeap)
    const marginBytes = Math.min(workingBytes, heapRoomBytes / 8)
    const spareOf = (bytes: number): number => present.heap.spare((bytes + marginBytes) / heapRoomBytes) * heapRoomBytes
    const live = this.liveBesideState * heapRoomBytes + onHeap
    // The heap gets only a part of each byte by which the state grows.
    const growthFor = (spare: number, part: number): number => (spare * (total + 1)) / (part + 1)
    const blameless = present.heap.blamelessShare * usage.heapLimitBytes
    const byHeap =
      options.mode === 'shared'
        ? Math.min(
            growthFor(spareOf(index + onHeap), index + onHeap),
            growthFor(Math.max(spareOf(live), blameless - onHeap), onHeap),
          )
        : Math.max(growthFor(spareOf(live + index), index + onHeap), blameless - total)
    const byProcess = Math.max(
      present.process.spare((usage.usedBytes - this.retained.bytes) / usage.limitBytes) * usage.limitBytes,
      present.process.blamelessShare * usage.limitBytes - total,
    )
    return Math.min(usage.heapLimitBytes === Infinity ? Infinity : byHeap, byProcess) - Math.max(0, now.total - total)
  }

  /** What the cluster should give up, if the member has reached this level and would then fall below it. */
  reclaimToAvoid(level: Level): Reclaimed | undefined {
    if (this.pressure < level || this.afterReclaiming.level >= level) return undefined
    const { history, orphanedLeases, orphanedOnHeap } = this.state
    // History is outside the heap, so no cut of it makes up for leases that fill the heap.
    const fillHeap = this.isHeapShort && this.present.heap.blames(orphanedOnHeap / this.usage.heapLimitBytes)
    return fillHeap || orphanedLeases > history ? 'leases' : 'history'
  }

  /** Takes a reading. `state` is undefined while the state in memory is of unknown size, because it is being replaced. */
  tick(state: StateMemory | undefined, mayReclaim = false): void {
    this.state = state ?? this.state
    this.isStateKnown = state !== undefined
    this.mayReclaim = this.isStateKnown && mayReclaim
    this.read()
    if (this.options.mode === 'off') return
    for (const gauges of this.both) {
      gauges.process.raise(Math.min(gauges.unconfirmedShare, this.processShare(gauges)))
      gauges.unconfirmedShare = 0
    }
    const { atMs, tookMs } = this.collected
    const sinceMs = this.options.clock.monotonicMs() - atMs
    const mayRise = this.mayRise()
    if (this.pressure === levels.ok || (state?.total ?? 0) < 0.98 * this.collected.state.total) this.backoff = 1
    const mayFall =
      this.pressure > levels.ok && sinceMs >= this.backoff * Math.max(pauseToLowerMsMin, pauseToLower * tookMs)
    if (mayFall || (mayRise && sinceMs >= pauseToRaise * tookMs)) this.collect(state)
  }

  /** Collects at once, and sets the level by what is left. */
  collect(state: StateMemory = noState): void {
    const { clock, memory } = this.options
    const startedMs = clock.monotonicMs()
    memory.collect()
    const atMs = clock.monotonicMs()
    this.collected = { atMs, tookMs: atMs - startedMs, state }
    this.backoff = Math.min(2 * this.backoff, backoffMax)
    this.liveBesideState = Infinity
    this.read()
    for (const gauges of this.both) {
      gauges.heap.raise(this.heapShare(gauges))
      gauges.unconfirmedShare = this.processShare(gauges)
    }
    this.baseline = { share: this.heapReading, state }
    this.lowestShare = this.processShare(this.present)
  }

  /** Sets the metrics from a new reading, and leaves the level as it is. */
  measure(): MemoryUsage {
    const { memory, metrics } = this.options
    const usage = memory.usage()
    metrics.set('nitrostate_memory_heap_used_bytes', usage.heapUsedBytes + this.chargedIndexBytes)
    metrics.set('nitrostate_memory_heap_limit_bytes', usage.heapLimitBytes)
    metrics.set('nitrostate_memory_used_bytes', usage.usedBytes)
    metrics.set('nitrostate_memory_limit_bytes', usage.limitBytes)
    return usage
  }

  private read(): void {
    const before = this.heapReading
    this.usage = this.measure()
    const besideState = this.heapReading - this.state.onHeap / this.heapRoomBytes
    // Only a collection makes the heap shrink by much.
    if (besideState < this.liveBesideState || this.heapReading < before - margin) this.liveBesideState = besideState
    this.retained.update(this.usage, this.isStateKnown ? this.state.total : undefined)
    for (const gauges of this.both) {
      gauges.heap.lower(this.heapShare(gauges))
      gauges.process.lower(this.processShare(gauges))
    }
  }

  private mayRise(): boolean {
    const share = this.processShare(this.present)
    this.lowestShare = Math.min(this.lowestShare, share)
    const hasGrown = this.present.process.level > levels.ok && share > this.lowestShare + margin
    const likely = this.likelyHeapReading()
    const isAboveThreshold = (gauges: MemoryGauges): boolean =>
      gauges.heap.mayRise(this.heapShare(gauges, likely)) || gauges.process.mayRise(this.processShare(gauges))
    return hasGrown || this.both.some(isAboveThreshold)
  }

  /** The index is outside the heap, but counts against a limit of the heap that the operator has chosen. */
  private get chargedIndexBytes(): number {
    const { indexBytes, memory } = this.options
    return memory.isHeapLimitChosen === true ? (indexBytes?.() ?? 0) : 0
  }

  private get heapRoomBytes(): number {
    return this.usage.heapLimitBytes - (this.options.memory.codeBytes ?? 0)
  }

  /** The share of the heap that is in use, by the application and by garbage too. */
  private get heapReading(): number {
    return Math.max(0, this.usage.heapUsedBytes - (this.options.memory.codeBytes ?? 0)) / this.heapRoomBytes
  }

  /** The share of the heap for which the state is responsible. */
  private heapShare(gauges: MemoryGauges, wholeReading: number = this.heapReading): number {
    const { heapLimitBytes, limitBytes } = this.usage
    const reclaimed = this.reclaims(gauges) ? this.state.orphanedOnHeap : 0
    const onHeap = this.state.onHeap - reclaimed
    const reading = wholeReading - reclaimed / this.heapRoomBytes
    const index = Math.min(this.chargedIndexBytes, this.stateBytes(gauges) - onHeap) / this.heapRoomBytes
    if (this.options.mode !== 'shared')
      return gauges.heap.blames(this.stateBytes(gauges) / Math.min(heapLimitBytes, limitBytes)) ? reading + index : 0
    // Refusing writes relieves an application's heap only of the part of the state that is on it.
    return Math.max(gauges.heap.blames(onHeap / heapLimitBytes) ? reading : 0, index + onHeap / this.heapRoomBytes)
  }

  /** The share of the process's limit that is in use, or 0 if the state is no cause of that. */
  private processShare(gauges: MemoryGauges): number {
    const { usedBytes, limitBytes } = this.usage
    if (!gauges.process.blames(this.stateBytes(gauges) / limitBytes)) return 0
    return (usedBytes - this.retained.bytes - this.reclaimedBytes(gauges)) / limitBytes
  }

  private reclaims(gauges: MemoryGauges): boolean {
    return gauges === this.afterReclaiming && this.mayReclaim
  }

  private reclaimedBytes(gauges: MemoryGauges): number {
    return this.reclaims(gauges) ? this.state.history + this.state.orphanedLeases : 0
  }

  /** A server has nothing else that could fill it, so a state that is still arriving counts as large. */
  private stateBytes(gauges: MemoryGauges): number {
    if (!this.isStateKnown && this.options.mode === 'dedicated') return Infinity
    return this.state.total - this.reclaimedBytes(gauges)
  }

  /** The reading of the heap, without the part of a large heap that the growth of the state cannot explain. */
  private likelyHeapReading(): number {
    const { baseline, heapReading, state } = this
    if (!this.isStateKnown) return heapReading
    const growth = Math.max(1, state.total / (baseline.state.total + 1), state.onHeap / (baseline.state.onHeap + 1))
    if (heapReading <= baseline.share * growth) this.baseline = { share: heapReading, state }
    // V8 collects by itself at the latest half way from the live size to the limit. A higher reading is no garbage.
    const isSuspicious = heapReading > (1 + baseline.share) / 2 + hysteresis
    if (isSuspicious || this.usage.heapUsedBytes <= smallHeapBytes) return heapReading
    return Math.min(heapReading, baseline.share * growth)
  }
}
