/**
 * Remembers the new block and offset of each record in a flush until the flush is durable. One typed array is reused
 * for all flushes.
 */
import type { RecordId } from './records.ts'

const rowInts = 4

/** For each record: the block it will be in, its offset there, and the block it moves out of, or 0 for a new record. */
export class Moves {
  count = 0
  private rows: Uint32Array

  /** Begins with room for `firstRows` records, and doubles it when there are more. */
  constructor(firstRows = 256) {
    this.rows = new Uint32Array(firstRows * rowInts)
  }

  add(record: RecordId, block: number, offset: number, from: number): void {
    const at = this.count * rowInts
    if (at === this.rows.length) {
      const wider = new Uint32Array(2 * at)
      wider.set(this.rows)
      this.rows = wider
    }
    const { rows } = this
    rows[at] = record
    rows[at + 1] = block
    rows[at + 2] = offset
    rows[at + 3] = from
    this.count++
  }

  record(move: number): RecordId {
    return this.rows[move * rowInts] as number
  }

  block(move: number): number {
    return this.rows[move * rowInts + 1] as number
  }

  offset(move: number): number {
    return this.rows[move * rowInts + 2] as number
  }

  from(move: number): number {
    return this.rows[move * rowInts + 3] as number
  }

  /** Empties the table for the next flush. */
  clear(): void {
    this.count = 0
  }
}
