/**
 * The in-memory table of records: the metadata of every retained version of every key, without the values. A record is
 * identified by a number, and its fields are in a row of a typed array, which the garbage collector does not scan. With
 * history there are many records that live for seconds, so as objects they would be the collector's worst case. A row
 * describes one event, one version of its key, and the location of its bytes.
 *
 *    f64  create, mod, version, until (the revision that has replaced it; 0 for none), lease
 *    i32  hash, 4 lanes
 *    u32  block (the durable one that holds it; 0 while it is only in memory), offset in it, or in its chunk of memory
 *    i32  chunk of memory (overlay.ts) that holds it; 0 if none does
 *    i32  length of the whole record; position among the changes of its revision, from 0
 *    i32  older: the record this one replaced; 0 when there was none or it is not kept
 *    i32  flags: kind, what still refers to it, and its slot in the list of its block
 *    i32  key (key-table.ts); 0 in a free row
 *
 * A record that is dropped is no longer part of the state or its history. It is freed when nothing refers to it: no
 * newer record of its key, and no flush in progress.
 *
 * A record that is still current after its event was compacted would pin its page for a long time. Such a record is
 * settled: from then on it may move, to fill the gaps of other pages (record-pages.ts).
 */
import { assert } from '../../base/index.ts'
import type { Hash128 } from '../../base/index.ts'
import { KeyTable } from './key-table.ts'
import type { KeyId } from './key-table.ts'
import type { RecordHeader } from './record.ts'
import { RecordPages, rowBits, rowFloats, rowInts, rowMask } from './record-pages.ts'

/** The kinds of records. An emitted record is only an event, never the state of a key. */
export const recordKinds = { put: 0, tombstone: 1, emit: 2 } as const

export type RecordKind = (typeof recordKinds)[keyof typeof recordKinds]

/** A record's number in the table; 0 is none. */
export type RecordId = number

const createAt = 0
const modAt = 1
const versionAt = 2
const untilAt = 3
const leaseAt = 4

const hashAt = 10
const blockAt = 14
const flagsAt = 15
const offsetAt = 16
const chunkAt = 17
const lengthAt = 18
const positionAt = 19
const olderAt = 20
const keyAt = 21

const kindBits = 3
const droppedBit = 4
const replacedBit = 8
const sealedBit = 16
const settledBit = 32
const slotShift = 6

/** The records of one key space. */
export class Records {
  /** Whether the last call of {@link defragment} found work. */
  isDefragmenting = false
  /** Called with the new number of each record that is settled. */
  renumbered: ((record: RecordId) => void) | undefined = undefined
  private readonly pages: RecordPages
  private readonly ints: readonly Int32Array[]
  private readonly floats: readonly Float64Array[]
  readonly keys: KeyTable

  /** `pageRows` and `sparePages` as in {@link RecordPages}. */
  constructor(keys = new KeyTable(), pageRows?: number, sparePages?: number) {
    this.keys = keys
    this.pages = new RecordPages(pageRows, sparePages)
    this.ints = this.pages.ints
    this.floats = this.pages.floats
  }

  /** Releases the memory of free pages. */
  rest(): void {
    this.pages.releaseSpareMemory()
  }

  /** A blank record of a key. `isShort` says that it belongs to the short history. */
  add(key: KeyId, isShort = false): RecordId {
    const record = this.pages.take(isShort)
    this.setInt(record, keyAt, key)
    this.keys.retain(key)
    return record
  }

  /** Marks a current record whose event was compacted as long-lived. It may get a new number, now or later. */
  settle(record: RecordId): void {
    this.refer(record, settledBit)
    if (this.pages.settleInPlace(record) || (this.int(record, flagsAt) & sealedBit) !== 0) return
    const key = this.key(record)
    const to = this.pages.takeSettled()
    this.keys.retain(key)
    for (let at = 0; at < rowInts; at++) this.setInt(to, at, this.int(record, at))
    this.keys.setRecord(key, to)
    this.renumbered?.(to)
    this.freeRow(record)
  }

  /** Frees a page of records and a segment of keys, if deletes have left much unused room. */
  defragment(): void {
    const hasMovedKeys = this.keys.defragment()
    const first = this.pages.drainSparsest()
    this.isDefragmenting = hasMovedKeys || first !== undefined
    if (first === undefined) return
    for (let record = first; record < first + this.pages.pageRows; record++) {
      if (this.key(record) > 0) this.settleAgain(record)
    }
  }

  /** Moves a record that was settled before, if it is still current and its page is not settled. */
  settleAgain(record: RecordId): void {
    if ((this.int(record, flagsAt) & settledBit) !== 0 && this.isCurrent(record)) this.settle(record)
  }

