/**
 * Movable list: a list whose elements keep their identity when they are moved or get another value.
 *
 * | Concurrently | Result |
 * | --- | --- |
 * | insert and insert | both, as in a list |
 * | move and move of one element | it is at one place: the last mover wins. Never twice, never lost |
 * | move and set | both: the element has the new value at the new place |
 * | set and set | the last writer wins |
 * | delete and move | the move wins: the element is at its new place |
 * | delete and set | the element is deleted |
 * | delete and delete | the element is deleted |
 *
 * The last writer or mover is the one that knows of the other. If they are concurrent, it is the one deeper in the causal graph, then the
 * one of the greater replica. A move deletes all slots of the element and inserts a new slot (slots.ts). After concurrent moves an element
 * has several slots: all but the last mover's are hidden, until the next move or deletion removes them.
 */
import type { ByteReader, ByteWriter, Value } from '../../base/index.ts'
import { NitroError } from '../../base/index.ts'
import { readValue, writeValue } from '../codec/values.ts'
import type { CausalGraph, Dot } from '../graph/graph.ts'
import type { SnapshotLvs, IdRun } from '../graph/snapshot.ts'
import { appendIds } from '../graph/snapshot.ts'
import type { Ranges } from '../graph/walk.ts'
import type { LvOf } from '../text/exchange.ts'
import type { OpLog } from '../text/op-log.ts'
import type { Reversal } from '../text/reversal.ts'
import type { RunColumns } from '../text/run-codec.ts'
import type { Overreach, ReadOperations, SequencePatch } from '../text/sequence.ts'
import type { SideOperation } from '../text/side-log.ts'
import { SideLog, readSide } from '../text/side-log.ts'
import { SlotSequence } from './slots.ts'

/** A new value for an element, which is named by the dot that made it. */
interface SetValue {
  readonly element: Dot
  readonly value: Value
}

/** Operations of a movable list that were read and checked. */
export interface ReadMovable {
  readonly slots: ReadOperations<readonly Value[]>
  /** The operations on the slots. */
  readonly runs: RunColumns
  readonly sets: readonly SideOperation<SetValue>[]
}

/** Positions count elements. Local edits take LVs that the graph has given to them and that follow all known LVs. */
export class MovableSequence {
  private readonly graph: CausalGraph
  private readonly slots: SlotSequence
  private readonly sets = new SideLog<SetValue>()
  /** For each element that was set: the LV and value of the last set. */
  private readonly values = new Map<number, { lv: number; value: Value }>()
  /** For each element that was ever moved: its slots that are not deleted, the last mover's first. */
  private readonly moved = new Map<number, number[]>()
  /** Slots that are not deleted, but are not the last mover's. */
  private hidden: number[] = []
  /** Positions of the hidden slots, ascending; undefined while they are not known. */
  private hiddenAt: number[] | undefined = []
  /** How many of the sets are considered in `values`. An undo makes it necessary to consider all again. */
  private setsApplied = 0

  constructor(graph: CausalGraph, capacity?: number) {
    this.graph = graph
    this.slots = new SlotSequence(graph, capacity)
  }

  /** The operations on the slots. */
  get log(): OpLog {
    return this.slots.log
  }

  /** How many elements there are. */
  get length(): number {
    return this.slots.length - this.hidden.length
  }

  /** The value at a position; undefined beyond the end. */
  get(position: number): Value | undefined {
    if (!(position >= 0 && position < this.length)) return undefined
    return this.valueOfElement(this.elementAt(position))
  }

  toArray(): Value[] {
    return this.elements().map((element) => this.valueOfElement(element))
  }

  /** Name of the element at a position, which must exist: it stays the same when the element is moved. */
  nameAt(position: number): Dot {
    this.check(position, 1)
    return this.graph.dotOf(this.elementAt(position))
  }

  /** Position of the element with a name; -1 when the element is deleted or has not arrived. */
  indexOf(name: Dot): number {
    const element = this.graph.itemOf(name.rid, name.seq)
    if (element < 0) return -1
    const slot = this.moved.has(element) ? this.moved.get(element)?.[0] : element
    if (slot === undefined || !this.slots.log.isInsert(slot) || this.slots.elementOf(slot) !== element) return -1
    const at = this.slots.slotPosition(slot)
    if (at >= this.slots.length || this.slots.slotAt(at) !== slot) return -1
    return at - this.hiddenPositions().filter((hidden) => hidden < at).length
  }

