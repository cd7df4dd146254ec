/**
 * The interface of a cell: any CRDT type other than texts and lists, such as a register, counter, set, map or tree.
 *
 * A cell is a dot store: a set of dots (event ids) with payloads. It has no causal context; its owner keeps one for all
 * cells. `apply` is the operation-based interface: an operation removes the dots that it targets and has seen, and adds
 * at most one dot, its own. `join` is the state-based interface. Applying an operation equals joining its delta. The
 * tests of every type check both as laws.
 */
import { ByteReader, ByteWriter } from '../../base/index.ts'
import type { Content, ContentType } from './container.ts'
import type { Context } from './context.ts'
import type { Dot, Past } from './dot.ts'
import type { Op, OpShape } from './op.ts'

/** A type of cell. */
export interface CellType extends ContentType<Cell> {
  /** Its operations; the place in this list is the kind of an {@link Op}. Only append. */
  readonly ops: readonly OpShape[]
  /** The operations that remove everything that the cell holds now; undefined for a type that can't be emptied. */
  emptying(cell: Cell): readonly ResetOp[] | undefined
  /** Throws `NotCanonical` when the key or the value of an operation does not have the shape that its kind requires. */
  check(op: Op): void
}

/** An operation that takes part in emptying a value. */
export interface ResetOp {
  readonly kind: number
  readonly key: string
}

/** Emptying for a type whose operation `kind` is a reset: that operation, or none when there is nothing to reset. */
export function emptyingBy(kind: number): (cell: Cell) => readonly ResetOp[] {
  const all = [{ kind, key: '' }]
  return (cell) => (cell.isEmpty() ? [] : all)
}

/** A CRDT value other than a text or list, stored as dots with payloads. */
export interface Cell extends Content {
  readonly type: CellType
  /** Carries out an operation; `past` holds the events that the operation had seen. */
  apply(op: Op, past: Past): void
  /**
   * Merges in another value of the same type; `mine` and `theirs` are their causal contexts. `other` is left unchanged.
   */
  join(other: Cell, mine: Past, theirs: Past): void
  /**
   * Drops the data that no future operation can need. Every future operation has all of `stable` in its past. Changes no value, neither now
   * nor later.
   */
  forget(stable: Past): void
  /** For counters: collapses all contributions into one dot, which every future operation must have seen. */
  addUp?(into: Dot): void
}

/** A copy of a cell. */
export function copyOf(content: Cell): Cell {
  const writer = new ByteWriter()
  content.write(writer)
  const cell = content.type.create()
  cell.read(new ByteReader(writer.view()))
  return cell
}

/** A past that covers every dot and records each dot that it was asked about, to build the context of a delta. */
export class CollectingPast implements Past {
  private readonly into: Context

  constructor(into: Context) {
    this.into = into
  }

  covers(rid: number, seq: number): boolean {
    this.into.add(rid, seq)
    return true
  }
}

/** The past of an operation made on this replica: all events that are here. */
export const everything: Past = { covers: () => true }

/** The past of the first operation of all. */
export const nothing: Past = { covers: () => false }
