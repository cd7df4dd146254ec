/**
 * A lazily decoded result of a range query. Records become objects only on demand, because most results are re-encoded
 * straight into another format.
 */
import { ByteReader } from '../../base/index.ts'
import { readKvEntry } from './kv-codec.ts'
import type { KvEntry, RangeResult } from './kv-codec.ts'

/** One page of records. It is valid as long as the payload that it is made of does not change. */
export class RangePage implements RangeResult {
  readonly revision: number
  readonly count: number
  readonly more: boolean
  /** The number of its records. */
  readonly length: number
  /** The records as {@link RecordCursor} reads them. */
  readonly bytes: Uint8Array
  private decoded: readonly KvEntry[] | undefined

  private constructor(reader: ByteReader, kind: 'get' | 'range') {
    this.revision = reader.uint()
    const found = kind === 'get' ? reader.u8() : undefined
    this.count = found ?? reader.uint()
    this.more = found === undefined && reader.u8() !== 0
    this.length = found ?? reader.uint()
    this.bytes = reader.raw(reader.remaining)
  }

  /** Makes a page of the payload of a range's result. Throws `MalformedFrame`. */
  static ofRange(bytes: Uint8Array, start = 0, end: number = bytes.length): RangePage {
    return new RangePage(new ByteReader(bytes, start, end), 'range')
  }

  /** Makes a page of the payload of a get's result, as the range of one key. Throws `MalformedFrame`. */
  static ofGet(bytes: Uint8Array, start = 0, end: number = bytes.length): RangePage {
    return new RangePage(new ByteReader(bytes, start, end), 'get')
  }

  /** Keys and values are views. */
  get records(): readonly KvEntry[] {
    if (this.decoded === undefined) {
      const reader = new ByteReader(this.bytes)
      this.decoded = Array.from({ length: this.length }, () => readKvEntry(reader))
      reader.finish()
    }
    return this.decoded
  }
}

/** Iterates over encoded records and exposes the offsets of their keys and values. */
export class RecordCursor {
  keyAt = 0
  keyBytes = 0
  createRevision = 0
  modRevision = 0
  version = 0
  lease = 0
  valueAt = 0
  valueBytes = 0
  private readonly reader: ByteReader

  /** Begins at `at`. */
  constructor(bytes: Uint8Array, at: number) {
    this.reader = new ByteReader(bytes, at)
  }

  /** Goes to the next record. Throws `MalformedFrame`. */
  next(): void {
    const { reader } = this
    this.keyBytes = reader.uint()
    this.keyAt = reader.pass(this.keyBytes)
    this.createRevision = reader.uint()
    this.modRevision = reader.uint()
    this.version = reader.uint()
    this.lease = reader.uint()
    this.valueBytes = reader.uint()
    this.valueAt = reader.pass(this.valueBytes)
  }
}
