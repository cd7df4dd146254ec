/**
 * Maps ids from the source document of a rebase to the target document. Rebased characters, elements and nodes get new
 * ids; nearly everything else has the same id in both.
 */
import type { Dot, ReplicaId } from '../kernel/dot.ts'
import { maxSeq } from '../kernel/dot.ts'
import { nodeId } from '../types/tree-move.ts'
import type { DocCore, LocalEdit } from './core.ts'
import { undoEdit } from './sequence.ts'
import type { SequenceContent } from './sequence.ts'
import type { Place } from './state.ts'

/** The target's events from `start` on are the rebased form of writer `rid`'s changes up to `last`. */
interface RebasedRange {
  readonly start: number
  readonly rid: ReplicaId
  readonly last: number
}

/** The id mapping from the source (`from`) to the target (`into`). */
export class IdMap {
  /** The source document, as it was right after the changes that are being rebased. */
  from: DocCore
  readonly into: DocCore
  /** By replica and sequence number in `from`, the sequence number of the corresponding event in `into`. */
  private readonly made: Map<number, Map<number, number>>
  /** The items that the rebase has deleted from `into`, with the edit that did so. */
  private readonly taken: Map<string, LocalEdit>
  /** In the order of their events. */
  private readonly rebased: RebasedRange[]
  private readonly takenFrom: number

  /**
   * From `takenFrom` on, events with the writer's id in the target belong to another process. `others` is the mapping
   * of another writer's rebase onto the same target, on whose changes this writer may depend.
   */
  constructor(from: DocCore, into: DocCore, takenFrom: number, others?: IdMap) {
    this.from = from
    this.into = into
    this.takenFrom = takenFrom
    this.made = others?.made ?? new Map<number, Map<number, number>>()
    this.taken = others?.taken ?? new Map<string, LocalEdit>()
    this.rebased = others?.rebased ?? []
  }

  /** Call this before rebasing the writer's changes up to the event `end`, exclusive. */
  begin(end: number): void {
    this.rebased.push({
      start: this.into.state.graph.nextSeq(this.into.replica),
      rid: this.from.replica,
      last: end - 1,
    })
  }

  /** Returns the local version in `from` of the changes that a target event repeats; -1 if there are none. */
  original({ rid, seq }: Dot): number {
    if (rid !== this.into.replica) return -1
    const rebased = this.rebased.findLast(({ start }) => start <= seq)
    return rebased === undefined ? -1 : this.from.state.graph.lvOf(rebased.rid, rebased.last)
  }

  /** Returns the id that an item has in the target, if it exists there. */
  of({ rid, seq }: Dot): Dot {
    const made = this.made.get(rid)?.get(seq)
    if (made !== undefined) return { rid: this.into.replica, seq: made }
    return rid === this.from.replica && seq >= this.takenFrom ? { rid, seq: maxSeq - 1 } : { rid, seq }
  }

  /** How many events of a writer the target has. */
  countOf(rid: ReplicaId): number {
    const count = this.into.state.graph.nextSeq(rid)
    return rid === this.from.replica ? Math.min(this.takenFrom, count) : count
  }

  /** Records that the target's next events recreate `things`, in order. */
  recordCreated(things: readonly Dot[]): void {
    const { state, replica } = this.into
    let next = state.graph.nextSeq(replica)
    for (const { rid, seq } of things) {
      let made = this.made.get(rid)
      if (made === undefined) {
        made = new Map<number, number>()
        this.made.set(rid, made)
      }
      made.set(seq, next++)
    }
  }

  /** Records that an item is about to be deleted from the target, by the event that follows `after` others. */
  recordDeleted({ rid, seq }: Dot, place: Place, after = 0): void {
    const lv = this.into.state.graph.length + after
    this.taken.set(nodeId(rid, seq), { place, sequence: place.content as SequenceContent, lv, length: 1 })
  }

  /**
   * Restores an item that a rebased change deleted, by undoing the deletion. A copy would be a duplicate if another
   * replica restored it too. Returns false if there is no such deletion.
   */
  restore({ rid, seq }: Dot): boolean {
    const edit = this.taken.get(nodeId(rid, seq))
    if (edit === undefined || edit.place.content !== edit.sequence) return false
    this.taken.delete(nodeId(rid, seq))
    undoEdit(this.into, edit)
    return true
  }

  /**
   * Whether an item that the writer restored at `lv` must be restored in the target too. That is so if the writer's own
   * deletion, `back` events earlier, took effect there.
   */
  isWanted(thing: Dot, lv: number, back: number): boolean {
    const { rid, seq } = this.from.state.graph.dotOf(lv)
    return this.taken.has(nodeId(thing.rid, thing.seq)) || seq - back < this.countOf(rid)
  }

  /** Whether the target has an event, in its original or rebased form. */
  isThere({ rid, seq }: Dot): boolean {
    return seq < this.countOf(rid) || this.made.get(rid)?.has(seq) === true
  }

  /** Whether an item comes from another writer and is missing in the target. Rebasing it is left to that writer. */
  isAwaited(thing: Dot): boolean {
    return thing.rid !== this.from.replica && !this.isThere(thing)
  }

  /** Whether the writer had seen an event of the target, or the original of a rebased one. */
  isKnown(dot: Dot): boolean {
    return dot.seq < this.from.state.graph.nextSeq(dot.rid) || this.original(dot) >= 0
  }

  /** The same as {@link of} for the name of a tree's node. */
  ofNode(node: string): string {
    const at = node.indexOf(':')
    if (at < 0) return node
    const { rid, seq } = this.of({ rid: Number(node.slice(0, at)), seq: Number(node.slice(at + 1)) })
    return nodeId(rid, seq)
  }
}

/**
 * Finds the target position for the items `[start, end)` out of `length`. It uses the nearest neighbour that `find` can
 * locate, preferring the left one. `after` is true if the items come after that neighbour.
 */
export function placeBeside(
  start: number,
  end: number,
  length: number,
  find: (position: number, after: boolean) => number | undefined,
): number | undefined {
  for (let away = 1; start - away >= 0 || end - 1 + away < length; away++) {
    const left = start - away >= 0 ? find(start - away, true) : undefined
    if (left !== undefined) return left
    const right = end - 1 + away < length ? find(end - 1 + away, false) : undefined
    if (right !== undefined) return right
  }
  return undefined
}
