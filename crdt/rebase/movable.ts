/**
 * Rebases operations on a movable list. The source has a move as deletions of the element's slots and one new slot, and these
 * are repeated together. The slots of concurrent moves stay. A new event would win against those, so a move that loses gets no slot.
 * It gets a record instead (`kept-operations.ts`), by which it still saves its element from a concurrent deletion that is rebased later.
 */
import type { Value } from '../../base/index.ts'
import type { DocMovableList } from '../doc/movable-handle.ts'
import { handleAt } from '../doc/places.ts'
import type { MovableContent } from '../doc/sequence-types.ts'
import type { Place } from '../doc/state.ts'
import type { Dot } from '../kernel/dot.ts'
import { setBy } from '../list/effects.ts'
import { hasContent, opKind } from '../text/op-log.ts'
import type { MergeOrder } from './merge-order.ts'
import { placeBeside } from './neighbours.ts'
import { keptKinds } from './operation-codec.ts'
import type { KeptOperation } from './operation-codec.ts'
import type { OperationTransfer } from './operation-transfer.ts'
import type { OriginTransfer, PlacePair } from './origin-transfer.ts'
import { shifted } from './run-index.ts'
import type { Origins } from './run-list.ts'
import { SequenceHistory, sideEventsIn } from './sequence-history.ts'
import { isMadeUp } from './snapshot-slots.ts'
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
  private readonly origins: OriginTransfer
  private readonly kept: OperationTransfer
  private readonly places: PlacePair

  constructor(transfer: Transfer, own: Place, place: Place, origins: OriginTransfer, kept: OperationTransfer) {
    const { graph } = transfer.from
    this.transfer = transfer
    this.source = own.content as MovableContent
    this.origins = origins
    this.kept = kept
    this.places = { source: own, target: place }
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
      const announce = (): void => this.origins.announce(this.places, edit.putBy, Number(slot === edit.putBy))
      if (element < 0) yield this.setAt(lv)
      else
        yield {
          lv,
          length,
          canPlace,
          announce,
          repeat: () => (slot === undefined ? this.delete(edit) : this.put(edit, slot)),
        }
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

  /** As in a merge, an element that others have moved in the meantime stays. If their move has no slot, it stays where it is. */
  private delete(edit: SlotEdit): void {
    const { transfer, kept, place } = this
    const { seen, concurrent } = this.slotsFor(edit)
    const isSaved = concurrent.length === 0 && this.lostMovesOf(edit).some((one) => !transfer.hasSeen(edit.lv, one))
    if (!isSaved) return this.deleteSlots(edit, seen)
    const element = transfer.idAt(edit.element)
    const spared = seen.map((slot) => kept.target.entryFor(keptKinds.deletedMove, this.nameOf(slot), place, element))
    this.deleteSlots(edit, [], spared)
  }

  private lostMovesOf({ element }: SlotEdit): KeptOperation[] {
    return this.kept.target
      .on(this.place, this.transfer.idAt(element))
      .filter(({ kind }) => kind === keptKinds.lostMove)
  }

  /** An event that is left over records the deletion of `moves`, and of the lost moves that the author had. */
  private deleteSlots(edit: SlotEdit, slots: readonly number[], moves: readonly KeptOperation[] = []): void {
    const { lv, length, slot, putBy } = edit
    const { transfer, target } = this
    // After an undo that restores first, the deletion is the last event.
    const first = slot !== undefined && putBy === lv ? lv + 1 : lv
    const deletions = length - Number(slot !== undefined)
    transfer.write(first, deletions, slots.length, () => {
      const element = target['slots'].elementOf(slots[0] as number)
      target.deleteSlots(element, slots, transfer.into.startEdit(this.place, target, slots.length))
    })
    if (slots.length >= deletions) return
    const seen = this.lostMovesOf(edit).filter((one) => transfer.hasSeen(lv, one))
    this.kept.recordAt(first + slots.length, [...moves, ...seen].map(asDeleted))
  }

  private put(edit: SlotEdit, slot: number): void {
    const { transfer, target, history } = this
    const { lv, length, element, putBy } = edit
    const undone = history.undoneBy(putBy)
    const id = transfer.idAt(element)
    const from = this.indexOf(element)
    // Others have deleted this slot too. An element that only the undone move has kept goes with it.
    if (undone >= 0 && transfer.wasSkipped(undone))
      return length > 1 && target.indexOf(id) < 0 ? this.delete(edit) : this.deleteSlots(edit, [])
    if (from >= 0) return this.move(edit, slot, target.nameAt(from))
    const isOwnDeletion = undone >= 0 && length === 1 && this.hasDeletedAt(undone, this.gapFor(slot, putBy))
    if (isOwnDeletion && transfer.undo(lv, undone, 1, this.place)) return
    // Its deletion by another writer was compacted, so every writer that has moved it would insert a copy.
    if (length > 1 && transfer.into.state.graph.itemOf(id.rid, id.seq) < 0) return
    if (putBy > lv) this.recordCopy(edit)
    const value = lv === element ? this.source['slots'].firstValue(element) : this.source['valueOfElement'](element)
    this.insertSlot(slot, putBy, [value])
  }

  /**
   * Lets later rebases find the copy that the next event makes. A new slot cannot name the deleted element, which a fold may drop.
   * Whoever deleted that had seen the lost moves.
   */
  private recordCopy(edit: SlotEdit): void {
    const { transfer, kept } = this
    const copy = shifted(this.eventFor(edit.putBy - 1), 1)
    const entry = kept.target.entryFor(keptKinds.copy, copy, this.place, transfer.idAt(edit.element))
    kept.recordAt(edit.putBy - 1, [entry, ...this.lostMovesOf(edit).map(asDeleted)])
  }

  /** It also moves an element to where it is, since that outlasts a concurrent deletion. */
  private move(edit: SlotEdit, slot: number, { rid, seq }: Dot): void {
    const { lv, length, putBy } = edit
    const { seen, concurrent } = this.slotsFor(edit)
    const loses = concurrent.some((rival) => this.isHiddenBy(slot, rival))
    const put = (): void => (loses ? this.recordLostMove(edit) : this.insertSlot(slot, putBy, [rid, seq]))
    if (putBy === lv) put()
    this.deleteSlots(edit, seen.slice(0, length - 1))
    if (putBy !== lv) put()
  }

  private recordLostMove({ putBy, element }: SlotEdit): void {
    const { transfer, kept } = this
    const event = this.eventFor(putBy)
    kept.recordAt(putBy, [kept.target.entryFor(keptKinds.lostMove, event, this.place, transfer.idAt(element))])
  }

  /** Goes on to a source's event, and returns the id of the event that will repeat it. */
  private eventFor(lv: number): Dot {
    this.transfer.skipTo(lv)
    const { replica, state } = this.transfer.into
    return { rid: replica, seq: state.graph.nextSeq(replica) }
  }

  private insertSlot(slot: number, lv: number, held: readonly Value[]): void {
    const { transfer, target } = this
    transfer.skipTo(lv)
    const at = (slot === lv ? this.gapInMerge(slot) : undefined) ?? this.gapFor(slot, lv)
    transfer.write(lv, 1, 1, () => target.insertSlot(at, held, transfer.into.startEdit(this.place, target, 1)))
  }

  /** The target's slots of the edited element: those that the author or an earlier deletion has meant, and the others. */
  private slotsFor({ lv, length, element, slot: given }: SlotEdit): { seen: number[]; concurrent: number[] } {
    const all = this.slotsOf(element)
    const seen = all.filter((slot) => {
      const name = this.nameOf(slot)
      if (this.kept.target.get(name)?.kind === keptKinds.deletedMove) return true
      if (!this.transfer.hasSeen(lv, name)) return false
      // An edit that was rebased before has seen the slots that it spared.
      const own = this.slotInSource(name)
      return own < 0 || own >= lv || own === given || !this.history.wasVisible(own, lv - 1 + length)
    })
    return { seen, concurrent: all.filter((slot) => !seen.includes(slot)) }
  }

  private slotsOf(element: number): readonly number[] {
    const at = this.indexOf(element)
    return at < 0 ? [] : this.target.liveSlotsOf(this.target['elementAt'](at))
  }

  /** The event that made a slot of the target or, if that is forgotten, its element. */
  private nameOf(slot: number): Dot {
    const name = this.origins.target.of(this.place).nameOf(slot)
    return isMadeUp(name) ? this.transfer.into.state.graph.dotOf(this.target['slots'].elementOf(slot)) : name
  }

  /** Whether a slot of the source loses to a concurrent one of the target. */
  private isHiddenBy(slot: number, rival: number): boolean {
    const own = originsOf(this.origins.source.of(this.places.source), slot)
    const other = originsOf(this.origins.target.of(this.place), rival)
    return other !== undefined && (own === undefined || (own.depth - other.depth || own.writer - other.writer) < 0)
  }

  /** Whether the current writer has repeated a source's event by deleting a slot in this gap. */
  private hasDeletedAt(lv: number, gap: number): boolean {
    const { transfer, target } = this
    const at = transfer.repeatedAt(lv)
    if (at === undefined || target.log.isInsert(at)) return false
    const slot = new SequenceHistory(transfer.into.state.graph, target['slots']).unitOf(at)
    return slot >= 0 && target['slots'].slotPosition(slot) === gap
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

  /** Where a merge would put a new slot. The neighbours that its author saw come first, should the target have another order. */
  private gapInMerge(slot: number): number | undefined {
    const at = this.origins.prepare(this.places, slot, 1).find()
    if (at === undefined) return undefined
    const [left, right] = this.history.originsOf(slot)
    const least = (this.firstSeen(slot, left, -1) ?? -1) + 1
    return at <= least ? least : Math.max(least, Math.min(at, this.firstSeen(slot, right, 1) ?? at))
  }

  /** The position of the nearest slot, from one of its origins on, that the author of `slot` had and the target has. */
  private firstSeen(slot: number, origin: number, step: 1 | -1): number | undefined {
    if (origin < 0) return undefined
    const others = this.history.beside(origin, step)
    for (let other: number | void = origin; typeof other === 'number'; other = others.next().value) {
      const at = other < slot && this.history.wasVisible(other, slot) ? this.positionOf(other, slot) : undefined
      if (at !== undefined) return at
    }
    return undefined
  }

  /** A position among the target's slots beside the nearest neighbour. */
  private gapFor(slot: number, lv: number): number {
    const { history } = this
    const near = placeBeside(history.beside(slot, -1), history.beside(slot, 1), (other, isAfter) => {
      const at = this.positionOf(other, lv)
      return at === undefined ? undefined : at + Number(isAfter)
    })
    return near ?? (history.originsOf(slot)[0] < 0 ? 0 : this.target['slots'].length)
  }

  /** The position of a source's slot among those of the target, if its element is still there as far as the author of `lv` can tell. */
  private positionOf(slot: number, lv: number): number | undefined {
    const { transfer, history } = this
    const found = this.slotsOf(this.source['slots'].elementOf(slot)).find((one) => {
      const name = this.nameOf(one)
      const own = this.slotInSource(name)
      if (!transfer.hasSeen(lv, name)) return own === slot
      // A snapshot may have forgotten which move made it.
      const isKnown = own >= 0 && history.wasVisible(own, lv)
      return isKnown ? own === slot : history.wasVisible(slot, lv)
    })
    return found === undefined ? undefined : this.target['slots'].slotPosition(found)
  }

  /** The source's slot for the name of one in the target; -1 for none. */
  private slotInSource(name: Dot): number {
    const { transfer } = this
    const { list } = this.origins.source.of(this.places.source)
    const event = transfer.sourceOf(name)
    const own =
      event >= transfer.from.graph.base ? event : (list.beginningWith(transfer.targetRecords.originOf(name))?.lv ?? -1)
    return own >= 0 && this.source.log.isInsert(own) ? own : -1
  }

  /** The index of a source's element in the target, or that of its copy; -1 for none. */
  private indexOf(element: number): number {
    const { transfer, target } = this
    const id = transfer.idAt(element)
    const at = target.indexOf(id)
    if (at >= 0) return at
    const own = (this.returns.get(element) ?? []).map((lv) => transfer.idAt(lv))
    const recorded = this.kept.target.on(this.place, id).map((one) => transfer.idOf(one))
    return [...own, ...recorded].reduce((last, copy) => Math.max(last, target.indexOf(copy)), -1)
  }
}

function asDeleted(move: KeptOperation): KeptOperation {
  return { ...move, kind: keptKinds.deletedMove }
}

function originsOf(order: MergeOrder, slot: number): Origins | undefined {
  return order.list.index.get(order.idOf(slot))?.origins
}
