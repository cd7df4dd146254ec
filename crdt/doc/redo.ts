/**
 * Making changes again. A change that a document can't take in any more, because the history that it builds on is cut off, is repeated
 * on the document as it is now, by another writer. The result is what a merge would have given, as far as that can still be known:
 *
 *   texts and lists        what was put in comes to stand beside its old neighbours, found by their names; what was taken out is taken
 *                          out if it is still there; marks cover what is left of their range
 *   movable lists, trees   the same; elements and nodes that were moved are moved
 *   registers, map keys    get the value, unless others have changed them in the meantime
 *   counters, sets, flags  change as by a merge: what others did, and the writer did not know, stays
 *   epochs                 are raised, unless they are as high already. Changes under an epoch that is over are left out
 *   bounded counters       grants are made again, and as much is spent as there are rights for: rights belong to a writer
 *
 * Events that the other document has already are left out, so nothing is there twice. Where that document has forgotten who did what, as
 * after {@link Doc.settle}, a change of a counter, tree, movable list or disable- or remove-wins value counts as later than those of
 * others.
 */
import { NitroError } from '../../base/index.ts'
import { fenceKind } from '../codec/rows.ts'
import type { Ranges } from '../graph/walk.ts'
import type { DocCore } from './core.ts'
import type { Doc, Version } from './doc.ts'
import { redoCell } from './redo-cells.ts'
import { redoMovable } from './redo-movable.ts'
import { Names } from './redo-names.ts'
import { redoSequence } from './redo-sequence.ts'
import { redoTree } from './redo-tree.ts'
import { MovableContent } from './sequence-types.ts'
import { isSequence } from './sequence.ts'
import type { Place } from './state.ts'
import { Tree } from '../types/tree.ts'

/**
 * Repeats on `into` what the writer `from.replica` has changed in `from` since a version, as local changes of `into`. Throws
 * `InvalidArgument` if both documents have the same writer.
 */
export function redo(from: Doc, before: Version, into: Doc): void {
  new Redoer(from, into).redo(before.get(from.replica) ?? 0, from.version().get(from.replica) ?? 0)
}

/**
 * Repeats some of a writer's changes, one after the other. So one change can be taken out of several: the others are made again without
 * it.
 *
 *   const redoer = new Redoer(from, into)
 *   redoer.redo(10, 14)                            // events 10 to 13 of from.replica
 *   send(into.commit())
 *   redoer.redo(20, 25)                            // may build on the first
 */
export class Redoer {
  private readonly from: Doc
  private readonly into: DocCore
  private readonly names: Names

  /**
   * Takes the document with the changes, and the document to repeat them on. Events of the writer's id from `takenFrom` on that are in
   * the other document are somebody else's, who uses the same id. `others` repeats what another writer did on the same document, and this
   * one may have built on. Throws `InvalidArgument` if both have the same writer.
   */
  constructor(from: Doc, into: Doc, takenFrom = Infinity, others?: Redoer) {
    if (from.replica === into.replica)
      throw new NitroError(
        'InvalidArgument',
        `replica ${from.replica} can't repeat its own changes: open the document under a new id`,
      )
    this.from = from
    this.into = into['core']
    this.names = new Names(from['core'], this.into, takenFrom, others?.names)
  }

  /** Repeats the events `[start, end)` of the writer, as far as the other document lacks them. */
  redo(start: number, end: number): void {
    const { into, names } = this
    const first = Math.max(start, names.countOf(this.from.replica))
    const from = this.after(end)
    names.from = from
    const { graph, forest } = from.state
    const stop = Math.min(end, graph.nextSeq(from.replica))
    const ranges = lvsOf(from, first, stop)
    if (ranges.length === 0) return
    names.begin(stop)
    const cells = this.changedCells(ranges)
    // Places are made on the way, so the list is copied.
    for (const place of [...forest.all]) {
      const { content } = place
      const changed = isSequence(content)
        ? hasAny(ranges, (from, to) => content.hasOperations(from, to))
        : cells.has(place)
      if (!changed) continue
      const target = into.state.forest.at(place.path())
      if (target.epoch > place.epoch) continue
      if (content instanceof MovableContent) redoMovable(names, place, target, ranges)
      else if (isSequence(content)) redoSequence(names, place, target, ranges)
      else if (content instanceof Tree) redoTree(names, place, target, ranges)
      else redoCell(names, place, target, ranges)
    }
  }

  /** The document as it was after the writer's event before `end`: what later changes did to it may not be made again. */
  private after(end: number): DocCore {
    const core = this.from['core']
    core.seal()
    const { graph } = core.state
    if (end <= 0 || end >= graph.nextSeq(core.replica)) return core
    return this.from.at(graph.versionVector([graph.lvOf(core.replica, end - 1)]))['core']
  }

  /** Raises epochs, and returns the places of cells with changes that count. */
  private changedCells(ranges: Ranges): ReadonlySet<Place> {
    const { into } = this
    const { from } = this.names
    const cells = new Set<Place>()
    for (let i = 0; i < ranges.length; i += 2) {
      for (const { place: address, kind } of from.state.journal.read(ranges[i] as number, ranges[i + 1] as number)) {
        const { place, epoch } = from.state.address(address)
        if (kind === fenceKind) {
          const root = into.state.forest.at(place.path())
          if (root.epoch < epoch) into.fence(root, epoch)
        } else if (epoch === place.epoch) cells.add(place)
      }
    }
    return cells
  }
}

function hasAny(ranges: Ranges, has: (from: number, to: number) => boolean): boolean {
  for (let i = 0; i < ranges.length; i += 2) if (has(ranges[i] as number, ranges[i + 1] as number)) return true
  return false
}

/** The local versions of own events `[start, end)`. */
function lvsOf({ state, replica }: DocCore, start: number, end: number): Ranges {
  const { graph } = state
  const ranges: Ranges = []
  for (let seq = start; seq < end;) {
    const lv = graph.lvOf(replica, seq)
    const stop = Math.min(end, seq + graph.endOfRun(graph.runAt(lv)) - lv)
    if (ranges.at(-1) === lv) ranges[ranges.length - 1] = lv + stop - seq
    else ranges.push(lv, lv + stop - seq)
    seq = stop
  }
  return ranges
}