  /** Adds the record that replaces a key's newest one at this revision. Only `create`, `version` and `older` are set. */
  succeed(key: KeyId, revision: number, isShort = false): RecordId {
    const before = this.keys.record(key)
    const record = this.add(key, isShort)
    this.keys.setRecord(key, record)
    const beforeFloats = this.floats[before >> rowBits] as Float64Array
    const beforeFloat = (before & rowMask) * rowFloats
    beforeFloats[beforeFloat + untilAt] = revision
    const floats = this.floats[record >> rowBits] as Float64Array
    const float = (record & rowMask) * rowFloats
    floats[float + createAt] = beforeFloats[beforeFloat + createAt] as number
    floats[float + versionAt] = (beforeFloats[beforeFloat + versionAt] as number) + 1
    this.setInt(record, olderAt, before)
    this.refer(before, replacedBit)
    return record
  }

  key(record: RecordId): KeyId {
    return this.int(record, keyAt) as KeyId
  }

  keyLength(record: RecordId): number {
    return this.keys.length(this.key(record))
  }

  create(record: RecordId): number {
    return this.float(record, createAt)
  }

  mod(record: RecordId): number {
    return this.float(record, modAt)
  }

  version(record: RecordId): number {
    return this.float(record, versionAt)
  }

  until(record: RecordId): number {
    return this.float(record, untilAt)
  }

  lease(record: RecordId): number {
    return this.float(record, leaseAt)
  }

  block(record: RecordId): number {
    return this.int(record, blockAt) >>> 0
  }

  offset(record: RecordId): number {
    return this.int(record, offsetAt)
  }

  chunk(record: RecordId): number {
    return this.int(record, chunkAt)
  }

  length(record: RecordId): number {
    return this.int(record, lengthAt)
  }

  position(record: RecordId): number {
    return this.int(record, positionAt)
  }

  /** Compares two records by the order of their changes. */
  compare(a: RecordId, b: RecordId): number {
    return this.mod(a) - this.mod(b) || this.position(a) - this.position(b)
  }

  older(record: RecordId): RecordId {
    return this.int(record, olderAt)
  }

  kind(record: RecordId): RecordKind {
    return (this.int(record, flagsAt) & kindBits) as RecordKind
  }

  /** Whether the record is no longer part of the state or its history. */
  isDropped(record: RecordId): boolean {
    return (this.int(record, flagsAt) & droppedBit) !== 0
  }

  /** Whether the record is the state of its key, not history. */
  isCurrent(record: RecordId): boolean {
    // Most records tested here were replaced. Their own flags show that, which saves a cache miss on the key.
    const isPut = (this.int(record, flagsAt) & (kindBits | replacedBit)) === recordKinds.put
    return isPut && this.keys.record(this.key(record)) === record
  }

  /** One lane of the record's hash, as a signed integer. */
  lane(record: RecordId, lane: number): number {
    return this.int(record, hashAt + lane)
  }

  setCreate(record: RecordId, value: number): void {
    this.setFloat(record, createAt, value)
  }

  setMod(record: RecordId, value: number): void {
    this.setFloat(record, modAt, value)
  }

  setVersion(record: RecordId, value: number): void {
    this.setFloat(record, versionAt, value)
  }

  setUntil(record: RecordId, value: number): void {
    this.setFloat(record, untilAt, value)
  }

  setLease(record: RecordId, value: number): void {
    this.setFloat(record, leaseAt, value)
  }

  setPosition(record: RecordId, value: number): void {
    this.setInt(record, positionAt, value)
  }

  setLength(record: RecordId, value: number): void {
    this.setInt(record, lengthAt, value)
  }

  /** Where the list of its block has the record. */
  slot(record: RecordId): number {
    return this.int(record, flagsAt) >> slotShift
  }

  setSlot(record: RecordId, slot: number): void {
    this.setInt(record, flagsAt, (this.int(record, flagsAt) & ((1 << slotShift) - 1)) | (slot << slotShift))
  }

  /** Copies the fields of a stored header into the record's row. */
  setHeader(record: RecordId, header: RecordHeader): void {
    this.setKind(record, header.kind)
    this.setCreate(record, header.create)
    this.setMod(record, header.mod)
    this.setPosition(record, header.position)
    this.setUntil(record, header.until)
    this.setVersion(record, header.version)
    this.setLease(record, header.lease)
    this.setLength(record, header.length)
  }

  setKind(record: RecordId, kind: RecordKind): void {
    this.setInt(record, flagsAt, (this.int(record, flagsAt) & ~kindBits) | kind)
  }

  /** Sets the record's location in the overlay. */
  setChunk(record: RecordId, chunk: number, offset: number): void {
    this.setInt(record, chunkAt, chunk)
    this.setInt(record, offsetAt, offset)
  }

  /** Sets the record's location in a durable block, and clears its location in the overlay. */
  setBlock(record: RecordId, block: number, offset: number): void {
    this.setInt(record, chunkAt, 0)
    this.setInt(record, blockAt, block)
    this.setInt(record, offsetAt, offset)
  }

