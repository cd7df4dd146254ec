/**
 * The base class of the register and flag CRDTs, whose state is one list of the writes that no later write has
 * replaced.
 */
import type { ByteReader, ByteWriter, Value } from '../../base/index.ts'
import type { Cell, CellType } from './cell.ts'
import type { Past } from './dot.ts'
import type { DotEntries, Payload } from './entries.ts'
import { DotEntry, insertEntry, joinEntries, readEntries, removeCovered, writeEntries } from './entries.ts'
import type { Op } from './op.ts'

/** The common part of these cells. Each type defines what an operation adds and what the entries mean. */
export abstract class EntriesCell<V> implements Cell {
  abstract readonly type: CellType
  protected abstract readonly payload: Payload<V>
  protected entries: DotEntries<V> = undefined

  abstract value(): Value

  /** The payload an operation adds, or undefined when it only removes. */
  protected abstract added(op: Op): V | undefined

  isEmpty(): boolean {
    return this.entries === undefined
  }

  isVisible(): boolean {
    return !this.isEmpty()
  }

  apply(op: Op, past: Past): void {
    this.entries = removeCovered(this.entries, past)
    const value = this.added(op)
    if (value !== undefined) {
      this.entries = insertEntry(this.entries, new DotEntry(op.rid, op.seq, op.high, op.low, value))
    }
  }

  join(other: this, mine: Past, theirs: Past): void {
    this.entries = joinEntries(this.entries, other.entries, mine, theirs)
  }

  write(writer: ByteWriter): void {
    writeEntries(writer, this.entries, this.payload)
  }

  read(reader: ByteReader): void {
    this.entries = readEntries(reader, this.payload)
  }

  forget(_stable: Past): void {
    // Every entry that is left is part of the value.
  }
}
