/** The names of things that were made again: nearly everything else has the same name in both documents. */
import type { Dot, ReplicaId } from '../kernel/dot.ts'
import { maxSeq } from '../kernel/dot.ts'
import { nodeId } from '../types/tree-move.ts'
import type { DocCore, LocalEdit } from './core.ts'
import { takeBack } from './sequence.ts'
import type { SequenceContent } from './sequence.ts'
import type { Place } from './state.ts'

/** Events of the document that takes the changes, from `start` on, make the writer `rid`'s changes up to `last` again. */
interface Again {
  readonly start: number
  readonly rid: ReplicaId
  readonly last: number
}

/** From the document with the changes to the one that they are repeated on. */
export class Names {
  /** The document as the writer had it after the changes that are being made again. */
  from: DocCore
  readonly into: DocCore
  /** By replica and number in `from`: the number of the event that made the same in `into`. */
  private readonly made: Map<number, Map<number, number>>
  /** What was taken out of `into`, with the edit that did it. */
  private readonly taken: Map<string, LocalEdit>
  /** In the order of their events. */
  private readonly again: Again[]
  private readonly takenFrom: number

  /**
   * The writer's events from `takenFrom` on are not in the other document: what has their names there is another's. `others` are the names
   * of another writer's changes that are made again on the same document: this writer may have built on them.
   */
  constructor(from: DocCore, into: DocCore, takenFrom: number, others?: Names) {
    this.from = from
    this.into = into
    this.takenFrom = takenFrom
    this.made = others?.made ?? new Map<number, Map<number, number>>()
    this.taken = others?.taken ?? new Map<string, LocalEdit>()
    this.again = others?.again ?? []
  }

  /** The writer's changes before the event `end` are about to be made again. */
  begin(end: number): void {
    this.again.push({ start: this.into.state.graph.nextSeq(this.into.replica), rid: this.from.replica, last: end - 1 })
  }

  /** The local version in `from` of the changes that an event of the other document makes again; -1 if there are none. */
  original({ rid, seq }: Dot): number {
    if (rid !== this.into.replica) return -1
    const again = this.again.findLast(({ start }) => start <= seq)
    return again === undefined ? -1 : this.from.state.graph.lvOf(again.rid, again.last)
  }

  /** The name that something has in the other document, if it is there. */
  of({ rid, seq }: Dot): Dot {
    const made = this.made.get(rid)?.get(seq)
    if (made !== undefined) return { rid: this.into.replica, seq: made }
    return rid === this.from.replica && seq >= this.takenFrom ? { rid, seq: maxSeq - 1 } : { rid, seq }
  }

  /** How many events of a writer the other document has. */
  countOf(rid: ReplicaId): number {
    const count = this.into.state.graph.nextSeq(rid)
    return rid === this.from.replica ? Math.min(this.takenFrom, count) : count
  }

  /** Records what the other document's next events make: the n-th of them makes `things[n]`. */
  give(things: readonly Dot[]): void {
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

  /** Records that something is about to be taken out of the other document, by the event `after` so many others. */
  take({ rid, seq }: Dot, place: Place, after = 0): void {
    const lv = this.into.state.graph.length + after
    this.taken.set(nodeId(rid, seq), { place, sequence: place.content as SequenceContent, lv, length: 1 })
  }

  /**
   * Brings back what was taken out by a change that was made again, and not a copy: others may bring the same back.
   * False if there is no such change.
   */
  bringBack({ rid, seq }: Dot): boolean {
    const edit = this.taken.get(nodeId(rid, seq))
    if (edit === undefined || edit.place.content !== edit.sequence) return false
    this.taken.delete(nodeId(rid, seq))
    takeBack(this.into, edit)
    return true
  }

  /**
   * Whether something that the writer brought back is missing in the other document because the writer had taken it out, by the event
   * `back` before the one with this local version. Else others took it out, or nobody did.
   */
  isWanted(thing: Dot, lv: number, back: number): boolean {
    const { rid, seq } = this.from.state.graph.dotOf(lv)
    return this.taken.has(nodeId(thing.rid, thing.seq)) || seq - back < this.countOf(rid)
  }

  /** Whether the other document has an event, or it was made again there. */
  isThere({ rid, seq }: Dot): boolean {
    return seq < this.countOf(rid) || this.made.get(rid)?.has(seq) === true
  }

  /** Whether another writer has made something that the other document lacks. It is left to that writer, who may make it again. */
  isAwaited(thing: Dot): boolean {
    return thing.rid !== this.from.replica && !this.isThere(thing)
  }

  /** Whether the writer knew an event of the other document, or the changes that it makes again. */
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
 * Looks for a neighbour of `[start, end)` among `length` things: the nearest one for which `find` knows a place, and of two equally
 * near ones the one before. `after` tells which side of it the stretch is on.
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
