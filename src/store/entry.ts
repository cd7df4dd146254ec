/**
 * The `Entry` objects that store reads return. Keys and values stay bytes, and are decoded to text or JSON on demand.
 */
import { text } from '../../base/index.ts'
import { decodeGetResult } from '../../execution/codec.ts'
import type { KeyVersion, KvEntry, RangeResult as CodedRangeResult } from '../../execution/codec.ts'
import type { Entry, EntryVersion, RangeResult } from '../api/index.ts'
import { inspect, readable } from './printing.ts'

/** An {@link Entry} over a decoded record. */
export class StoredEntry implements Entry {
  readonly key: Uint8Array
  readonly value: Uint8Array
  readonly createRevision: number
  readonly modRevision: number
  readonly version: number
  readonly lease: number

  constructor(record: KvEntry) {
    this.key = record.key
    this.value = record.value
    this.createRevision = record.createRevision
    this.modRevision = record.modRevision
    this.version = record.version
    this.lease = record.lease
  }

  keyText(): string {
    return text(this.key)
  }

  text(): string {
    return text(this.value)
  }

  json<T = unknown>(): T {
    return JSON.parse(this.text()) as T
  }

  [inspect](): object {
    return { ...(this as object), key: readable(this.key), value: readable(this.value) }
  }
}

/** An {@link EntryVersion} over a decoded version. */
export class StoredVersion extends StoredEntry implements EntryVersion {
  readonly deleted: boolean

  constructor(version: KeyVersion) {
    super(version)
    this.deleted = version.deleted
  }
}

export function entryOfGet(payload: Uint8Array): Entry | undefined {
  return entryOf(decodeGetResult(payload).record)
}

export function entryOf(record: KvEntry | undefined): Entry | undefined {
  return record === undefined ? undefined : new StoredEntry(record)
}

export function entriesOf(records: readonly KvEntry[]): readonly Entry[] {
  return records.map((record) => new StoredEntry(record))
}

export function pageOf({ revision, count, more, records }: CodedRangeResult): RangeResult {
  return { revision, count, more, entries: entriesOf(records) }
}

/** An entry that shares no memory with the record. */
export function copyEntry({ key, value, createRevision, modRevision, version, lease }: KvEntry): Entry {
  return new StoredEntry({
    key: key.slice(),
    value: new Uint8Array(value),
    createRevision,
    modRevision,
    version,
    lease,
  })
}
