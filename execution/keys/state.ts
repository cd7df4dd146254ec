/**
 * The state machine's versioned key-value data: the current record of each key, and its history. It maintains two
 * hashes for comparing replicas: a sum over the current records, and a hash chain over all changes.
 *
 * Every change is encoded once (record.ts) and hashed. The hash goes to three places: the sum over current records, where it takes the
 * place of its predecessor's hash; the chain; and the row of the record, so that the bytes can be checked when they are read back.
 */
import { copyBytes, emptyBytes, fromLatin1, hash128View } from '../../base/index.ts'
import type { Hash128 } from '../../base/index.ts'
import { BlockStore } from './block-store.ts'
import type { BlockReader } from './block-store.ts'
import { bytesFor } from './capacity.ts'
import { History } from './history.ts'
import { KeyIndex } from './key-index.ts'
import { KeyTable } from './key-table.ts'
import type { KeyId } from './key-table.ts'
import { LeaseKeys } from './lease-keys.ts'
import { ProtectedKeys } from './protected-keys.ts'
import { Moves } from './moves.ts'
import { Overlay } from './overlay.ts'
import { damaged, recordHeaderBytes, valueOffset, viewOf, writeRecordHeader } from './record.ts'
import { Records, recordKinds } from './records.ts'
import type { RecordId, RecordKind } from './records.ts'
import { ShortHistory } from './short-history.ts'
import type { TxnParts } from '../format/txn-codec.ts'

const noParts: TxnParts = { documents: false, streams: false, ttl: false, queues: false }

/** The fields of a record other than its key and value. */
export interface RecordFields {
  readonly kind: RecordKind
  readonly create: number
  readonly mod: number
  readonly version: number
  readonly lease: number
  readonly position: number
}

/** A row in the table of keys, one in that of records, and a place in an index. */
const indexBytesPerKey = 116
const lanes = new Uint32Array(4)
const mixer1 = 0x9e3779b1
const mixer2 = 0x85ebca77

/** The key space of a machine. */
export class State {
  readonly keys: KeyTable
  /** The keys that exist. */
  readonly index: KeyIndex
  /** The deleted keys whose history is kept. */
  readonly gone: KeyIndex
  readonly overlay: Overlay
  readonly records: Records
  readonly blocks: BlockStore
  readonly history: History
  readonly short: ShortHistory
  /** The main history and the short one. */
  readonly histories: readonly [History, History]
  /** How many records are kept that are not current. */
  historyCount = 0
  /** The new locations of the records of the flush in progress. There is one flush at a time. */
  readonly moves: Moves
  readonly leaseKeys: LeaseKeys
  /** The revision of the last transaction that changed a key. */
  revision = 0
  /** The total length of all current records. */
  bytes = 0
  /** What has been written since billing last reset these. */
  writtenRecords = 0
  writtenBytes = 0
  /** The sum of the hashes of all current records. */
  readonly sum: Hash128 = new Uint32Array(4)
  /** The chain over every change and every entry ever applied. */
  readonly chain: Hash128 = new Uint32Array(4)
  readonly protectedKeys: ProtectedKeys = new ProtectedKeys((start, stop) => this.index.count(start, stop))
  /** Whether commands may write product keys (`format/reserved.ts`). */
  takesProductKeys = (): boolean => false
  /** Whether the options that programs give to puts and ranges are checked. */
  checksProgramOptions = (): boolean => false
  /** Whether `programsFlag` is on. */
  hasProgramsFlag = (): boolean => false
  /** Whether `lenientMethodsFlag` is on. */
  hasLenientMethods = (): boolean => false
  /** Whether `signedBatchesFlag` is on. */
  hasSignedBatches = (): boolean => false
  /** Whether `jobsFlag` is on. */
  hasJobsFlag = (): boolean => false
  /** Whether `accessFlag` is on. */
  hasAccessFlag = (): boolean => false
  /** Whether `expiryFlag` is on. */
  hasExpiryFlag = (): boolean => false
  /** Whether `queuesFlag` is on. */
  hasQueuesFlag = (): boolean => false
  /** Whether the flag for reclaiming history and orphaned leases is on. */
  hasReclaimingFlag = (): boolean => false
  /** Whether `shortHistoryFlag` is on. */
  hasShortHistoryFlag = (): boolean => false
  /** Whether the methods of every program get the guarded constructor of dates. */
  guardsDateConstructor = (): boolean => false
  /** Whether `accessFlag` is on and signatures are required, so that what members write unsigned is bounded. */
  boundsUnsigned = (): boolean => false
  /** The optional parts of a transaction that are enabled. */
  txnParts = (): TxnParts => noParts
  /** Where the last {@link readRecord} found its record. */
  foundBytes: Uint8Array = emptyBytes
  foundAt = 0

