/**
 * Tracks this node's progress in removing compacted records from its blocks, which a compaction with `erase` asks for (ADR 0096).
 *
 * A pass takes one key space after the other. It frees the history that was compacted when the pass began, and then has all blocks
 * rewritten that exist at that moment. A request that comes meanwhile waits for the next pass, so that every pass ends.
 * The metadata only says whether a request is open, so a state that is loaded begins its pass again.
 */
import type { State } from './state.ts'

interface SpaceToErase {
  readonly state: State
  readonly compactRevision: number
  /** The first block that can hold nothing to erase. Unknown until the history is freed. */
  endBlock?: number
}

export class Erasure {
  /** How many requests this machine has applied or loaded, and how many of those are done. */
  requested = 0
  finished = 0
  private pass: { readonly requested: number; readonly spaces: SpaceToErase[] } | undefined

  get isPending(): boolean {
    return this.finished < this.requested
  }

  /** Whether a flush that may move so many bytes would make progress. */
  canAdvance(roomBytes: number): boolean {
    const space = this.pass?.spaces[0]
    if (space?.endBlock === undefined || isErased(space)) return this.isPending
    const { blocks } = space.state
    return blocks.infoOf(blocks.oldest).sizeBytes <= roomBytes
  }

  /** Call it before each seal. Returns the key space whose oldest blocks that flush should rewrite. */
  advance(states: readonly (State | undefined)[]): State | undefined {
    if (!this.isPending) return undefined
    this.pass ??= {
      requested: this.requested,
      spaces: states.flatMap((state) => (state ? { state, compactRevision: state.history.compactRevision } : [])),
    }
    const { requested, spaces } = this.pass
    for (let space = spaces[0]; space !== undefined; spaces.shift(), space = spaces[0]) {
      const { blocks, history, short } = space.state
      if (history.freedRevision < space.compactRevision) history.compact(0)
      if (history.freedRevision < space.compactRevision) return undefined
      if (short.history.freedRevision < Math.min(space.compactRevision, short.history.compactRevision)) return undefined
      space.endBlock ??= blocks.next
      if (!isErased(space)) return space.state
    }
    this.finished = requested
    this.pass = undefined
    return undefined
  }
}

function isErased({ state: { blocks }, endBlock = Infinity }: SpaceToErase): boolean {
  return blocks.oldest >= endBlock || blocks.deadBytes === 0
}
