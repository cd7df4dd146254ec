/**
 * The order that the units of a text or list would have if no history had been dropped and nothing had been rebased. It begins
 * with what the snapshot has kept (`kept-order.ts`), and adds the later insertions: rebased ones by their recorded origins
 * (`origin-records.ts`), and the others by the neighbours that their authors had in this order.
 */
import type { TextContent } from '../doc/sequence-types.ts'
import type { CausalGraph } from '../graph/graph.ts'
import { appendIds } from '../graph/snapshot.ts'
import type { IdRun } from '../graph/snapshot.ts'
import type { Dot } from '../kernel/dot.ts'
import type { ListSequence } from '../list/list.ts'
import { SlotSequence } from '../list/slots.ts'
import { opKind } from '../text/op-log.ts'
import type { OrderRow } from './order-codec.ts'
import type { OriginRecords } from './origin-records.ts'
import { shifted } from './run-index.ts'
import { RunList, isSame, originsWithin } from './run-list.ts'
import type { Origins, Run } from './run-list.ts'
import { SequenceHistory } from './sequence-history.ts'
import { snapshotSlots } from './snapshot-slots.ts'
import type { Substitutes } from './substitutes.ts'

/** What the sequences of one document share. */
export interface OrderContext {
  readonly graph: CausalGraph
  readonly substitutes: Substitutes
  readonly records: OriginRecords
  readonly depthOffset: number
}

export class MergeOrder {
  readonly list: RunList = new RunList()
  readonly sequence: TextContent | ListSequence
  private readonly context: OrderContext
  private history: SequenceHistory
  /** The insertions before this local version are in the list. */
  private followed = 0
  private slotIds: ReadonlyMap<number, Dot> | undefined

  constructor(context: OrderContext, sequence: TextContent | ListSequence, kept: readonly OrderRow[]) {
    this.context = context
    this.sequence = sequence
    this.history = new SequenceHistory(context.graph, sequence)
    this.load(kept)
    if (sequence instanceof SlotSequence) this.loadSlots(sequence, kept)
  }

  /** The id of the event that has inserted a unit into the document. */
  nameOf(lv: number): Dot {
    return this.slotIds?.get(lv) ?? this.context.graph.dotOf(lv)
  }

  /** The id by which the list knows a unit of the document. */
  idOf(lv: number): Dot {
    return this.context.substitutes.originOf(this.nameOf(lv))
  }

  private load(rows: readonly OrderRow[]): void {
    const { list } = this
    const ids = rows.map((row) => this.context.substitutes.originOf(row))
    let last = list.start
    for (const [at, { length, stamp, origins: kept }] of rows.entries()) {
      const { rid, seq } = ids[at] as Dot
      const before = kept && rows[kept.left]
      const left = kept && before && shifted(ids[kept.left] as Dot, before.length - 1)
      const origins = kept && { ...kept, left, right: ids[kept.right] }
      if (list.index.roomAt({ rid, seq }) >= length)
        last = list.insertAfter(last, { rid, seq, length, origins, stamp, lv: -1, addedBy: -1 })
    }
  }

  private loadSlots(slots: SlotSequence, rows: readonly OrderRow[]): void {
    const { list } = this
    const { graph, substitutes } = this.context
    this.slotIds = snapshotSlots(slots, rows, (id) => list.index.get(substitutes.originOf(id)) !== undefined)
    const lvs = [...this.slotIds.keys()]
    let last = list.start
    for (let at = 0; at < lvs.length; at += last.length) {
      const lv = lvs[at] as number
      const id = this.idOf(lv)
      const known = list.beginningWith(id)
      const room = known?.length ?? list.index.roomAt(id)
      let length = 1
      while (length < room && lvs[at + length] === lv + length && isSame(this.idOf(lv + length), shifted(id, length)))
        length++
      last = known ?? list.insertAfter(last, { ...id, length, origins: undefined, lv, addedBy: -1, stamp: 0 })
      list.cut(last, length)
      last.lv = lv
    }
    this.followed = graph.base
  }

  /** Adds the units that the document has got since the last call. */
  follow(): void {
    const { graph } = this.context
    if (this.followed === graph.length) return
    this.history = new SequenceHistory(graph, this.sequence)
    for (const { kind, lv, length } of this.history.runsIn(this.followed, graph.length)) {
      const ids: IdRun[] = []
      if (kind === opKind.insert) appendIds(ids, graph, lv, length)
      let at = lv
      for (const run of ids) {
        for (const end = at + run.length; at < end;)
          at += this.add(at, Math.min(end, graph.endOfRun(graph.runAt(at))) - at)
      }
    }
    this.followed = graph.length
  }