  /** Makes an empty state; `capacity` is that of the machine. */
  constructor(readStored: BlockReader, cacheBytesMax: number, capacity?: number) {
    this.keys = new KeyTable(bytesFor(capacity))
    this.leaseKeys = new LeaseKeys(this.keys)
    this.index = new KeyIndex(this.keys, capacity, capacity ?? 1 << 16)
    this.gone = new KeyIndex(this.keys, capacity)
    this.overlay = new Overlay(bytesFor(capacity), capacity)
    this.records = new Records(this.keys, capacity)
    const blocks = new BlockStore(this.records, readStored, cacheBytesMax, bytesFor(capacity), capacity)
    this.blocks = blocks
    const release = (record: RecordId): void => {
      this.historyCount--
      blocks.dropHistory(record)
    }
    const newHistory = (): History => new History(this.records, this.gone, release, capacity, capacity)
    this.history = newHistory()
    this.short = new ShortHistory(newHistory(), this.history, this.records)
    this.histories = [this.history, this.short.history]
    this.moves = new Moves(capacity)
  }

  /**
   * Sets a key to a value. `position` counts the changes of this revision, from 0; a revision changes a key once at most.
   * Without a lease the key is detached from the lease that it had. The caller has checked the limits.
   */
  put(key: Uint8Array, value: Uint8Array, revision: number, position: number, lease = 0): void {
    const { records } = this
    const isShort = this.short.takes(key, 0, key.length)
    const record = this.nextRecord(key, 0, key.length, revision, lease, isShort)
    records.setPosition(record, position)
    if (lease !== 0) records.setLease(record, lease)
    this.write(record, value, isShort)
    this.countCurrent(record, 1)
  }

  /** Like {@link put}, for the only change of a revision. `source` holds the key at `at` and the value right behind it. */
  putAt(source: Uint8Array, at: number, keyLength: number, valueLength: number, revision: number): void {
    const isShort = this.short.takes(source, at, at + keyLength)
    const record = this.nextRecord(source, at, at + keyLength, revision, 0, isShort)
    const to = this.begin(record, keyLength, valueLength)
    copyBytes(source, at, at + keyLength + valueLength, this.overlay.chunk.bytes, to)
    this.finish(record, isShort)
    this.countCurrent(record, 1)
  }

  /** Adds a record to the hash sum and the size of the current records, or takes it out. */
  countCurrent(record: RecordId, sign: 1 | -1): void {
    this.records.sum(record, this.sum, sign)
    this.bytes += sign * this.records.length(record)
  }

  /** The length of the tombstones that deleting all keys would write. */
  get deletionBytes(): number {
    return this.index.keyBytes + this.index.size * recordHeaderBytes
  }

  /** About how much memory the keys take outside the heap, with one record each. */
  get indexBytes(): number {
    return this.keys.liveBytes + this.keys.count * indexBytesPerKey
  }

  /** Deletes a key that is there. */
  remove(key: KeyId, revision: number, position: number): void {
    this.index.remove(key)
    this.gone.addNext(key)
    const { records } = this
    const lease = this.leaseOf(key)
    if (lease !== 0) this.leaseKeys.detach(key, lease)
    const isShort = this.short.has(this.keys.record(key))
    const record = this.changeKey(key, revision, isShort)
    records.setKind(record, recordKinds.tombstone)
    records.setCreate(record, 0)
    records.setVersion(record, 0)
    records.setMod(record, revision)
    records.setPosition(record, position)
    this.write(record, emptyBytes, isShort)
    this.historyCount++
  }

  /** Adds an event that changes no key. The arguments are those of {@link put}. */
  emit(key: Uint8Array, value: Uint8Array, revision: number, position: number): void {
    const { records } = this
    const isShort = this.short.takes(key, 0, key.length, true)
    const record = records.add(this.keys.add(key), isShort)
    records.setKind(record, recordKinds.emit)
    records.setMod(record, revision)
    records.setPosition(record, position)
    this.write(record, value, isShort)
    this.historyCount++
  }

