/**
 * The storage behind the register, flag, set and map CRDTs: a sorted linked list that maps dots (event ids) to
 * payloads. There is nearly always one entry, and a list of one costs no more than that entry.
 */
import type { ByteReader, ByteWriter } from '../../base/index.ts'
import { notCanonical } from '../codec/errors.ts'
import type { Past } from './dot.ts'
import { compareDots, maxReplicaId, maxSeq } from './dot.ts'
import { maxWallMs, tickOf, timeHigh, timeLow, wallOf } from './hlc.ts'

/** A dot and its payload. Times are 0 where the type has no use for them. */
export class DotEntry<V> {
  /** Never used: keeps the shape of these objects alive, see {@link ByteReader.kept}. */
  static readonly kept: DotEntry<undefined> = new DotEntry(0, 0, 0, 0, undefined)
  readonly rid: number
  readonly seq: number
  readonly high: number
  readonly low: number
  value: V
  next: DotEntry<V> | undefined

  constructor(rid: number, seq: number, high: number, low: number, value: V) {
    this.rid = rid
    this.seq = seq
    this.high = high
    this.low = low
    this.value = value
    this.next = undefined
  }
}

/** A list of entries by dot; undefined is the empty one. */
export type DotEntries<V> = DotEntry<V> | undefined

/** How a payload is written. */
export interface Payload<V> {
  readonly time: boolean
  write(writer: ByteWriter, value: V): void
  read(reader: ByteReader): V
}

/** Removes the entries that lie in a past. */
export function removeCovered<V>(head: DotEntries<V>, past: Past): DotEntries<V> {
  let first = head
  while (first !== undefined && past.covers(first.rid, first.seq)) first = first.next
  let entry = first
  while (entry?.next !== undefined) {
    if (past.covers(entry.next.rid, entry.next.seq)) entry.next = entry.next.next
    else entry = entry.next
  }
  return first
}

/** Adds an entry; an entry with the same dot is replaced. */
export function insertEntry<V>(head: DotEntries<V>, entry: DotEntry<V>): DotEntry<V> {
  if (head === undefined || compareDots(entry, head) < 0) {
    entry.next = head
    return entry
  }
  let before = head
  while (before.next !== undefined && compareDots(before.next, entry) <= 0) before = before.next
  if (compareDots(before, entry) === 0) before.value = entry.value
  else {
    entry.next = before.next
    before.next = entry
  }
  return head
}

/** The join of two dot stores under their contexts: the entries that both hold, and those of each that the other has not seen. */
export function joinEntries<V>(
  mine: DotEntries<V>,
  theirs: DotEntries<V>,
  seenHere: Past,
  seenThere: Past,
): DotEntries<V> {
  let head: DotEntries<V>
  let tail: DotEntries<V>
  const keep = (entry: DotEntry<V>): void => {
    if (tail === undefined) head = entry
    else tail.next = entry
    tail = entry
  }
  let a = mine
  let b = theirs
  while (a !== undefined || b !== undefined) {
    const order = a === undefined ? 1 : b === undefined ? -1 : compareDots(a, b)
    if (order <= 0) {
      const entry = a as DotEntry<V>
      a = entry.next
      if (order === 0) b = (b as DotEntry<V>).next
      if (order === 0 || !seenThere.covers(entry.rid, entry.seq)) keep(entry)
    } else {
      const entry = b as DotEntry<V>
      b = entry.next
      if (!seenHere.covers(entry.rid, entry.seq)) {
        keep(new DotEntry(entry.rid, entry.seq, entry.high, entry.low, entry.value))
      }
    }
  }
  if (tail !== undefined) tail.next = undefined
  return head
}

/** The entry that wins where only one can: the latest by time, then by dot. */
export function latestEntry<V>(head: DotEntries<V>): DotEntries<V> {
  let latest = head
  for (let entry = head?.next; entry !== undefined; entry = entry.next) {
    const best = latest as DotEntry<V>
    // The list is by dot, so of equal times the later entry has the larger dot.
    if (entry.high > best.high || (entry.high === best.high && entry.low >= best.low)) latest = entry
  }
  return latest
}

/** Appends the canonical bytes of a list. */
export function writeEntries<V>(writer: ByteWriter, head: DotEntries<V>, payload: Payload<V>): void {
  let count = 0
  for (let entry = head; entry !== undefined; entry = entry.next) count++
  writer.uint(count)
  for (let entry = head; entry !== undefined; entry = entry.next) {
    writer.uint(entry.rid)
    writer.uint(entry.seq)
    if (payload.time) writeTime(writer, entry.high, entry.low)
    payload.write(writer, entry.value)
  }
}

/** Reads what {@link writeEntries} wrote. Throws `NotCanonical`. */
export function readEntries<V>(reader: ByteReader, payload: Payload<V>): DotEntries<V> {
  let head: DotEntries<V>
  let tail: DotEntries<V>
  for (let count = reader.uint(); count > 0; count--) {
    const rid = reader.uint()
    const seq = reader.uint()
    if (rid > maxReplicaId || seq >= maxSeq) throw notCanonical('a dot above the limit')
    let high = 0
    let low = 0
    if (payload.time) [high, low] = readTime(reader)
    const entry = new DotEntry(rid, seq, high, low, payload.read(reader))
    if (tail === undefined) head = entry
    else if (compareDots(tail, entry) < 0) tail.next = entry
    else throw notCanonical('dots out of order')
    tail = entry
  }
  return head
}

/** Appends a time: wall milliseconds, then tick. */
export function writeTime(writer: ByteWriter, high: number, low: number): void {
  writer.uint(wallOf(high, low))
  writer.uint(tickOf(low))
}

/** Reads what {@link writeTime} wrote. */
export function readTime(reader: ByteReader): [high: number, low: number] {
  const wall = reader.uint()
  const tick = reader.uint()
  if (wall > maxWallMs || tick > 0xffff) throw notCanonical('a time above the limit')
  return [timeHigh(wall), timeLow(wall, tick)]
}
