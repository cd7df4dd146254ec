/**
 * Rebases operations on a movable list. The source has a move as deletions of the element's slots and one new slot, and these
 * are repeated together.
 */
import type { DocMovableList } from '../doc/movable-handle.ts'
import { handleAt } from '../doc/places.ts'
import { placeBeside } from '../doc/rebase-ids.ts'
import type { MovableContent } from '../doc/sequence-types.ts'
import type { Place } from '../doc/state.ts'
import type { Dot } from '../kernel/dot.ts'
import { movedBy, setBy } from '../list/effects.ts'
import { hasContent, opKind } from '../text/op-log.ts'
import { SequenceHistory, sideEventsIn } from './sequence-history.ts'
import type { Operation, Transfer } from './transfer.ts'

/** Consecutive events about the slots of one element. */
interface SlotEdit {
  readonly lv: number
  length: number
  readonly element: number
  /** The slot that they give it; undefined for a deletion. */
  slot: number | undefined
  /** The event that inserts or restores that slot. */
  putBy: number
}

export class MovableRebase {
  private readonly transfer: Transfer
  private readonly source: MovableContent
  private readonly history: SequenceHistory
  private readonly place: Place
  private readonly list: DocMovableList
  /** By element, the events that moved or restored it. A rebase may have repeated one of them by inserting a copy. */
  private readonly returns = new Map<number, number[]>()
  /** By element, the concurrent moves that a rebased one has replaced. */
  private readonly overruled = new Map<number, Dot[]>()

  constructor(transfer: Transfer, { content }: Place, place: Place) {
    const { graph } = transfer.from
    this.transfer = transfer
    this.source = content as MovableContent
    this.history = new SequenceHistory(graph, this.source['slots'])
    this.place = place
    this.list = handleAt(transfer.into, place.parent, 'movableList', place.name) as DocMovableList
    for (const { lv, length } of graph.spans(graph.base, graph.length)) {
      for (const edit of this.editsIn(lv, lv + length)) {
        if (edit.slot === undefined || edit.lv === edit.element) continue
        if (!this.returns.has(edit.element)) this.returns.set(edit.element, [])
        this.returns.get(edit.element)?.push(edit.putBy)
      }
    }
  }

  private get target(): MovableContent {
    return this.place.content as MovableContent
  }

  *operationsIn(start: number, end: number): Generator<Operation> {
    const { transfer } = this
    for (const edit of this.editsIn(start, end)) {
      const { lv, length, element, slot } = edit
      const canPlace = (): boolean => !transfer.isAwaited(transfer.from.graph.dotOf(element))
      if (element < 0) yield this.setAt(lv)
      else yield { lv, length, canPlace, repeat: () => (slot === undefined ? this.delete(edit) : this.put(edit, slot)) }
    }
    for (const lv of sideEventsIn(this.source['sets'], start, end)) yield this.setAt(lv)
  }

  /** The undo of a set value has the element -1. */
  private editsIn(start: number, end: number): SlotEdit[] {
    const edits: SlotEdit[] = []
    for (const run of this.history.runsIn(start, end)) {
      for (let lv = run.lv; lv < run.lv + run.length; lv++) {
        const touched = run.kind === opKind.insert ? lv : this.history.unitOf(lv)
        const element = touched < 0 ? -1 : this.source['slots'].elementOf(touched)
        const slot = touched >= 0 && hasContent(run.kind) ? touched : undefined
        const last = edits.at(-1)
        const goesOn = element >= 0 && last?.element === element && last.lv + last.length === lv
        if (goesOn && last.slot === undefined && this.history.undoneBy(lv) < last.lv)
          Object.assign(last, { length: last.length + 1, slot, putBy: lv })
        // The undo of a move may restore the old slot before it deletes the new one.
        else if (goesOn && slot === undefined && touched !== last.slot) last.length++
        else edits.push({ lv, length: 1, element, slot, putBy: lv })
      }
    }
    return edits
  }

  /** As in a merge, an element that others have moved in the meantime stays. */
  private delete({ lv, length, element, slot, putBy }: SlotEdit): void {
    const { transfer, target } = this
    const at = this.indexOf(element)
    if (at < 0 || this.concurrentMoves(lv, element, at).length > 0) return
    // After an undo that restores first, the deletion is the last event.
    const first = slot !== undefined && putBy === lv ? lv + 1 : lv
    transfer.write(first, lv + length - first, target.deleteLength(at, 1), () => this.list.delete(at))
  }

