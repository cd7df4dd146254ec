/**
 * Gives the room of deleted data back to the disk, in one bounded step per tick. Garbage lies in three layers, and
 * removing it from one makes garbage in the next:
 *
 *   dead records in blocks        a flush rewrites the oldest blocks
 *   dead blocks in value files    the live values at the end of a file move, and the file is shortened
 *   dead records in LevelDB       a compaction
 *
 * Flushes keep garbage below the size of the live data by themselves. Less garbage costs more rewriting, which pays
 * only while the member is idle or its disk has little to spare. An erasure takes the same steps until the first layer is clean.
 */
import { isNitroError } from '../../../base/index.ts'
import type { Clock } from '../../../base/index.ts'
import type { Rewrite } from '../../../execution/index.ts'
import type { DiskSpace, StateDirectory } from '../../disk/index.ts'
import type { ReplicaSizes } from '../ports/ports.ts'
import type { Flusher } from './flusher.ts'

export interface ReclaimerOptions {
  readonly clock: Clock
  readonly space: DiskSpace
  readonly state: StateDirectory
  readonly flusher: Flusher
  readonly sizes: ReplicaSizes
  readonly failed: (error: unknown) => void
}

const stepBytesMax = 2 << 20
/** Tolerated garbage as a share of the live bytes: on an idle member, and on a short disk. */
const idleShare = 1 / 4
const shortShare = 1 / 100
/** Tolerated garbage as a share of the room that is left before the disk is short. */
const spareShare = 1 / 8
/** On a short disk, a snapshot ends if it is not read for one to two times this long. */
const stalledMs = 30_000

export class Reclaimer {
  private readonly options: ReclaimerOptions
  private readonly stepBytes: number
  private isMoving = false
  private isCompacting = false
  private viewsCheckedMs = -Infinity

  constructor(options: ReclaimerOptions) {
    this.options = options
    this.stepBytes = Math.min(stepBytesMax, options.sizes.valueFileBytes)
  }

  /** What a flush should rewrite beyond its usual share; undefined for nothing. */
  rewrite(isIdle = false): Rewrite | undefined {
    if (this.mustKeepBlocks || (this.isTight && this.hasSparseFiles(isIdle))) return undefined
    const { stepBytes, roomBytes } = this
    return { stepBytes, roomBytes, toleratedBytes: (liveBytes) => this.toleratedBytes(liveBytes, isIdle) }
  }

  get isIdle(): boolean {
    return !this.isMoving && !this.isCompacting && !this.options.flusher.isErasing
  }

  /** Takes a step if one is due. `isQuiet` says that no entry was applied since the last tick. */
  tick(isQuiet: boolean): void {
    const { flusher, space, state } = this.options
    if (space.level !== 'ok' && state.kv.hasViews) this.endStalledViews()
    if (this.isMoving || !flusher.isIntact || state.kv.hasViews) return
    const isIdle = isQuiet && flusher.isIdle
    if (isIdle || space.level !== 'ok') this.compactDatabase()
    const rewrite = this.rewrite(isIdle)
    // Blocks come first, since rewriting them empties whole files at no further cost.
    if (rewrite !== undefined && flusher.reclaim(rewrite)) return
    if (!this.hasSparseFiles(isIdle)) return
    this.isMoving = true
    void this.reportFailure(state.kv.shrink(this.stepBytes, this.roomBytes)).then(() => (this.isMoving = false))
  }

  /** An open snapshot keeps all that it may read, so a rewrite takes more room. Only an erasure is worth that. */
  private get mustKeepBlocks(): boolean {
    const { flusher, space, state } = this.options
    if (!flusher.isErasing) return state.kv.hasViews
    return flusher.hasSubscriberBehind || (state.kv.hasViews && space.spareBytes < 4 * this.stepBytes)
  }

  private endStalledViews(): void {
    const { clock, state } = this.options
    if (clock.monotonicMs() - this.viewsCheckedMs < stalledMs) return
    this.viewsCheckedMs = clock.monotonicMs()
    void this.reportFailure(state.kv.endUnreadViews())
  }

  private compactDatabase(): void {
    const { space, state } = this.options
    const { compaction } = state.kv
    if (this.isCompacting || compaction?.isDue !== true || compaction.workingBytes > space.freeBytes) return
    this.isCompacting = true
    void this.reportFailure(compaction.run()).then(() => (this.isCompacting = false))
  }

  /** Whether the disk is so nearly full that files cannot wait until all their blocks are rewritten. */
  private get isTight(): boolean {
    const { availableBytes, limits } = this.options.space
    return availableBytes < limits.reserveBytes * 0.75
  }

  /** The most that one step may write. */
  private get roomBytes(): number {
    return this.options.space.availableBytes / 2
  }

  private hasSparseFiles(isIdle: boolean): boolean {
    const { liveBytes, deadBytes } = this.options.state.kv.fileUsage
    return deadBytes > this.toleratedBytes(this.isTight ? 0 : liveBytes, isIdle)
  }

  private toleratedBytes(liveBytes: number, isIdle: boolean): number {
    const wanted = Math.min(this.options.space.spareBytes * spareShare, isIdle ? liveBytes * idleShare : Infinity)
    return Math.max(wanted, liveBytes * shortShare, this.stepBytes / 4)
  }

  /** The failure of a database that is being replaced or closed means nothing. A full disk is left to the next flush. */
  private reportFailure(step: Promise<void>): Promise<void> {
    const { failed, flusher, state } = this.options
    const { kv } = state
    return step.catch((error: unknown) => {
      if (flusher.isIntact && state.kv === kv && !isNitroError(error, 'DiskFull')) failed(error)
    })
  }
}
