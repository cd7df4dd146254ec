/**
 * A view costs each member the same signatures and syncs however much it orders. So under load a leader lets batches gather before it
 * proposes. It waits twice as long as the votes for the block before have taken: hardly at all where members have time to spare.
 */
import type { Batches } from './batches.ts'

const waitMsMax = 25
/** With so many bytes a block is worth its view. */
const enoughBytes = 1 << 20

/** The newest block that this member has voted for. */
interface Seen {
  readonly view: number
  readonly atMs: number
  readonly isLoaded: boolean
  /** Until when the next one waits, from the moment at which it could be proposed. */
  untilMs?: number
}

export class Gathering {
  /** When this member's wait as a leader is over; infinite if it does not wait. */
  untilMs = Infinity
  private readonly batches: Pick<Batches, 'get'>
  private readonly nowMs: () => number
  private readonly manyCommands: number
  private last: Seen | undefined

  /** A block with `manyCommands` is a sign of load. */
  constructor(batches: Pick<Batches, 'get'>, nowMs: () => number, manyCommands = 64) {
    this.manyCommands = manyCommands
    this.batches = batches
    this.nowMs = nowMs
  }

  /** Whether a wait has just ended. */
  isOver(): boolean {
    const isOver = this.untilMs <= this.nowMs()
    if (isOver) this.untilMs = Infinity
    return isOver
  }

  /** This member votes for a block with these batches. */
  seen(view: number, ids: readonly string[]): void {
    this.last = { view, atMs: this.nowMs(), isLoaded: this.sum(ids, 'commands') >= this.manyCommands }
  }

  /** What the leader of a view proposes of these batches: all, or none yet. */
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
