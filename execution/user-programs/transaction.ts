/**
 * The transaction that a user program's method runs in. Reads see the state and the transaction's own changes. Changes
 * are buffered until the method returns, so a rollback only has to discard them.
 */
import { ByteWriter, NitroError, assert, fromLatin1, isBytes, latin1, plainBytes, utf8 } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import { boundsOf } from '../format/bounds.ts'
import { isDocumentKey } from '../format/document-key.ts'
import type { KeyId } from '../keys/key-table.ts'
import type { KvEntry } from '../format/kv-codec.ts'
import type { Leases } from '../leases/leases.ts'
import type { MachineLimits } from '../format/limits.ts'
import { MergedKeys } from './merged-keys.ts'
import { checkPutOptions, checkRangeOptions } from './option-checks.ts'
import type { GrantInput, KeyInput, PutOptions, RangeInput, Transaction } from './program.ts'
import { SeededRandom } from './seeded-random.ts'
import { rethrowStackOverflow } from '../keys/stack-overflow.ts'
import type { State } from '../keys/state.ts'
import { isReserved, reservedKey } from '../format/reserved.ts'
import type { Space } from '../space/space.ts'
import type { Sync } from '../sync/sync.ts'
import { TransactionLeases } from './transaction-leases.ts'

/** The position of a command in the log, and the times that its view shows. */
export interface ViewTimes {
  readonly index: number
  /** The command's position among the commands of the entry, from 0. Each command of a signed frame counts. */
  readonly position: number
  readonly logTime: number
  readonly wallTime: number
}

/** The parts of the machine that a view reads and changes. */
export interface ViewBase {
  readonly state: State
  readonly leases: Leases
  readonly sync: Sync
  readonly limits: MachineLimits
  readonly space: Space
}

/** A key and its value in one piece, and the lease of the key. */
interface BufferedWrite {
  readonly key: string
  readonly bytes: Uint8Array
  readonly lease: number
}

/** A pending change of a key; undefined for a delete. */
type PendingChange = BufferedWrite | undefined

const randomBytesMax = 65_536
const noOptions: PutOptions = {}

/** The only implementation of {@link Transaction}; queries see only its reading half. */
export class StateTransaction implements Transaction {
  readonly index: number
  readonly logTime: number
  readonly wallTime: number
  readonly revision: number
  readonly leases: TransactionLeases
  /** Whether it may change protected keys. */
  isOfIncludedProgram = false
  private readonly state: State
  private readonly sync: Sync
  private readonly limits: MachineLimits
  private readonly space: Space
  private readonly position: number
  private readonly pending = new Map<string, PendingChange>()
  /** Made by the first range after a change, so that other transactions keep no order. */
  private merged: MergedKeys | undefined
  private readonly emitted: BufferedWrite[] = []
  private pendingBytes = 0
  /** For each lease, how many keys this transaction has attached to it; some of them may be detached again. */
  private readonly attached = new Map<number, number>()
  private source: SeededRandom | undefined
  private isOpen = true
  /** Damage that was met while reading. The method may have caught the error, but its outcome must not be used. */
  private damage: unknown = undefined

  constructor(base: ViewBase, times: ViewTimes, revision: number) {
    this.state = base.state
    this.sync = base.sync
    this.limits = base.limits
    this.space = base.space
    this.leases = new TransactionLeases(base.leases, base.limits, {
      mustBeOpen: () => this.mustBeOpen(),
      deleteKeysOf: (lease) => this.deleteKeysOf(lease),
    })
    this.position = times.position
    this.index = times.index
    this.logTime = times.logTime
    this.wallTime = times.wallTime
    this.revision = revision
  }

  get(key: KeyInput): Uint8Array | undefined {
    return this.getRecord(key)?.value
  }

  getRecord(key: KeyInput): KvEntry | undefined {
    const name = this.keyOf(key)
    return this.pending.has(name) ? this.pendingRecord(name) : this.stored(this.state.index.get(name))
  }