  /** Adds as many of the units from `lv` on as make one run, and returns their number. */
  private add(lv: number, lengthMax: number): number {
    const { list } = this
    const { graph, records } = this.context
    const id = this.idOf(lv)
    const entry = lv < graph.base ? undefined : records.index.get(id)
    const recorded = entry && originsWithin(entry, entry.origins, id.seq - entry.seq)
    const found = recorded && this.predecessorOf(recorded, lv)
    const known = list.beginningWith(id)
    if (known !== undefined) {
      list.cut(known, lengthMax)
      known.lv = lv
      return known.length
    }
    const alike = entry === undefined ? records.index.roomAt(id) || Infinity : entry.seq + entry.length - id.seq
    const length = Math.min(lengthMax, alike, list.index.roomAt(id))
    const [previous, origins] = found === undefined ? this.placeOfEvent(lv) : [found, recorded]
    list.insertAfter(previous, { ...id, length, origins, lv, addedBy: lv < graph.base ? -1 : lv, stamp: 0 })
    return length
  }

  /** The right origin may be a deleted unit that the document has dropped. */
  private placeOfEvent(lv: number): readonly [Run, Origins | undefined] {
    const { list, sequence } = this
    const { graph, depthOffset } = this.context
    const [before, behind] = this.history.originsOf(lv)
    const left = before < 0 ? undefined : this.idOf(before)
    const first = list.endingWith(left)
    if (first === undefined || lv < graph.base) return [first ?? list.start, undefined]
    let right = first.next
    while (right !== undefined && (behind < 0 || right.lv !== behind) && !this.wasKnown(right, lv)) right = right.next
    const depth =
      sequence instanceof SlotSequence && sequence.elementOf(lv) !== lv ? graph.depthOf(lv) + depthOffset : 0
    const origins = { left, right: right && shifted(right, 0), writer: this.idOf(lv).rid, depth }
    return [list.predecessorOf(origins) ?? first, origins]
  }

  /** Cuts a run so that all or none of its units are visible, and returns whether they are. */
  cutAtDeletion(run: Run): boolean {
    if (run.lv < 0) return false
    const { tree } = this.sequence.wholeTree()
    tree.seekId(this.sequence.log.ordinalOf(run.lv))
    this.list.cut(run, tree.rest)
    return !tree.deleted
  }

  /** Whether the author of an event had the first unit of a run. */
  wasKnown({ addedBy, lv: unit }: Run, lv: number): boolean {
    if (addedBy < 0 || this.history.wasInserted(addedBy, lv)) return true
    return unit >= 0 && unit !== addedBy && this.history.wasInserted(unit, lv)
  }

  /** The run behind which the insertion at `lv` belongs. Origins that the document has lost in a restore are added as if deleted. */
  private predecessorOf(origins: Origins, lv: number): Run | undefined {
    const { list } = this
    const lackedBy = ({ left, right }: Origins): Dot[] =>
      [left, right].filter((unit): unit is Dot => unit !== undefined && list.index.get(unit) === undefined)
    const tried = new Set<IdRun>()
    for (const open = lackedBy(origins); open.length > 0;) {
      const unit = open.pop() as Dot
      const entry = this.context.records.index.get(unit)
      if (list.index.get(unit) !== undefined) continue
      if (entry === undefined) return undefined
      const lacked = lackedBy(entry.origins)
      if (lacked.length > 0 && tried.has(entry)) return undefined
      tried.add(entry)
      if (lacked.length > 0) open.push(unit, ...lacked)
      else if (!this.addLost(entry, entry.origins, unit, lv)) return undefined
    }
    return list.predecessorOf(origins)
  }

  /** Adds the units from `first` to `last`, of which the list may have the first few. */
  private addLost(first: Dot, itsOrigins: Origins, last: Dot, addedBy: number): boolean {
    const { list } = this
    let id = shifted(first, 0)
    for (let run = list.index.get(id); run !== undefined; run = list.index.get(id)) id = shifted(run, run.length)
    const origins = originsWithin(first, itsOrigins, id.seq - first.seq)
    const previous = list.predecessorOf(origins)
    const length = Math.min(last.seq + 1 - id.seq, list.index.roomAt(id))
    if (previous !== undefined) list.insertAfter(previous, { ...id, length, origins, lv: -1, addedBy, stamp: 0 })
    return previous !== undefined
  }

  /** Where the document's next event must insert a unit; undefined if that depends on something that is forgotten. */
  positionFor(id: Dot, origins: Origins): number | undefined {
    const { graph } = this.context
    const found = this.list.beginningWith(id)?.previous ?? this.predecessorOf(origins, graph.length)
    for (let run = found; run !== undefined; run = run.previous) {
      const end = run.lv + run.length
      for (const start of run.lv < 0 ? [] : [end - 1, run.lv]) {
        const at = this.sequence.visibleRanges(start, end).at(-1)
        if (at !== undefined) return at
      }
    }
    return found && 0
  }
}
