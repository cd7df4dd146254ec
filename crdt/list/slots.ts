/**
 * The list of slots (positions) underneath the movable list CRDT. Inserting an element adds a slot with its initial
 * value. Moving it adds a slot that refers to the original slot by its id: replica and sequence number.
 *
 *   made here       [value]
 *   moved to here   [rid, seq]
 */
import type { ByteReader, ByteWriter, Value } from '../../base/index.ts'
import { notCanonical } from '../codec/errors.ts'
import { writeValue } from '../codec/values.ts'
import type { Dot } from '../graph/graph.ts'
import type { SnapshotLvs, IdRun } from '../graph/snapshot.ts'
import { hasSeen } from '../graph/ancestry.ts'
import { opKind } from '../text/op-log.ts'
import { ListSequence } from './list.ts'

/** An element is named by the LV of the slot that made it. */
export class SlotSequence extends ListSequence {
  /** How much of the store {@link newMoves} has looked at so far. */
  private scanned = 0
  /** Caches the results of {@link named}, by LV. */
  private readonly namedBy = new Map<number, number>()

  /** LV of the slot at a position. */
  slotAt(position: number): number {
    return this.lvAt(position)
  }

  /** LVs of all slots that are not deleted. */
  slots(): number[] {
    const lvs: number[] = []
    this.visitPlaces(0, this.length, (place) => lvs.push(this.lvOfPlace(place)))
    return lvs
  }

  /** LVs of the slots that were not deleted at a version. */
  slotsAt(version: readonly number[]): number[] {
    return this.insertsAt(version)
  }

  /** The element in a slot. If a move names something that is not an element, its slot makes a new element without a value. */
  elementOf(slot: number): number {
    const held = this.store[this.placeOfLv(slot)] as readonly Value[]
    if (held.length === 1) return slot
    const made = this.named(slot, { rid: held[0] as number, seq: held[1] as number })
    return made >= 0 && this.log.isInsert(made) && this.madeHere(made) ? made : slot
  }

  /**
   * Resolves the element that the event `lv` refers to. Returns -1 if its author cannot have seen it, even if it has
   * arrived here.
   */
  named(lv: number, { rid, seq }: Dot): number {
    const known = this.namedBy.get(lv)
    if (known !== undefined) return known
    const made = this.graph.itemOf(rid, seq)
    const seen = made >= 0 && hasSeen(this.graph, lv, made) ? made : -1
    this.namedBy.set(lv, seen)
    return seen
  }

  private madeHere(slot: number): boolean {
    return (this.store[this.placeOfLv(slot)] as readonly Value[]).length === 1
  }

  /** The value an element was made with. */
  firstValue(element: number): Value {
    const held = this.store[this.placeOfLv(element)] as readonly Value[]
    return held.length === 1 ? (held[0] as Value) : null
  }

  /** Position of a slot that is not deleted. */
  slotPosition(slot: number): number {
    const { tree } = this.wholeTree()
    tree.seekId(this.log.ordinalOf(slot))
    tree.locateEnd()
    return tree.endPosition
  }

  /** The slots that elements were moved to and that have arrived since the last call. */
  newMoves(): number[] {
    const moves: number[] = []
    for (; this.scanned < this.store.length; this.scanned++) {
      if ((this.store[this.scanned] as readonly Value[]).length === 2) moves.push(this.lvOfPlace(this.scanned))
    }
    return moves
  }

  /** Nothing is forgotten: an element that was moved still needs the slot that made it, deleted or not. */
  override forget(): number {
    return 0
  }

  /**
   * Appends the snapshot: the value of each element in order, then the hidden slots, which the positions in future
   * operations still count. Each is written as the number of slots since the previous hidden one, and the index of its
   * element.
   */
  writeSlots(
    writer: ByteWriter,
    hidden: ReadonlySet<number>,
    elements: ReadonlyMap<number, number>,
    valueOf: (element: number) => Value,
  ): void {
    for (const element of elements.keys()) writeValue(writer, valueOf(element))
    writer.uint(hidden.size)
    let last = -1
    for (const [place, slot] of this.slots().entries()) {
      if (!hidden.has(slot)) continue
      writer.uint(place - last - 1)
      writer.uint(elements.get(this.elementOf(slot)) as number)
      last = place
    }
  }

  /** Begins an empty list with what {@link writeSlots} wrote. Throws `NotCanonical` or `MalformedFrame`. */
  override readGround(reader: ByteReader, names: readonly IdRun[], lvs: SnapshotLvs): void {
    const count = names.reduce((sum, { length }) => sum + length, 0)
    const values = super.readStored(reader, count).map((value): Value => [value])
    const hidden = readHidden(reader, count)
    // Hidden slots come first, because the last mover's slot is the one with the greatest LV.
    const first = lvs.take(hidden.length)
    const lv = lvs.takeNamed(names)
    for (const { element } of hidden) {
      const { rid, seq } = lvs.names.dotOf(lv + element) as Dot
      this.store.push([rid, seq])
    }
    for (const value of values) this.store.push(value)
    if (hidden.length > 0) this.log.push(opKind.insert, first, hidden.length, 0)
    let done = 0
    for (const [i, { place }] of [...hidden, { place: count + hidden.length }].entries()) {
      const size = place - i - done
      if (size > 0) this.log.push(opKind.insert, lv + done, size, done + i)
      done += size
    }
  }

  protected override readStored(reader: ByteReader, count: number): readonly Value[] {
    const values = super.readStored(reader, count)
    for (const held of values) {
      const fits =
        Array.isArray(held) && (held.length === 1 || (held.length === 2 && held.every((one) => isSmall(one as Value))))
      if (!fits) throw notCanonical('not the slot of a movable list')
    }
    return values
  }
}

/** The hidden slots of a list of so many elements: the place of each among all slots, and the element that is elsewhere. */
function readHidden(reader: ByteReader, elements: number): { readonly place: number; readonly element: number }[] {
  const count = reader.uint()
  if (count * 2 > reader.remaining) throw notCanonical('more hidden slots than bytes')
  const hidden: { place: number; element: number }[] = []
  let place = -1
  for (let i = 0; i < count; i++) {
    place += reader.uint() + 1
    const element = reader.uint()
    if (place >= elements + count || element >= elements) throw notCanonical('a hidden slot of nothing')
    hidden.push({ place, element })
  }
  return hidden
}

function isSmall(value: Value): boolean {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0
}
