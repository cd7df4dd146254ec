/**
 * Rebases operations on registers, maps, sets, flags, counters and trees. Each is merged into a copy of the target's cell with
 * its original past and timestamp. It is repeated as it is if that gives the same value; otherwise the target gets the value of the copy.
 */
import type { Value } from '../../base/index.ts'
import { fenceKind } from '../codec/rows.ts'
import type { Row } from '../codec/rows.ts'
import { sameValue } from '../codec/values.ts'
import { assignCell, assignKey } from '../doc/cell-undo.ts'
import type { Doc, Version } from '../doc/doc.ts'
import type { Place } from '../doc/state.ts'
import { hasSeen } from '../graph/ancestry.ts'
import type { Cell } from '../kernel/cell.ts'
import { copyOf, everything } from '../kernel/cell.ts'
import type { Past } from '../kernel/dot.ts'
import { timeHigh, timeLow, wallOf } from '../kernel/hlc.ts'
import { KeyedCell } from '../kernel/keyed-cell.ts'
import type { Op } from '../kernel/op.ts'
import { addAmounts } from '../types/amounts.ts'
import { BoundedCounter } from '../types/bounded-counter.ts'
import { Counter, counterOps } from '../types/counter.ts'
import { DisableWinsFlag, flagOps } from '../types/flags.ts'
import { MultiValue, multiValueOps } from '../types/multi-value.ts'
import { RemoveWinsSet, setOps } from '../types/sets.ts'
import { Tree } from '../types/tree.ts'
import { CounterResets } from './counter-reset.ts'
import type { OperationTransfer } from './operation-transfer.ts'
import { isReserved } from './reserved.ts'
import { pad } from './substitutes.ts'
import type { Operation, Transfer, WrittenRange } from './transfer.ts'
import { TreeRebase, canPlaceInTree } from './tree.ts'
import { ordinaryId } from './writer-ids.ts'

const removals: ReadonlySet<string | undefined> = new Set(['delete', 'remove', 'reset', 'disable'])

export class CellRebase {
  private readonly transfer: Transfer
  private readonly kept: OperationTransfer
  private readonly source: Doc
  private readonly target: Doc
  private readonly nowMs: number
  private readonly startVersion: Version
  /** By cell of the target. */
  private readonly merged = new Map<Cell, { readonly place: Place; readonly cell: Cell }>()
  private readonly trees = new Map<Tree, TreeRebase>()
  /** By address in the source and by key, the awaited operations that add something. */
  private readonly awaited = new Map<number, Map<string | undefined, number[]>>()
  private resets: CounterResets | undefined

  constructor(transfer: Transfer, kept: OperationTransfer, source: Doc, target: Doc, nowMs: number) {
    this.transfer = transfer
    this.kept = kept
    this.source = source
    this.target = target
    this.nowMs = Math.floor(nowMs)
    this.startVersion = target.version()
  }

  operationsIn(start: number, end: number): Operation[] {
    return this.rowsIn(start, end).map((row) => ({
      lv: row.position,
      length: 1,
      canPlace: () => row.kind === fenceKind || this.canPlace(row),
      announce: () => this.kept.announce(row.position),
      repeat: () => {
        this.repeat(row)
        // A full document takes a removal, but not its record.
        if (row.kind !== fenceKind && !this.isRemoval(row)) this.kept.repeated(row.position)
      },
    }))
  }

  /** Notes operations that another device may still bring. */
  await(start: number, end: number): void {
    for (const row of this.rowsIn(start, end)) {
      if (row.kind === fenceKind || this.isRemoval(row)) continue
      const keys = this.awaited.get(row.place) ?? new Map<string | undefined, number[]>()
      const lvs = keys.get(this.keyOf(row)) ?? []
      lvs.push(row.position)
      this.awaited.set(row.place, keys.set(this.keyOf(row), lvs))
    }
  }

  private rowsIn(start: number, end: number): Row[] {
    const { from } = this.transfer
    return from.journal.read(start, end).filter((row) => !isReserved(from.address(row.place).place))
  }

  private cellOf(row: Row): Cell {
    const { from } = this.transfer
    return from.cellOf(from.address(row.place).place)
  }

  private keyOf(row: Row): string | undefined {
    const cell = this.cellOf(row)
    return cell instanceof KeyedCell ? cell.keyOf(this.transfer.from.opOf(row)) : undefined
  }

  private isRemoval(row: Row): boolean {
    return removals.has(this.cellOf(row).type.ops[row.kind]?.name)
  }

  private canPlace(row: Row): boolean {
    const { transfer } = this
    if (this.cellOf(row) instanceof Tree) return canPlaceInTree(transfer, row)
    const keys = this.awaited.get(row.place)
    if (keys === undefined || !this.isRemoval(row)) return true
    const key = this.keyOf(row)
    const lvs = key === undefined ? [...keys.values()].flat() : (keys.get(key) ?? [])
    return !lvs.some((lv) => hasSeen(transfer.from.graph, row.position, lv))
  }