  /**
   * Finds the bytes of a record: after the call they are in `foundBytes` at `foundAt`, verified. Throws `StateDamaged`
   * when the bytes are missing or not what was written.
   */
  readRecord(record: RecordId): void {
    const { blocks, records } = this
    const chunk = records.chunk(record)
    const offset = records.offset(record)
    if (chunk !== 0) {
      this.foundBytes = this.overlay.chunkOf(chunk).bytes
      this.foundAt = offset
      return
    }
    const id = records.block(record)
    const block = blocks.readIfWorth(id)
    this.foundBytes = block?.bytes ?? blocks.readPart(id, offset, records.length(record))
    this.foundAt = block === undefined ? 0 : offset
    if (block?.isFromDisk !== false) this.verify(record, block?.view ?? viewOf(this.foundBytes), this.foundAt)
  }

  /** Throws `StateDamaged` unless the bytes at offset `at` match the record's hash. */
  verify(record: RecordId, bytes: DataView, at: number): void {
    const { records } = this
    hash128View(lanes, 0, bytes, at, at + records.length(record))
    if (!records.hasHash(record, lanes)) throw damaged(`a record in block ${records.block(record)} has a wrong hash`)
  }

  /** The value of a record, a view. Throws `StateDamaged`. */
  valueOf(record: RecordId): Uint8Array {
    this.readRecord(record)
    const { foundAt, foundBytes, records } = this
    return foundBytes.subarray(valueOffset(foundBytes, foundAt), foundAt + records.length(record))
  }

  /** The current value of a key that exists, a view. Throws `StateDamaged`. */
  readValue(key: KeyId): Uint8Array {
    return this.valueOf(this.keys.record(key))
  }

  /** Raises the compact revision of both histories to `revision`, if that is higher. */
  compact(revision: number): void {
    this.history.compact(revision)
    this.short.compact(revision)
  }

  /**
   * Frees a slice of compacted history, as each entry does. Once all of it is freed, releases the memory reserved for
   * new records.
   */
  rest(): void {
    const { history } = this
    history.compact(0)
    if (history.freedRevision < history.compactRevision) return
    this.records.rest()
    this.overlay.rest()
  }

  /** Whether another call of {@link rest} may free more. */
  get isFreeing(): boolean {
    return this.history.freedRevision < this.history.compactRevision || this.records.isDefragmenting
  }

  /** Adds four lanes to the chain; the order matters. */
  mixChain(h0: number, h1: number, h2: number, h3: number): void {
    const { chain } = this
    const c0 = Math.imul((chain[0] as number) ^ h0, mixer1)
    const c1 = Math.imul((chain[1] as number) ^ h1, mixer2)
    const c2 = Math.imul((chain[2] as number) ^ h2, mixer1)
    const c3 = Math.imul((chain[3] as number) ^ h3, mixer2)
    chain[0] = (c0 ^ (c1 >>> 15)) + c3
    chain[1] = (c1 ^ (c2 >>> 13)) + c0
    chain[2] = (c2 ^ (c3 >>> 16)) + c1
    chain[3] = (c3 ^ (c0 >>> 14)) + c2
  }

  /** The current record of a key, which is given as latin1. */
  current(text: string): RecordId | undefined {
    const key = this.index.get(text)
    return key === undefined ? undefined : this.keys.record(key)
  }

  /** The lease of a key, or 0 if it has none or does not exist. */
  leaseOf(key: KeyId | undefined): number {
    return key === undefined ? 0 : this.records.lease(this.keys.record(key))
  }

  /** Adds a key for {@link append}, outside the indexes. */
  newKey(text: string): KeyId {
    return this.keys.add(fromLatin1(text))
  }

  /**
   * Adds a record to an unversioned key space (`history.isFlat`). A put becomes the current record of its key.
   */
  append(key: KeyId, value: Uint8Array, fields: RecordFields): void {
    const { records } = this
    const record = records.add(key)
    records.setKind(record, fields.kind)
    records.setCreate(record, fields.create)
    records.setMod(record, fields.mod)
    records.setVersion(record, fields.version)
    records.setLease(record, fields.lease)
    records.setPosition(record, fields.position)
    this.write(record, value, false)
    if (fields.kind === recordKinds.put) {
      this.keys.setRecord(key, record)
      this.countCurrent(record, 1)
    } else this.historyCount++
  }

