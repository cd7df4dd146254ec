/**
 * Merges concurrent edits of a text or list: transforms operations that were made at other versions into edits of the
 * current document (J. Gentle, M. Kleppmann: Collaborative text editing with Eg-walker, 2025).
 *
 * An operation's position refers to the document that its author saw. The walker keeps all items since a critical
 * version in a tree (span-tree.ts), and moves that tree to the operation's parents: it *retreats* over operations that
 * the author had not seen, and *advances* over the ones that it had. There the position identifies the author's
 * neighbours, the new item's left and right *origins*.
 *
 * Concurrent items between the origins are ordered as in FugueMax (M. Weidner, M. Kleppmann: The art of the Fugue,
 * 2023), using the scan of Yjs. Runs typed forwards or backwards do not interleave, wherever that is possible. Items
 * with the same origins are ordered by replica id.
 *
 * For example, replica 1 types "ab" into "[]", while replica 2 types "xy" at the same position:
 *
 *     item   replica   position   left origin   right origin
 *     a      1         1          [             ]
 *     b      1         2          a             ]
 *     x      2         1          [             ]
 *     y      2         2          x             ]
 *
 * Replica 1 has "[ab]" and receives x:
 *
 * 1. It retreats over a and b. The tree now shows "[]", where position 1 is between "[" and "]".
 * 2. It scans the items between these origins. a has the same origins as x and a smaller replica id, so x goes after
 *    it.
 * 3. The left origin of b is a, which x has passed, so x goes after b too. The edit is "insert x at 3", and y follows
 *    x.
 *
 * Replica 2 has "[xy]" and receives a. Its scan stops at x, whose replica id is greater, so a goes in at 1 and b
 * follows it. Both get "[abxy]", never "[axby]".
 *
 * A correct author never uses a position beyond the end of the document that it saw. Such a position still has a
 * meaning, so that all replicas agree: an insertion goes to the end, and a deletion deletes nothing.
 */
import { assert } from '../../base/index.ts'
import { CausalGraph } from '../graph/graph.ts'
import type { Ranges } from '../graph/walk.ts'
import { diff, sameFrontier } from '../graph/walk.ts'
import { walkOrder } from '../graph/walk-order.ts'
import { OpLog, opKind } from './op-log.ts'
import { DeletionCounts } from './deletion-counts.ts'
import { SpanTree } from './span-tree.ts'
import { UndoIndex } from './undo-index.ts'

/** Receives the edits that operations result in. */
export interface EditSink {
  /** The units `[place, place + count)` of the content store were inserted at `position`. */
  inserted(position: number, place: number, count: number): void
  /** The units in `[position, position + count)` were deleted. */
  deleted(position: number, count: number): void
  /**
   * The same as {@link inserted} for units that were deleted before. The operations that brought them back have the content from place
   * `content` on, with `back` in reverse order.
   */
  restored(position: number, place: number, count: number, content: number, back: boolean): void
}

/** For operations whose edits are in the document already. */
const silent: EditSink = { inserted: () => undefined, deleted: () => undefined, restored: () => undefined }

const nothingSought = { version: [], left: -2, right: -1 }

export class Walker {
  /** Never used: keeps the shapes of walkers and their trees alive, see `ByteReader.kept`. */
  static readonly kept: Walker = new Walker(new CausalGraph(), new OpLog())
  private readonly graph: CausalGraph
  private readonly log: OpLog
  readonly tree: SpanTree
  private known: UndoIndex | undefined
  /** Only there while the tree includes hides and restores. */
  private deletionCounts: DeletionCounts | undefined
  /** The critical version before everything in the tree; -2 when there is no tree. */
  private base = -2
  /** All operations with smaller LVs are in the tree, or before its base. */
  private applied = 0
  /** The version that the tree's current states belong to. */
  private version: readonly number[] = []
  /** Whether the current states are exactly those of `version`, before operations of a run change them. */
  private atVersion = false
  /** The right origin found last: the item behind the item `left` at a version. */
  private sought: { readonly version: readonly number[]; readonly left: number; readonly right: number } = nothingSought
  /** How many more items the tree has than the document: there are more placeholders than items before the base. */
  private surplus = 0
  private keepAll = false

  /** A leaf of the tree needs room for 4 rows. */
  constructor(graph: CausalGraph, log: OpLog, capacity?: number) {
    this.tree = new SpanTree(capacity === undefined ? undefined : Math.max(4, capacity), capacity)
    this.graph = graph
    this.log = log
  }

  /** The index of undone events. Created on demand, since most sequences have none. */
  get undoIndex(): UndoIndex {
    return (this.known ??= new UndoIndex(this.graph, this.log))
  }

