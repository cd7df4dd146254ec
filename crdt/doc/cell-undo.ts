/**
 * Undo and redo for a document's registers, maps, sets, flags and counters. Before a local transaction (bundle) changes
 * such a value (cell), or one key of it, its state is recorded.
 *
 * Undo applies the later operations of other replicas to that state, and edits the
 * cell to match the result. Redo applies the bundle's own operations as well. So remote changes take effect as if the
 * bundle had never been made, or had always been there.
 */
import { ByteReader, ByteWriter } from '../../base/index.ts'
import type { Value } from '../../base/index.ts'
import { fenceKind } from '../codec/rows.ts'
import { elementOf, sameValue } from '../codec/values.ts'
import type { Cell } from '../kernel/cell.ts'
import type { Forest } from '../kernel/container.ts'
import { KeyedCell } from '../kernel/keyed-cell.ts'
import { noValue } from '../kernel/op.ts'
import type { Op } from '../kernel/op.ts'
import { addAmounts } from '../types/amounts.ts'
import { Counter, counterOps } from '../types/counter.ts'
import { DisableWinsFlag, EnableWinsFlag, flagOps } from '../types/flags.ts'
import { RegisterMap, mapOps } from '../types/map.ts'
import { MultiValue, multiValueOps } from '../types/multi-value.ts'
import { Register, registerOps } from '../types/register.ts'
import { setOps } from '../types/sets.ts'
import type { DocCore } from './core.ts'
import type { DocContent } from './sequence.ts'
import type { Place } from './state.ts'

/** The encoding of an empty cell, shared because most keys are new. */
const emptyCell = Uint8Array.of(0)
const scratch = new ByteWriter(256)

/** A change of a cell, or of one key of it, by one bundle; see the header. */
export class CellChange {
  private readonly core: DocCore
  private place: Place
  private content: Cell
  private readonly key: string | undefined
  /** The state at the LV `from` without the bundle, and with it. The two differ only after {@link settle}. */
  private without: Uint8Array
  private with: Uint8Array
  private from: number
  /** The LV after the bundle. */
  private end = Number.MAX_SAFE_INTEGER
  private isDone = true

  /** Records the state before the operation with this LV. */
  constructor(core: DocCore, place: Place, content: Cell, op: Op, lv: number) {
    this.core = core
    this.place = place
    this.content = content
    this.key = content instanceof KeyedCell ? content.keyOf(op) : undefined
    this.from = lv
    scratch.clear()
    if (content instanceof KeyedCell && this.key !== undefined) content.writeKey(scratch, this.key)
    else content.write(scratch)
    this.with = scratch.length === 1 && scratch.bytes[0] === 0 ? emptyCell : scratch.take()
    this.without = this.with
  }

  /** Must be called when the bundle has ended. */
  close(): void {
    this.end = Math.min(this.end, this.core.state.graph.length)
  }

  /** Applies all operations so far to the recorded states, because compaction is about to discard them. */
  settle(): void {
    const [without, withIt] = [false, true].map((done) => {
      const writer = new ByteWriter(32)
      this.recompute(done).write(writer)
      return writer.take()
    }) as [Uint8Array, Uint8Array]
    this.without = without
    this.with = withIt
    this.from = this.core.state.graph.length
  }

  /** Switches to the document's new state, after {@link settle}. */
  moveTo(forest: Forest<DocContent>): void {
    const place = forest.at(this.place.path())
    // If the root has been fenced since, keep the stale content, so that `toggle` does nothing.
    if (this.place.content === this.content) this.content = place.content as Cell
    this.place = place
    this.from = this.core.state.graph.length
    this.end = this.core.state.graph.length
  }

  /** Undoes or redoes the change. */
  toggle(): void {
    const { core, place, content } = this
    this.isDone = !this.isDone
    // The root has been fenced since.
    if (place.content !== content) return
    const wanted = this.recompute(this.isDone)
    if (content instanceof KeyedCell) {
      const wantedCell = wanted as KeyedCell<unknown>
      const keys = this.key === undefined ? new Set([...content.allKeys(), ...wantedCell.allKeys()]) : [this.key]
      for (const key of keys) assignKey(core, place, content, key, wantedCell.shown(key))
    } else assignCell(core, place, content, wanted)
  }

  /** The cell, or its key, as it would be now: with the bundle if `done`, otherwise without it. */
  private recompute(done: boolean): Cell {
    const { core, place, content, key, end } = this
    const cell = content.type.create()
    cell.read(new ByteReader(done ? this.with : this.without))
    replay(core, place, cell, this.from, (own, lv, op) => {
      const about = content instanceof KeyedCell ? content.keyOf(op) : undefined
      return (!own || (done && lv < end)) && (key === undefined || about === undefined || about === key)
    })
    return cell
  }
}

/** Applies the wanted operations of a place, from an LV on, to another cell. `own` operations are of this replica. */
export function replay(
  { state, replica }: DocCore,
  place: Place,
  cell: Cell,
  from: number,
  isWanted: (own: boolean, lv: number, op: Op) => boolean,
): void {
  const { graph } = state
  for (const row of state.journal.read(from, graph.length)) {
    const address = state.address(row.place)
    if (address.place !== place || address.epoch !== place.epoch || row.kind === fenceKind) continue
    const op = state.opOf(row)
    const { position: lv } = row
    if (!isWanted(op.rid === replica, lv, op)) continue
    cell.apply(op, {
      covers: (rid, seq) => graph.isForgotten(rid, seq) || graph.includes([lv], graph.lvOf(rid, seq)),
    })
  }
}

/** Performs the local operation that gives a key this value. */
export function assignKey(
  core: DocCore,
  place: Place,
  cell: KeyedCell<unknown>,
  key: string,
  value: Value | undefined,
): void {
  if (sameValue(cell.shown(key), value)) return
  const isMap = cell instanceof RegisterMap
  if (isMap && value === undefined) core.perform(place, mapOps.delete, key, noValue)
  else if (isMap) core.perform(place, mapOps.set, key, value as Value)
  else core.perform(place, value === undefined ? setOps.remove : setOps.add, '', elementOf(key))
}

/** Performs the local operation that gives a cell the value of `wanted`. */
export function assignCell(core: DocCore, place: Place, cell: Cell, wanted: Cell): void {
  if (cell instanceof Counter) {
    const change = (wanted as Counter).sum() - cell.sum()
    if (change !== 0n) core.perform(place, counterOps.add, '', addAmounts(change, 0))
  } else if (sameValue(cell.value(), wanted.value()) && cell.isEmpty() === wanted.isEmpty()) return
  else if (cell instanceof EnableWinsFlag || cell instanceof DisableWinsFlag)
    core.perform(place, wanted.value() === true ? flagOps.enable : flagOps.disable, '', noValue)
  else if (cell instanceof Register) {
    const value = (wanted as Register).get()
    if (value === undefined) core.perform(place, registerOps.reset, '', noValue)
    else core.perform(place, registerOps.set, '', value)
  } else if (cell instanceof MultiValue) {
    const last = (wanted as MultiValue).values().at(-1)
    if (last === undefined) core.perform(place, multiValueOps.reset, '', noValue)
    else core.perform(place, multiValueOps.set, '', last)
  }
}
