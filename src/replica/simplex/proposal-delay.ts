/**
 * Delays a BFT leader's proposal under load, so that its block collects more batches. A view costs each member the same
 * signatures and syncs however much it orders. The delay is twice the time that voting on the previous block took, so
 * it is close to zero when members have spare capacity.
 */
import type { Batches } from './batches.ts'

const waitMsMax = 25
/** A block of this size is proposed without delay. */
const enoughBytes = 1 << 20

/** The newest block that this member has voted for. */
interface VotedBlock {
  readonly view: number
  readonly atMs: number
  readonly isLoaded: boolean
  /** When the next block's delay ends. Set when that block could first be proposed. */
  untilMs?: number
}

export class ProposalDelay {
  /** When the current delay ends; infinite if there is none. */
  untilMs = Infinity
  private readonly batches: Pick<Batches, 'get'>
  private readonly nowMs: () => number
  private readonly manyCommands: number
  private last: VotedBlock | undefined

  /** A block with `manyCommands` is a sign of load. */
  constructor(batches: Pick<Batches, 'get'>, nowMs: () => number, manyCommands = 64) {
    this.manyCommands = manyCommands
    this.batches = batches
    this.nowMs = nowMs
  }

  /** Returns true once when the delay has elapsed. */
  hasElapsed(): boolean {
    const isOver = this.untilMs <= this.nowMs()
    if (isOver) this.untilMs = Infinity
    return isOver
  }

  /** Records that this member votes for a block with these batches. */
  seen(view: number, ids: readonly string[]): void {
    this.last = { view, atMs: this.nowMs(), isLoaded: this.sum(ids, 'commands') >= this.manyCommands }
  }

  /** Returns the batches to propose now: all of `ids`, or none during the delay. */
  next(view: number, ids: readonly string[]): readonly string[] {
    if (this.waits(view, ids)) return []
    if (ids.length > 0) this.seen(view, ids)
    return ids
  }

  private waits(view: number, ids: readonly string[]): boolean {
    const { last } = this
    if (last?.view !== view - 1 || !last.isLoaded) return false
    const nowMs = this.nowMs()
    last.untilMs ??= nowMs + Math.min(waitMsMax, 2 * (nowMs - last.atMs))
    const waits = nowMs + 1 <= last.untilMs && this.sum(ids, 'bytes') < enoughBytes
    this.untilMs = waits ? last.untilMs : Infinity
    return waits
  }

  private sum(ids: readonly string[], of: 'bytes' | 'commands'): number {
    let sum = 0
    for (const id of ids) {
      const batch = this.batches.get(id)
      sum += (of === 'bytes' ? batch?.bytes.length : batch?.commands) ?? 0
    }
    return sum
  }
}