  setHash(record: RecordId, h0: number, h1: number, h2: number, h3: number): void {
    const at = (record & rowMask) * rowInts + hashAt
    const ints = this.ints[record >> rowBits] as Int32Array
    ints[at] = h0
    ints[at + 1] = h1
    ints[at + 2] = h2
    ints[at + 3] = h3
  }

  /** Which record this one replaced, or 0. A record replaces one other record at most, and is replaced by one at most. */
  setOlder(record: RecordId, older: RecordId): void {
    const before = this.older(record)
    this.setInt(record, olderAt, older)
    if (before !== 0) this.release(before, replacedBit)
    if (older !== 0) this.refer(older, replacedBit)
  }

  /** Drops the record that this one replaced: it is no longer part of anything. */
  dropOlder(record: RecordId): void {
    const older = this.older(record)
    this.setInt(older, flagsAt, this.int(older, flagsAt) | droppedBit)
    this.setInt(record, olderAt, 0)
    this.release(older, replacedBit)
  }

  /** Marks the record as referenced by the flush in progress. */
  seal(record: RecordId): void {
    this.refer(record, sealedBit)
  }

  /** A flush is done with the record, which is freed if it was dropped. */
  unseal(record: RecordId): void {
    this.release(record, sealedBit)
  }

  /** The record is no longer part of the state or its history. Its row stays until nothing refers to the record. */
  drop(record: RecordId): void {
    this.refer(record, droppedBit)
    this.release(record, 0)
  }

  /** Adds the record's hash to a sum, or takes it out. */
  sum(record: RecordId, sum: Hash128, sign: 1 | -1): void {
    const at = (record & rowMask) * rowInts + hashAt
    const ints = this.ints[record >> rowBits] as Int32Array
    sum[0] = (sum[0] as number) + Math.imul(sign, ints[at] as number)
    sum[1] = (sum[1] as number) + Math.imul(sign, ints[at + 1] as number)
    sum[2] = (sum[2] as number) + Math.imul(sign, ints[at + 2] as number)
    sum[3] = (sum[3] as number) + Math.imul(sign, ints[at + 3] as number)
  }

  hasHash(record: RecordId, hash: Hash128): boolean {
    const at = (record & rowMask) * rowInts + hashAt
    const ints = this.ints[record >> rowBits] as Int32Array
    const difference =
      ((ints[at] as number) ^ (hash[0] as number)) |
      ((ints[at + 1] as number) ^ (hash[1] as number)) |
      ((ints[at + 2] as number) ^ (hash[2] as number)) |
      ((ints[at + 3] as number) ^ (hash[3] as number))
    return difference === 0
  }

  /** The version of a key at a revision: the newest record from `newest` on down that is not above it; 0 if there is none. */
  at(newest: RecordId, revision: number): RecordId {
    let record = newest
    while (record !== 0 && this.mod(record) > revision) record = this.older(record)
    return record
  }

  /** Marks a record as no longer current although it has no successor. Its row stays until {@link dropRetired}. */
  retire(record: RecordId, revision: number, isKept: boolean): void {
    this.setUntil(record, revision)
    this.refer(record, isKept ? replacedBit : replacedBit | droppedBit)
  }

  dropRetired(record: RecordId): void {
    this.refer(record, droppedBit)
    this.release(record, replacedBit)
  }

  private refer(record: RecordId, bit: number): void {
    this.setInt(record, flagsAt, this.int(record, flagsAt) | bit)
  }

  private release(record: RecordId, bit: number): void {
    const flags = this.int(record, flagsAt) & ~bit
    this.setInt(record, flagsAt, flags)
    if ((flags & (droppedBit | replacedBit | sealedBit)) !== droppedBit) return
    assert(this.older(record) === 0, 'a record goes after those that it replaced')
    this.freeRow(record)
  }

  private freeRow(record: RecordId): void {
    this.keys.release(this.key(record))
    this.setInt(record, keyAt, 0)
    this.setInt(record, blockAt, 0)
    this.pages.free(record)
  }

  private int(record: RecordId, at: number): number {
    return (this.ints[record >> rowBits] as Int32Array)[(record & rowMask) * rowInts + at] as number
  }

  private float(record: RecordId, at: number): number {
    return (this.floats[record >> rowBits] as Float64Array)[(record & rowMask) * rowFloats + at] as number
  }

  private setInt(record: RecordId, at: number, value: number): void {
    ;(this.ints[record >> rowBits] as Int32Array)[(record & rowMask) * rowInts + at] = value
  }

  private setFloat(record: RecordId, at: number, value: number): void {
    ;(this.floats[record >> rowBits] as Float64Array)[(record & rowMask) * rowFloats + at] = value
  }
}