  range(range: RangeInput): KvEntry[] {
    this.mustBeOpen()
    if (this.state.checksProgramOptions()) checkRangeOptions(range)
    const stop = range.end === undefined ? undefined : this.bytesOf(range.end)
    const [start, end] = boundsOf({ start: this.bytesOf(range.start), end: stop, fromKey: stop === undefined })
    const { rangeRecords } = this.limits
    const { limit: wanted = rangeRecords } = range
    if (!(Number.isSafeInteger(wanted) && wanted >= 0)) {
      throw new NitroError('InvalidArgument', `limit is ${wanted}; it must be a whole number from 0 on`)
    }
    const limit = Math.min(wanted, rangeRecords)
    const records: KvEntry[] = []
    let sizeBytes = 0
    if (this.pending.size > 0) this.merged ??= new MergedKeys(this.state, this.pending)
    const next = (this.merged ?? this.state.index).cursor(start, end, range.reverse === true)
    while (records.length < limit && sizeBytes < this.limits.rangeBytes) {
      const key = next()
      const record = typeof key === 'string' ? this.pendingRecord(key) : this.stored(key)
      if (record === undefined) break
      sizeBytes += record.key.length + record.value.length
      records.push(record)
    }
    return records
  }

  put(key: KeyInput, value: string | Uint8Array, options: PutOptions = noOptions): void {
    if (this.state.hasExpiryFlag() && !options.lease && (options.ttlMs || Number.isNaN(options.ttlMs)))
      return this.putWithTtl(this.written(key, value, 0), options.ttlMs as number)
    if (options !== noOptions && this.state.checksProgramOptions()) checkPutOptions(options)
    const { lease = 0 } = options
    const written = this.written(key, value, lease)
    if (lease !== 0) this.attach(written.key, lease)
    this.change(written.key, written)
  }

  delete(key: KeyInput): boolean {
    const name = this.changedKey(key)
    const there = this.pending.has(name)
      ? this.pending.get(name) !== undefined
      : this.state.index.get(name) !== undefined
    if (there) this.change(name, undefined)
    return there
  }

  emit(key: KeyInput, value: string | Uint8Array): void {
    const written = this.written(key, value, 0)
    this.chargeLimits(1, written.bytes.length)
    this.emitted.push(written)
  }

  holds({ kind, namespace, name, token }: GrantInput): boolean {
    this.mustBeOpen()
    const holder = this.sync.holder({ kind, namespace: this.bytesOf(namespace), name: this.bytesOf(name), token })
    // Only a revoked lease can make a pending change of this key, and that change is a delete.
    return holder !== undefined && !this.pending.has(holder.key)
  }

  random(): number {
    return this.randomSource().float()
  }

  randomBytes(length: number): Uint8Array {
    if (!Number.isInteger(length) || length < 0 || length > randomBytesMax) {
      throw new NitroError('InvalidArgument', `${length} random bytes; 0 to ${randomBytesMax} can be had`)
    }
    return this.randomSource().bytes(length)
  }

  /**
   * Closes the transaction, so that any reference that the method has kept throws from now on. Rethrows a failed read,
   * if there was one.
   */
  close(): void {
    this.isOpen = false
    if (this.damage !== undefined) throw this.damage
  }

  /** Closes a transaction whose outcome is not used. */
  abort(): void {
    this.isOpen = false
  }

  /** Applies the changes as one revision, if they change a key or emit anything. Throws `NoSpace`, with nothing applied. */
  commit(mayExceedQuota: boolean): void {
    assert(!this.isOpen, 'a transaction is closed before it is committed')
    const { state, revision } = this
    this.checkRoom(mayExceedQuota)
    this.leases.commit()
    let position = 0
    for (const [name, pending] of this.pending) {
      if (pending !== undefined) {
        const { bytes, lease } = pending
        state.put(bytes.subarray(0, name.length), bytes.subarray(name.length), revision, position++, lease)
      } else {
        const entry = state.index.get(name)
        if (entry !== undefined) state.remove(entry, revision, position++)
        if (isReserved(name)) this.sync.removed(name)
        if (isDocumentKey(name) && this.leases.endDocument(name, revision)) position++
      }
    }
    for (const { key, bytes } of this.emitted) {
      state.emit(bytes.subarray(0, key.length), bytes.subarray(key.length), revision, position++)
    }
    this.leases.endUnused((lease) => state.leaseKeys.count(lease) === 0)
    if (position > 0) state.revision = revision
    this.sync.settle()
  }