  // --- local edits ---

  /** Inserts values, one operation each. Throws `InvalidArgument` beyond the end. */
  insert(position: number, values: readonly Value[], lv: number): void {
    this.check(position, 0)
    const slots = values.map((value): Value => [value])
    this.slots.insert(this.gap(position), slots, lv)
    this.changed()
  }

  /** How many operations {@link delete} of these elements takes. */
  deleteLength(position: number, count: number): number {
    this.check(position, count)
    return this.slotsOf(position, count).length
  }

  delete(position: number, count: number, lv: number): void {
    this.check(position, count)
    this.clear(this.slotsOf(position, count), lv)
  }

  /** How many operations {@link move} of this element takes. */
  moveLength(from: number): number {
    this.check(from, 1)
    return this.slotsOf(from, 1).length + 1
  }

  /** Moves the element at `from` so that it is at `to` afterwards. */
  move(from: number, to: number, lv: number): void {
    this.check(from, 1)
    this.check(to, 1)
    const element = this.elementAt(from)
    const slots = this.slotsOf(from, 1)
    this.clear(slots, lv)
    const { rid, seq } = this.graph.dotOf(element)
    const slot = lv + slots.length
    this.slots.insert(this.gap(to), [[rid, seq]], slot)
    this.slots.newMoves()
    this.moved.set(element, [slot])
    this.changed()
  }

  /** For a rebase: deletes some slots of one element, by one operation each. */
  deleteSlots(element: number, slots: readonly number[], lv: number): void {
    const rest = this.moved.get(element)?.filter((slot) => !slots.includes(slot))
    this.clear(
      slots.map((slot) => this.slots.slotPosition(slot)).sort((a, b) => a - b),
      lv,
    )
    if (rest === undefined) return
    this.moved.set(element, rest)
    this.hidden = this.hidden.filter((slot) => slot !== rest[0])
  }

  /** For a rebase: inserts a slot at a position among the slots. It hides the other slots of its element. */
  insertSlot(at: number, held: readonly Value[], lv: number): void {
    this.slots.insert(at, [held], lv)
    if (this.slots.newMoves().length > 0) {
      const element = this.slots.elementOf(lv)
      const others = this.liveSlotsOf(element)
      this.moved.set(element, [lv, ...others])
      this.hidden.push(...others.slice(0, 1))
    }
    this.changed()
  }

  /** The slots of an element that are not deleted, the last mover's first. */
  liveSlotsOf(element: number): readonly number[] {
    return this.moved.get(element) ?? (this.slots.visibleRanges(element, element + 1).length > 0 ? [element] : [])
  }

  /** Gives the element at a position another value, by one operation. */
  set(position: number, value: Value, lv: number): void {
    this.check(position, 1)
    const element = this.elementAt(position)
    this.sets.push(lv, { element: this.graph.dotOf(element), value })
    this.values.set(element, { lv, value })
  }

  /** Throws `InvalidArgument` unless the elements exist. */
  check(position: number, count: number): void {
    if (Number.isSafeInteger(position) && Number.isSafeInteger(count) && position >= 0 && count >= 0) {
      if (position + count <= this.length) return
    }
    throw new NitroError('InvalidArgument', `${position} + ${count} is out of range in a list of ${this.length}`)
  }

  // --- operations of other replicas ---

  /** Whether there are operations with LVs in `[start, end)`. */
  hasOperations(start: number, end: number): boolean {
    return this.slots.hasOperations(start, end) || this.sets.hasIn(start, end)
  }

  /** Whether the ranges of LVs contain undo operations. */
  takesBack(ranges: Ranges): boolean {
    return this.slots.takesBack(ranges)
  }

  /** Appends the operations with LVs in the ranges. The n-th event of all ranges, in their order, is called n. */
  writeOperations(writer: ByteWriter, ranges: Ranges): void {
    this.slots.writeOperations(writer, ranges)
    this.sets.write(writer, ranges, ({ element, value }) => {
      writer.uint(element.rid)
      writer.uint(element.seq)
      writeValue(writer, value)
    })
  }