  /**
   * Makes the tree hold all operations with an LV below `end`. All of them must be in the document, whose length is given. The tree begins
   * at a critical version at or before `oldest`.
   */
  prepare(oldest: number, end: number, documentLength: number): void {
    // The document's length at a later base is derived from its current length, which is right only if all positions
    // are valid. An undo may target an event of any age. Both cases need the whole history.
    const whole = this.keepAll || this.log.beyondEnd || this.log.takesBack
    const base = whole ? -1 : this.graph.criticalBefore(oldest)
    // Reuse the tree if no operation reaches back before its base, and catching up is cheaper than rebuilding.
    const stands = this.base === -1 || (this.base >= 0 && this.graph.criticalBefore(this.base) === this.base)
    const counts = this.deletionCounts !== undefined || !this.log.takesBack
    if (!stands || !counts || base < this.base || this.applied <= base) this.begin(base)
    if (this.applied < end) this.catchUp(end)
    this.surplus = this.tree.endLength - documentLength
    assert(this.base >= 0 || this.surplus === 0, 'a whole tree is as long as the document')
  }

  /** From this call on, the tree holds all operations from the first one on, so every item has its own id. */
  prepareAll(end: number, documentLength: number): void {
    this.keepAll = true
    if (this.base !== -1) this.begin(-1)
    this.prepare(-1, end, documentLength)
  }

  private begin(base: number): void {
    this.base = base
    this.tree.reset(this.log.ordinalOf(base + 1))
    this.deletionCounts = this.log.takesBack ? new DeletionCounts(this.tree, this.log, this.undoIndex) : undefined
    this.applied = base + 1
    this.version = base < 0 ? [] : [base]
    this.sought = nothingSought
    this.surplus = 0
  }

  private catchUp(end: number): void {
    const order = walkOrder(this.graph, this.applied, end)
    for (let i = 0; i < order.length; i += 2) this.apply(order[i] as number, order[i + 1] as number, silent)
    this.applied = end
  }

  /** Applies operations of one run of the graph. Everything that they include must be in the tree. */
  apply(start: number, end: number, sink: EditSink): void {
    const { log } = this
    let run = log.firstRunFrom(start)
    if (run === log.runs || log.lvs.at(run) >= end) return
    this.tree.reserve(log.units)
    this.deletionCounts?.reserve(log.units)
    this.moveToParents(start)
    this.atVersion = true
    for (; run < log.runs; run++) {
      const first = log.lvs.at(run)
      if (first >= end) break
      const skip = Math.max(0, start - first)
      const count = Math.min(end - first, log.lengthOf(run)) - skip
      const ordinal = log.ordinals.at(run) + skip
      const position = log.positions.at(run)
      const kind = log.kinds.at(run)
      this.deletionCounts?.added(ordinal, count)
      if (kind === opKind.insert) this.insert(position + skip, ordinal, count, log.contents.at(run) + skip, sink)
      else if (kind === opKind.delete) this.remove(position, count, ordinal, false, sink)
      else if (kind === opKind.deleteBack) this.remove(position - skip - count + 1, count, ordinal, true, sink)
      else this.deletionCounts?.applyUndo(first + skip, count, ordinal, log.contents.at(run) + skip, sink)
      this.atVersion = false
    }
    this.version = [end - 1]
  }

  /** Must be called when the tree holds all operations with an LV below `end`. */
  finish(end: number): void {
    this.applied = end
  }

  private moveToParents(lv: number): void {
    if (this.version.length === 1 && this.version[0] === lv - 1 && this.graph.startOfRun(this.graph.runAt(lv)) < lv)
      return
    this.moveTo(this.graph.parentsOf(lv))
  }

  /** Moves the tree's current states to a version that it holds. */
  moveTo(version: readonly number[]): void {
    if (sameFrontier(this.version, version)) return
    const { aOnly, bOnly } = diff(this.graph, this.version, version)
    this.shift(aOnly, -1)
    this.shift(bOnly, 1)
    this.version = version
  }

  /** Adds to the states of all items that the operations changed. The order does not matter, because states are counts. */
  private shift(ranges: Ranges, by: number): void {
    const { log, tree } = this
    for (let i = 0; i < ranges.length; i += 2) {
      const start = ranges[i] as number
      const end = ranges[i + 1] as number
      for (let run = log.firstRunFrom(start); run < log.runs; run++) {
        const first = log.lvs.at(run)
        if (first >= end) break
        const skip = Math.max(0, start - first)
        const count = Math.min(end - first, log.lengthOf(run)) - skip
        const ordinal = log.ordinals.at(run) + skip
        const kind = log.kinds.at(run)
        if (kind === opKind.insert) this.shiftItems(ordinal, count, by)
        else {
          const change = kind === opKind.restore ? -by : by
          for (let k = 0; k < count;) {
            const target = tree.targetOf(ordinal + k)
            const stretch = target < 0 ? 1 : tree.stretchOf(ordinal + k, count - k)
            const size = Math.abs(stretch)
            if (target >= 0) this.shiftItems(stretch < 0 ? target - size + 1 : target, size, change)
            k += size
          }
        }
      }
    }
  }