  /**
   * Retires a record of an unversioned key space, after its key has stopped pointing to it. If `isWatchable`, it
   * is retained as an event; otherwise its bytes become garbage at once.
   */
  retire(record: RecordId, revision: number, isWatchable: boolean): void {
    const { records, history, blocks } = this
    this.countCurrent(record, -1)
    if (records.mod(record) < history.freedRevision) {
      blocks.dropHistory(record)
      records.drop(record)
      return
    }
    records.retire(record, revision, isWatchable)
    if (!isWatchable) return blocks.dropHistory(record)
    history.retired(record)
    this.historyCount++
  }

  /** Makes the record of a put of the key in `bytes[start, end)`. */
  private nextRecord(
    bytes: Uint8Array,
    start: number,
    end: number,
    revision: number,
    lease: number,
    isShort: boolean,
  ): RecordId {
    const known = this.index.find(bytes, start, end)
    const leaseBefore = this.leaseOf(known)
    const record =
      known === undefined
        ? this.createKey(bytes, start, end, revision, isShort)
        : this.changeKey(known, revision, isShort)
    this.records.setMod(record, revision)
    if (lease !== leaseBefore) this.leaseKeys.move(this.records.key(record), leaseBefore, lease)
    return record
  }

  /** Makes the record of a key that the index has just missed, and adds the key to the index. */
  private createKey(bytes: Uint8Array, start: number, end: number, revision: number, isShort: boolean): RecordId {
    const { keys, records } = this
    const gone = this.gone.find(bytes, start, end)
    const key = gone ?? keys.add(bytes, start, end)
    const record = gone === undefined ? records.add(key, isShort) : records.succeed(gone, revision, isShort)
    keys.setRecord(key, record)
    if (gone !== undefined) this.gone.remove(gone)
    this.index.addMissed(key)
    records.setCreate(record, revision)
    records.setVersion(record, 1)
    return record
  }

  /** Makes the record for a change of an existing key; the record before it becomes history. */
  private changeKey(key: KeyId, revision: number, isShort: boolean): RecordId {
    const { records } = this
    const before = this.keys.record(key)
    this.countCurrent(before, -1)
    this.historyCount++
    return records.succeed(key, revision, isShort)
  }

  private write(record: RecordId, value: Uint8Array, isShort: boolean): void {
    const { keys } = this
    const key = this.records.key(record)
    const keyLength = keys.length(key)
    const to = this.begin(record, keyLength, value.length)
    const { bytes } = this.overlay.chunk
    copyBytes(keys.bytes(key), keys.start(key), keys.start(key) + keyLength, bytes, to)
    bytes.set(value, to + keyLength)
    this.finish(record, isShort)
  }

  /** Writes the header of a record, and returns the offset at which key and value follow. */
  private begin(record: RecordId, keyLength: number, valueLength: number): number {
    const { overlay, records } = this
    const length = recordHeaderBytes + keyLength + valueLength
    const at = overlay.reserve(length)
    writeRecordHeader(
      overlay.chunk.data,
      at,
      keyLength,
      valueLength,
      records.kind(record),
      records.position(record),
      records.create(record),
      records.mod(record),
      records.version(record),
      records.lease(record),
    )
    records.setChunk(record, overlay.number, at)
    records.setLength(record, length)
    this.writtenRecords++
    this.writtenBytes += length
    return at + recordHeaderBytes
  }

  private finish(record: RecordId, isShort: boolean): void {
    const { records } = this
    const offset = records.offset(record)
    hash128View(lanes, 0, this.overlay.chunk.data, offset, offset + records.length(record))
    const h0 = (lanes[0] as number) | 0
    const h1 = (lanes[1] as number) | 0
    const h2 = (lanes[2] as number) | 0
    const h3 = (lanes[3] as number) | 0
    records.setHash(record, h0, h1, h2, h3)
    this.mixChain(h0, h1, h2, h3)
    const history = isShort ? this.short.history : this.history
    history.add(record)
  }
}