  /** Describes what {@link commit} would do, as bytes that do not depend on the order in which the method did it. */
  describe(): Uint8Array {
    const writer = new ByteWriter(256)
    for (const [name, pending] of [...this.pending].sort(([a], [b]) => (a < b ? -1 : 1))) {
      if (pending === undefined && this.state.index.get(name) === undefined) continue
      writer.latin1(name)
      writer.uint(pending === undefined ? 0 : 1 + pending.lease)
      writer.blob(pending?.bytes ?? new Uint8Array())
    }
    for (const text of this.emitted.map(({ key, bytes }) => `${key.length} ${latin1(bytes)}`).sort())
      writer.latin1(text)
    this.leases.describe(writer)
    return writer.take()
  }

  /** Writes all that {@link commit} needs, in the method's order. A delete has no bytes. */
  save(writer: ByteWriter): void {
    for (const changes of [[...this.pending], this.emitted.map((event) => [event.key, event] as const)]) {
      writer.uint(changes.length)
      for (const [key, change] of changes) {
        writer.blob(fromLatin1(key))
        writer.blob(change?.bytes ?? new Uint8Array())
        writer.uint(change?.lease ?? 0)
      }
    }
    this.leases.save(writer)
  }

  /** Takes the changes that a transaction over the same state has saved. */
  restore(reader: ByteReader): void {
    const read = (): BufferedWrite[] =>
      Array.from({ length: reader.uint() }, () => ({
        key: latin1(reader.blob()),
        bytes: reader.blob().slice(),
        lease: reader.uint(),
      }))
    for (const change of read()) this.pending.set(change.key, change.bytes.length === 0 ? undefined : change)
    for (const event of read()) this.emitted.push(event)
    this.leases.restore(reader)
  }

  private checkRoom(mayExceedQuota: boolean): void {
    const growth = this.space.growth(mayExceedQuota)
    if (growth === undefined) return
    for (const [name, pending] of this.pending) {
      const entry = this.state.index.get(name)
      if (pending === undefined) growth.remove(entry)
      else growth.put(name, pending.bytes.length - name.length).move(this.state.leaseOf(entry), pending.lease)
    }
    // Emitted events are only history, which no quota counts.
    if (this.emitted.length > 0) growth.add(0)
    if (this.leases.added > 0) growth.items(this.leases.added)
    growth.check()
  }

  private written(key: KeyInput, value: string | Uint8Array, lease: number): BufferedWrite {
    const name = this.changedKey(key)
    const body = this.bytesOf(value)
    if (body.length > this.limits.valueBytes) throw tooLarge('ValueTooLarge', body.length, this.limits.valueBytes)
    const bytes = new Uint8Array(name.length + body.length)
    bytes.set(fromLatin1(name), 0)
    bytes.set(body, name.length)
    return { key: name, bytes, lease }
  }

  private putWithTtl(written: BufferedWrite, ttlMs: number): void {
    const lease = this.leases.grantAutomatic(ttlMs)
    this.attach(written.key, lease)
    this.change(written.key, { ...written, lease })
  }

  private attach(name: string, lease: number): void {
    this.leases.checkUse(lease)
    if (this.leaseOf(name) === lease) return
    const attached = (this.attached.get(lease) ?? 0) + 1
    const { leaseKeys } = this.limits
    if (attached + (this.leases.isNew(lease) ? 0 : this.state.leaseKeys.count(lease)) > leaseKeys) {
      const details = { name: 'leaseKeys', limit: leaseKeys }
      throw new NitroError('LimitExceeded', `a lease has ${leaseKeys} keys at most`, { details })
    }
    this.attached.set(lease, attached)
  }

