/**
 * The queue of retained key events that watches read, in log order. Events are appended at the end, and compaction
 * drops them from the start.
 */
import type { RecordId, Records } from './records.ts'

/** A queue of records in ascending (revision, position) order, with random access. */
export class EventLog {
  /** How many events were ever dropped from the start, which is also the number of the oldest event. */
  dropped = 0
  private readonly chunks: Int32Array[] = []
  private readonly records: Records
  /** The index of the oldest event in the first chunk. */
  private head = 0
  private count = 0
  /** Log2 of the chunk size. A power of two lets a shift and a mask locate an event. */
  private readonly chunkBits: number

  /** A chunk holds as many events as the greatest power of two up to `chunkEvents`. */
  constructor(records: Records, chunkEvents = 1024) {
    this.records = records
    this.chunkBits = 31 - Math.clz32(chunkEvents)
  }

  get length(): number {
    return this.count
  }

  push(record: RecordId): void {
    const to = this.head + this.count
    const chunk = this.chunks[to >> this.chunkBits] ?? this.grow()
    chunk[to & (chunk.length - 1)] = record
    this.count++
  }

  /** Returns the event at an index, counted from the oldest. The index must be in range. */
  at(index: number): RecordId {
    const from = this.head + index
    const chunk = this.chunks[from >> this.chunkBits] as Int32Array
    return chunk[from & (chunk.length - 1)] as number
  }

  /** Drops the oldest events, which must be there. */
  drop(count: number): void {
    this.head += count
    this.count -= count
    this.dropped += count
    const chunks = this.head >> this.chunkBits
    if (chunks === 0) return
    this.chunks.splice(0, chunks)
    this.head &= (1 << this.chunkBits) - 1
  }

  /** Returns the index of the first event at or after this revision, or `length` if there is none. */
  placeOf(revision: number): number {
    let low = 0
    let high = this.count
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.records.mod(this.at(middle)) < revision) low = middle + 1
      else high = middle
    }
    return low
  }

  hasRevision(revision: number): boolean {
    return this.placeOf(revision) < this.placeOf(revision + 1)
  }

  /** Removes all events, and returns them. */
  takeAll(): RecordId[] {
    const all = Array.from({ length: this.count }, (_, index) => this.at(index))
    this.drop(all.length)
    return all
  }

  private grow(): Int32Array {
    const chunk = new Int32Array(1 << this.chunkBits)
    this.chunks.push(chunk)
    return chunk
  }
}