  /** Reads what {@link writeOperations} wrote for so many events. Changes nothing. Throws `NotCanonical` or `MalformedFrame`. */
  readOperations(reader: ByteReader, events: number): ReadMovable {
    const slots = this.slots.readOperations(reader, events)
    return { slots, runs: slots.runs, sets: readSide(reader, events, readSet) }
  }

  /** How far deletions go beyond the end; see `Sequence.beyondEnd`. */
  beyondEnd({ slots }: ReadMovable, known: boolean, spanEnds: () => readonly number[], measure?: Overreach): number {
    return this.slots.beyondEnd(slots, known, spanEnds, measure)
  }

  /** Logs remote operations, to be integrated later. */
  receive({ slots, sets }: ReadMovable, lvOf: LvOf): void {
    this.slots.receive(slots, lvOf)
    if (slots.runs.takesBack) this.setsApplied = 0
    for (const { event, item } of sets) {
      const lv = lvOf(event)
      if (lv >= 0) this.sets.push(lv, item)
    }
  }

  /** Brings operations with LVs below `end` into the list, and appends the edits to `patches`, if given. */
  integrate(end: number, patches?: SequencePatch<readonly Value[]>[]): void {
    const before = patches === undefined ? undefined : this.shown()
    this.slots.integrate(end)
    this.refresh()
    if (patches !== undefined && before !== undefined) this.appendPatch(before, patches)
  }

  // --- undo ---

  /** The operations that undo the local events `[start, end)`; see `Sequence.reversals`. */
  reversals(start: number, end: number): readonly Reversal[] {
    return this.slots.reversals(start, end)
  }

  /** Carries out one of the {@link reversals} by events from `lv` on, and appends the edits to `patches`, if given. */
  reverse(reversal: Reversal, lv: number, _saved?: unknown, patches?: SequencePatch<readonly Value[]>[]): void {
    const before = this.shown()
    this.slots.reverse(reversal, lv)
    this.setsApplied = 0
    this.refresh()
    if (patches !== undefined) this.appendPatch(before, patches)
  }

  /** Computes the values and the hidden slots anew from all sets and slots. */
  private refresh(): void {
    this.applySets()
    for (const slot of this.slots.newMoves()) this.moved.set(this.slots.elementOf(slot), [])
    if (this.moved.size > 0) this.findHidden()
    this.changed()
  }

  private applySets(): void {
    if (this.setsApplied === 0) this.values.clear()
    for (; this.setsApplied < this.sets.items.length; this.setsApplied++) {
      const { element, value } = this.sets.items[this.setsApplied] as SetValue
      const lv = this.sets.lvs.at(this.setsApplied)
      if (this.slots.isUndone(lv)) continue
      const made = this.slots.named(lv, element)
      const had = this.values.get(made)
      if (made >= 0 && (had === undefined || this.graph.compareWriters(had.lv, lv) < 0))
        this.values.set(made, { lv, value })
    }
  }

  /** Finds for each moved element the slots that are not deleted, and which of them is the last mover's. */
  private findHidden(): void {
    for (const list of this.moved.values()) list.length = 0
    for (const slot of this.slots.slots()) this.moved.get(this.slots.elementOf(slot))?.push(slot)
    this.hidden = []
    for (const list of this.moved.values()) {
      list.sort((a, b) => this.graph.compareWriters(b, a))
      for (let i = 1; i < list.length; i++) this.hidden.push(list[i] as number)
    }
  }

  // --- the past ---

  /** The values at a version, which must be integrated. */
  at(version: readonly number[]): Value[] {
    const slots = this.slots.slotsAt(version)
    const last = new Map<number, number>()
    for (const slot of slots) {
      const element = this.slots.elementOf(slot)
      const other = last.get(element)
      if (other === undefined || this.graph.compareWriters(other, slot) < 0) last.set(element, slot)
    }
    const values = new Map<number, { lv: number; value: Value }>()
    for (const [index, { element, value }] of this.sets.items.entries()) {
      const lv = this.sets.lvs.at(index)
      if (!this.graph.includes(version, lv) || this.slots.isUndone(lv, version)) continue
      const made = this.slots.named(lv, element)
      const had = values.get(made)
      if (had === undefined || this.graph.compareWriters(had.lv, lv) < 0) values.set(made, { lv, value })
    }
    return slots.flatMap((slot) => {
      const element = this.slots.elementOf(slot)
      if (last.get(element) !== slot) return []
      return [values.has(element) ? (values.get(element)?.value as Value) : this.slots.firstValue(element)]
    })
  }