  private shiftItems(id: number, count: number, by: number): void {
    const { tree } = this
    for (let done = 0; done < count;) {
      tree.seekId(id + done)
      done += tree.change(count - done, by, 2)
    }
  }

  private insert(position: number, ordinal: number, count: number, place: number, sink: EditSink): void {
    const { tree } = this
    const at = Math.min(position, tree.currentLength - this.surplus)
    if (at < position) this.log.beyondEnd = true
    let left = -1
    if (at === 0) tree.seekStart()
    else {
      tree.seekCurrent(at - 1)
      left = tree.id
      tree.stepItem()
    }
    const right = this.findPlace(left, ordinal)
    sink.inserted(tree.endPosition, place, count)
    tree.insert(ordinal, count, left, right)
  }

  /**
   * Returns an item's right origin, and moves the cursor to where the item belongs. The cursor must be just after the
   * left origin. Only items that the author had not seen can be between the origins.
   */
  private findPlace(left: number, ordinal: number): number {
    const { tree } = this
    if (tree.inRow && tree.current !== 0) return tree.id
    tree.save()
    if (!tree.toNextItem()) return -1
    if (tree.current !== 0) {
      const right = tree.id
      tree.restore()
      return right
    }
    const right = this.rightOrigin(left)
    tree.restore()
    this.scan(left, right, ordinal)
    return right
  }

  /**
   * The next item after the cursor that the author had seen; -1 for none. Cached, since many insertions at one position
   * need the same item.
   */
  private rightOrigin(left: number): number {
    const { tree, version, atVersion, sought } = this
    if (atVersion && sought.left === left && sameFrontier(sought.version, version)) return sought.right
    let more = true
    while (more && tree.current === 0) more = tree.toNextRow()
    const right = more ? tree.id : -1
    if (atVersion) this.sought = { version, left, right }
    return right
  }

  private scan(left: number, right: number, ordinal: number): void {
    const { tree } = this
    tree.save()
    let lv = -1
    let rid = -1
    let scanning = false
    for (let more = tree.toNextItem(); more && tree.current === 0; more = tree.toNextItem()) {
      const otherLeft = tree.left
      if (otherLeft === left) {
        const otherRight = tree.right
        if (otherRight === right) {
          if (lv < 0) {
            lv = this.log.lvOf(ordinal)
            rid = this.replicaOf(lv)
          }
          if (this.goesBefore(lv, rid, this.log.lvOf(tree.id))) break
          scanning = false
        } else scanning = right < 0 || (otherRight >= 0 && tree.compare(otherRight, right) < 0)
      } else if (left >= 0 && (otherLeft < 0 || tree.compare(otherLeft, left) < 0)) break
      tree.skipRow()
      if (!scanning) tree.save()
    }
    tree.restore()
  }

  /** Whether the item with this LV and replica goes before another concurrent item with the same origins. */
  private goesBefore(lv: number, rid: number, other: number): boolean {
    const order = rid - this.replicaOf(other)
    return order === 0 ? this.graph.compare(lv, other) < 0 : order < 0
  }

  private replicaOf(lv: number): number {
    return this.graph.ridOfRun(this.graph.runAt(lv))
  }

  /** Deletes `count` items from `position` on; with `back`, the last of them was the first operation. */
  private remove(position: number, count: number, ordinal: number, back: boolean, sink: EditSink): void {
    const { tree } = this
    const left = Math.max(0, Math.min(count, tree.currentLength - this.surplus - position))
    // Of a range that reaches beyond the end only the part before it deletes anything.
    const beyond = count - left
    if (beyond > 0) {
      tree.recordNothing(back ? ordinal : ordinal + left, beyond)
      this.log.beyondEnd = true
    }
    const first = back ? ordinal + count - 1 : ordinal
    for (let done = 0; done < left;) {
      tree.seekCurrent(position)
      const id = tree.id
      const end = tree.endPosition
      const wasThere = !tree.deleted
      const size = tree.change(left - done, 1, 1)
      this.deletionCounts?.deleted(id, size)
      tree.recordTargets(back ? first - done : first + done, id, size, back)
      if (wasThere) sink.deleted(end, size)
      done += size
    }
  }
}