  private leaseOf(name: string): number {
    if (this.pending.has(name)) return this.pending.get(name)?.lease ?? 0
    return this.state.leaseOf(this.state.index.get(name))
  }

  private deleteKeysOf(lease: number): void {
    const names = new Set(this.state.leaseKeys.sorted(lease))
    for (const [name, pending] of this.pending) if (pending?.lease === lease) names.add(name)
    for (const name of names) {
      if (isDocumentKey(name) || this.leaseOf(name) === lease) this.change(name, undefined)
    }
  }

  private randomSource(): SeededRandom {
    this.mustBeOpen()
    return (this.source ??= new SeededRandom(this.index, this.position, this.state.chain))
  }

  private change(name: string, pending: PendingChange): void {
    const before = this.pending.get(name)
    this.chargeLimits(this.pending.has(name) ? 0 : 1, (pending?.bytes.length ?? 0) - (before?.bytes.length ?? 0))
    this.pending.set(name, pending)
    this.merged?.changed(name)
  }

  /** Counts changes and their bytes. Throws `RequestTooLarge`, `LimitExceeded`. */
  private chargeLimits(changes: number, sizeBytes: number): void {
    const { transactionBytes, transactionKeys } = this.limits
    const total = this.pendingBytes + sizeBytes
    if (total > transactionBytes) throw tooLarge('RequestTooLarge', total, transactionBytes)
    if (this.pending.size + this.emitted.length + changes > transactionKeys) {
      const details = { name: 'transactionKeys', limit: transactionKeys }
      throw new NitroError('LimitExceeded', `a transaction changes more than ${transactionKeys} keys`, { details })
    }
    this.pendingBytes = total
  }

  private pendingRecord(name: string): KvEntry | undefined {
    const pending = this.pending.get(name)
    if (pending === undefined) return undefined
    const { records } = this.state
    const before = this.state.current(name) ?? 0
    return {
      key: pending.bytes.slice(0, name.length),
      value: pending.bytes.slice(name.length),
      createRevision: before === 0 ? this.revision : records.create(before),
      modRevision: this.revision,
      version: before === 0 ? 1 : records.version(before) + 1,
      lease: pending.lease,
    }
  }

  private stored(entry: KeyId | undefined): KvEntry | undefined {
    if (entry === undefined) return undefined
    let value: Uint8Array
    try {
      value = this.state.readValue(entry).slice()
    } catch (thrown) {
      rethrowStackOverflow(thrown)
      this.damage = thrown
      throw thrown
    }
    const { keys, records } = this.state
    const record = keys.record(entry)
    return {
      key: keys.view(entry).slice(),
      value,
      createRevision: records.create(record),
      modRevision: records.mod(record),
      version: records.version(record),
      lease: records.lease(record),
    }
  }

  private keyOf(key: KeyInput): string {
    this.mustBeOpen()
    const bytes = this.bytesOf(key)
    if (bytes.length === 0 || bytes.length > this.limits.keyBytes) {
      throw tooLarge('KeyTooLarge', bytes.length, this.limits.keyBytes)
    }
    return latin1(bytes)
  }

  private changedKey(key: KeyInput): string {
    const name = this.keyOf(key)
    if (isReserved(name)) throw reservedKey()
    if (!this.isOfIncludedProgram) this.state.protectedKeys.checkKey(name)
    return name
  }

  private mustBeOpen(): void {
    if (!this.isOpen) throw new NitroError('InvalidArgument', 'the transaction has ended')
  }

  private bytesOf(input: string | Uint8Array): Uint8Array {
    if (typeof input === 'string') return utf8(input)
    if (input instanceof Uint8Array) return input
    // Older logs were written by members that refused the bytes of another realm.
    if (isBytes(input) && this.state.hasProgramsFlag()) return plainBytes(input)
    throw new NitroError('InvalidArgument', 'keys and values are strings or bytes')
  }
}

function tooLarge(code: 'KeyTooLarge' | 'ValueTooLarge' | 'RequestTooLarge', bytes: number, limit: number): NitroError {
  return new NitroError(code, `${bytes} bytes; the limit is ${limit}`, { details: { bytes, limit } })
}