  private put(edit: SlotEdit, slot: number): void {
    const { transfer, target, history, list } = this
    const { lv, length, element, putBy } = edit
    const undone = history.undoneBy(putBy)
    const id = transfer.idAt(element)
    const from = this.indexOf(element)
    // Others have deleted this slot too. An element that only the undone move has kept goes with it.
    if (undone >= 0 && transfer.wasSkipped(undone))
      return length > 1 && target.indexOf(id) < 0 ? this.delete(edit) : undefined
    const gap = this.gapFor(slot, putBy)
    if (from >= 0) {
      if (this.losesTo(putBy, movedBy(target, from)[0])) return
      this.overruled.set(element, this.concurrentMoves(lv, element, from))
      const to = gap > from ? gap - 1 : gap
      const count = target.moveLength(from)
      // It also moves to where it is, since that outlasts a concurrent deletion.
      const move = (): void => target.move(from, to, transfer.into.startEdit(this.place, target, count))
      return transfer.write(lv, length, count, move)
    }
    if (undone >= 0 && length === 1 && this.hasDeletedAt(undone, gap) && transfer.undo(lv, undone, 1, this.place))
      return
    // Its deletion by another writer was compacted, so every writer that has moved it would insert a copy.
    if (length > 1 && transfer.into.state.graph.itemOf(id.rid, id.seq) < 0) return
    const value = lv === element ? this.source['slots'].firstValue(element) : this.source['valueOfElement'](element)
    transfer.write(putBy, 1, 1, () => list.insert(gap, [value]))
  }

  private concurrentMoves(lv: number, element: number, at: number): Dot[] {
    const all = [...(this.overruled.get(element) ?? []), ...movedBy(this.target, at)]
    return all.filter((by) => !this.transfer.hasSeen(lv, by))
  }

  /** Whether the current writer has repeated a source's event by deleting a slot in this gap. */
  private hasDeletedAt(lv: number, gap: number): boolean {
    const { transfer, target } = this
    const at = transfer.repeatedAt(lv)
    if (at === undefined || target.log.isInsert(at)) return false
    const slot = new SequenceHistory(transfer.into.state.graph, target['slots']).unitOf(at)
    return slot >= 0 && target['slots'].slotPosition(slot) === target['gap'](gap)
  }

  private setAt(lv: number): Operation {
    const { transfer, source } = this
    const found = this.history.sideOf(source['sets'], lv)
    const element = found === undefined ? -1 : source['slots'].named(lv, found.item.element)
    const repeat = (): void => {
      const at = element < 0 ? -1 : this.indexOf(element)
      if (found === undefined || at < 0) return
      const by = setBy(this.target, at)
      // A value that only the target has is kept.
      if (by !== undefined && (transfer.sourceOf(by) < 0 || this.losesTo(lv, by))) return
      const value = this.history.undoneBy(lv) < 0 ? found.item.value : source['valueOfElement'](element)
      transfer.write(lv, 1, 1, () => this.list.set(at, value))
    }
    return { lv, length: 1, canPlace: () => !transfer.isMissingAt(element), repeat }
  }

  /** Whether the source has a concurrent event of the target too, and lets that one win. */
  private losesTo(lv: number, other: Dot | undefined): boolean {
    const { graph } = this.transfer.from
    const rival = other === undefined ? -1 : this.transfer.sourceOf(other)
    return rival >= graph.base && graph.compareWriters(lv, rival) < 0
  }

  /** Where a slot of the source belongs. A neighbour counts only if the target has its element in that slot. */
  private gapFor(slot: number, lv: number): number {
    const { transfer, history, target } = this
    const find = (other: number, isAfter: boolean): number | undefined => {
      const at = this.indexOf(this.source['slots'].elementOf(other))
      if (at < 0) return undefined
      const [by] = movedBy(target, at) as [Dot]
      const isThere = transfer.hasSeen(lv, by) ? history.wasVisible(other, lv) : transfer.sourceOf(by) === other
      return isThere ? at + Number(isAfter) : undefined
    }
    const near = placeBeside(history.beside(slot, -1), history.beside(slot, 1), find)
    return near ?? (history.originsOf(slot)[0] < 0 ? 0 : target.length)
  }

  /** The index of a source's element in the target, or that of its copy; -1 for none. */
  private indexOf(element: number): number {
    let at = this.target.indexOf(this.transfer.idAt(element))
    for (const lv of at < 0 ? (this.returns.get(element) ?? []) : [])
      at = Math.max(at, this.target.indexOf(this.transfer.idAt(lv)))
    return at
  }
}