  // --- snapshots ---

  /** The names of all elements, in order. */
  names(): IdRun[] {
    const names: IdRun[] = []
    for (const element of this.elements()) appendIds(names, this.graph, element, 1)
    return names
  }

  /** Appends the list's snapshot, apart from the ids. */
  writeGround(writer: ByteWriter): void {
    const places = new Map(this.elements().map((element, at) => [element, at]))
    this.slots.writeSlots(writer, new Set(this.hidden), places, (element) => this.valueOfElement(element))
  }

  /** Loads a snapshot into an empty list. Throws `NotCanonical` or `MalformedFrame`. */
  readGround(reader: ByteReader, names: readonly IdRun[], lvs: SnapshotLvs): void {
    this.slots.readGround(reader, names, lvs)
  }

  // --- inside ---

  private valueOfElement(element: number): Value {
    const set = this.values.get(element)
    return set === undefined ? this.slots.firstValue(element) : set.value
  }

  private elementAt(position: number): number {
    return this.slots.elementOf(this.slots.slotAt(this.gap(position)))
  }

  private elements(): number[] {
    const hidden = new Set(this.hidden)
    return this.slots.slots().flatMap((slot) => (hidden.has(slot) ? [] : [this.slots.elementOf(slot)]))
  }

  private shown(): { element: number; value: Value }[] {
    return this.elements().map((element) => ({ element, value: this.valueOfElement(element) }))
  }

  /** The position among the slots for a position among the elements: that of the element there, or of the gap before it. */
  private gap(position: number): number {
    let at = position
    for (const hidden of this.hiddenPositions()) {
      if (hidden > at) break
      at++
    }
    return at
  }

  private hiddenPositions(): readonly number[] {
    return (this.hiddenAt ??= this.hidden.map((slot) => this.slots.slotPosition(slot)).sort((a, b) => a - b))
  }

  /** The slots of elements, ascending by position. */
  private slotsOf(position: number, count: number): number[] {
    const places: number[] = []
    for (let i = position; i < position + count; i++) {
      const at = this.gap(i)
      const slot = this.slots.slotAt(at)
      places.push(at)
      for (const other of this.moved.get(this.slots.elementOf(slot)) ?? []) {
        if (other !== slot) places.push(this.slots.slotPosition(other))
      }
    }
    return places.sort((a, b) => a - b)
  }

  /** Deletes slots at ascending positions, the last stretch first. */
  private clear(places: readonly number[], lv: number): void {
    const gone = new Set(places.map((at) => this.slots.slotAt(at)))
    let next = lv
    for (let end = places.length; end > 0;) {
      let start = end - 1
      while (start > 0 && (places[start - 1] as number) + 1 === places[start]) start--
      this.slots.delete(places[start] as number, end - start, next)
      next += end - start
      end = start
    }
    for (const slot of gone) {
      const element = this.slots.elementOf(slot)
      if (this.moved.has(element)) this.moved.set(element, [])
    }
    this.hidden = this.hidden.filter((slot) => !gone.has(slot))
    this.changed()
  }

  private changed(): void {
    this.hiddenAt = this.hidden.length === 0 ? [] : undefined
  }

  /** Appends what changed to `patches`, as one edit. */
  private appendPatch(
    before: readonly { element: number; value: Value }[],
    patches: SequencePatch<readonly Value[]>[],
  ): void {
    const after = this.shown()
    const same = (x: number, y: number): boolean =>
      before[x]?.element === after[y]?.element && before[x]?.value === after[y]?.value
    const most = Math.min(before.length, after.length)
    let start = 0
    while (start < most && same(start, start)) start++
    let end = 0
    while (end < most - start && same(before.length - 1 - end, after.length - 1 - end)) end++
    const removed = before.length - start - end
    const inserted = after.slice(start, after.length - end).map(({ value }) => value)
    if (removed > 0 || inserted.length > 0) patches.push({ position: start, removed, inserted })
  }
}

function readSet(reader: ByteReader): SetValue {
  const element = { rid: reader.uint(), seq: reader.uint() }
  return { element, value: readValue(reader) }
}