  private repeat(row: Row): void {
    const { transfer, nowMs } = this
    const { from, into } = transfer
    const { place: own, epoch } = from.address(row.place)
    const place = into.state.forest.at(own.path())
    const lv = row.position
    if (row.kind === fenceKind)
      return transfer.write(lv, 1, Number(place.epoch < epoch), () => into.fence(place, epoch))
    if (place.epoch > epoch) return
    const isAhead = wallOf(row.high, row.low) > nowMs && this.cellOf(row).type.ops[row.kind]?.time === true
    const op = from.opOf(isAhead ? { ...row, high: timeHigh(nowMs), low: timeLow(nowMs, 0) } : row)
    const past: Past = { covers: (rid, seq) => transfer.hasSeen(lv, { rid, seq }) }
    const content = into.state.cellOf(place)
    if (content instanceof Tree) {
      const tree = this.trees.get(content) ?? new TreeRebase(transfer, this.kept, place)
      this.trees.set(content, tree)
      return tree.repeat(lv, op, past)
    }
    // The rights that were spent stay with the original writer, which has counted them as spent.
    if (content instanceof BoundedCounter) return this.repeatAsItIs(lv, place, op)
    if (this.isOverruled(lv, place, op)) return
    const wanted = this.merged.get(content)?.cell ?? copyOf(content)
    this.merged.set(content, { place, cell: wanted })
    if (content instanceof Counter && op.kind === counterOps.reset) return this.reset(row, place, op, wanted as Counter)
    wanted.apply(op, past)
    if (content instanceof KeyedCell) this.repeatKeyed(lv, place, op, wanted as KeyedCell<unknown>)
    else if (content instanceof Counter || content instanceof MultiValue || isSame(alone(content, op), wanted))
      this.repeatAsItIs(lv, place, op)
    else transfer.write(lv, 1, Number(!isSame(content, wanted)), () => assignCell(into, place, content, wanted))
  }

  /** Whether an addition loses to a concurrent removal, or stands for a reset whose amount a concurrent one has removed. */
  private isOverruled(lv: number, place: Place, op: Op): boolean {
    const { content } = place
    const hasRival = (key = ''): boolean => this.kept.concurrentWith(lv, place, key).length > 0
    if (content instanceof RemoveWinsSet) return op.kind === setOps.add && hasRival(content.keyOf(op))
    if (content instanceof DisableWinsFlag) return op.kind === flagOps.enable && hasRival()
    return (
      content instanceof Counter && op.kind === counterOps.add && this.kept.originalAt(lv) !== undefined && hasRival()
    )
  }

  private repeatAsItIs(lv: number, place: Place, op: Op): void {
    this.transfer.write(lv, 1, 1, () => this.transfer.into.perform(place, op.kind, op.key, op.value, op))
  }

  private repeatKeyed(lv: number, place: Place, op: Op, wanted: KeyedCell<unknown>): void {
    const content = place.content as KeyedCell<unknown>
    const named = content.keyOf(op)
    const keys = named === undefined ? [...new Set([...content.allKeys(), ...wanted.allKeys()])] : [named]
    const differing = (cell: KeyedCell<unknown>): string[] =>
      keys.filter((key) => !sameValue(cell.shown(key), wanted.shown(key)))
    if (differing(alone(content, op)).length === 0) return this.repeatAsItIs(lv, place, op)
    const changed = differing(content)
    this.transfer.write(lv, 1, changed.length, () => {
      for (const key of changed) assignKey(this.transfer.into, place, content, key, wanted.shown(key))
    })
  }

  /** A reset that must leave something is repeated as an addition. */
  private reset(row: Row, place: Place, op: Op, wanted: Counter): void {
    const { transfer, kept } = this
    const lv = row.position
    const heads = transfer.into.state.graph.ground?.heads ?? []
    const hasSnapshot = heads.every((head) => transfer.hasSeen(lv, head))
    // The sum of the snapshot has the id of one of its heads.
    const isSum = (rid: number, seq: number): boolean => heads.some((head) => head.rid === rid && head.seq === seq)
    wanted.apply(op, { covers: (rid, seq) => (isSum(rid, seq) ? hasSnapshot : transfer.hasSeen(lv, { rid, seq })) })
    if (wanted.isEmpty()) return this.repeatAsItIs(lv, place, op)
    const now = (place.content as Counter).sum()
    const rest =
      hasSnapshot && kept.concurrentWith(lv, place, '').length === 0
        ? wanted.sum()
        : (this.resets ??= new CounterResets(transfer, kept, this.source)).restAfter(row, place)
    if (!hasSnapshot && rest === 0n) return this.repeatAsItIs(lv, place, op)
    if (rest !== now) this.repeatAsItIs(lv, place, { ...op, kind: counterOps.add, value: addAmounts(rest - now, 0) })
    kept.repeated(lv)
  }

  /** A rebased write replaces all values of a multi-value register. This writes the concurrent ones again, concurrently with the rebase. */
  restoreConflicts(): WrittenRange[] {
    const rounds: (readonly [Place, Value])[][] = []
    for (const [content, { place, cell }] of this.merged) {
      if (!(content instanceof MultiValue) || place.content !== content) continue
      const lost = (cell as MultiValue).values().filter((one) => !content.values().some((is) => sameValue(is, one)))
      for (const [i, value] of lost.entries()) (rounds[i] ??= []).push([place, value])
    }
    return rounds.map((writes) => {
      const { core } = this.target.at(this.startVersion).fork(ordinaryId(this.transfer.random()))
      for (const [place, value] of writes)
        core.perform(core.state.forest.at(place.path()), multiValueOps.set, '', value)
      pad(core, 1)
      const update = core.commit() as Uint8Array
      this.target.load([update])
      return { replica: core.replica, from: 0, upTo: writes.length + 1, update }
    })
  }
}

/** A cell of the same type with only this operation. */
function alone<C extends Cell>(like: C, op: Op): C {
  const cell = like.type.create() as C
  cell.apply(op, everything)
  return cell
}

function isSame(a: Cell, b: Cell): boolean {
  return sameValue(a.value(), b.value()) && a.isEmpty() === b.isEmpty()
}
