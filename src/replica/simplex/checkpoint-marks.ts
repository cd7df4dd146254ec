/**
 * Rate-limits checkpoint marks in a BFT cluster. A mark is a batch without commands, at whose log index every member
 * computes a digest of its state for a peer that needs a state transfer. That is expensive, so voters allow at most one
 * mark per interval of log time.
 */
import type { Block } from '../../../consensus/simplex/index.ts'
import type { Batch } from './batches.ts'

/** The production interval. It must be the same on all members. */
export const marksEveryMs = 60_000
/** How far a block's timestamp may be behind its leader's clock. */
const behindMsMax = 1_000

export interface MarkTiming {
  /** The minimum log time between two marks. Default: `marksEveryMs`. */
  readonly everyMs: number | undefined
  /** Log time by this member's clock. */
  readonly now: () => number
}

export class Marks {
  private readonly everyMs: number
  private readonly now: () => number
  /** The log time of the last mark. A member that has just started does not know it, and allows the next mark. */
  private lastMs = -Infinity

  constructor({ everyMs = marksEveryMs, now }: MarkTiming) {
    this.everyMs = everyMs
    this.now = now
  }

  /** Whether a new mark is allowed. */
  get isDue(): boolean {
    return this.now() - behindMsMax - this.lastMs >= this.everyMs
  }

  /** Whether a block may have these batches; `before` are those of its ancestors that are not final. */
  allow({ logTime }: Pick<Block, 'logTime'>, batches: readonly Batch[], before: readonly Batch[]): boolean {
    const count = batches.filter(({ isMark }) => isMark).length
    if (count === 0) return true
    return count === 1 && logTime - this.lastMs >= this.everyMs && !before.some(({ isMark }) => isMark)
  }

  ordered({ logTime }: Pick<Block, 'logTime'>): void {
    this.lastMs = logTime
  }
}
