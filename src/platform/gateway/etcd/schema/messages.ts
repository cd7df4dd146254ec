/** The protobuf codecs of the etcd API's messages. protobufjs generates them from the schema tables. */
import protobuf from 'protobufjs/light.js'
import { EtcdLeaseIds } from '../../../../../execution/format/etcd-lease-codec.ts'
import { encodeHeaderAlone, encodeLeaseList, encodeRangeResponse, encodeSnapshotResponse } from './range-encoder.ts'
import { enumOf, enums, fieldsOf, messages } from './index.ts'
import type { Decoded, Encodable, FieldSpec, MessageName, WatchId } from './index.ts'

class NumberReader extends protobuf.BufferReader {
  override readonly discardUnknown: boolean = true
  leaseIds: EtcdLeaseIds = EtcdLeaseIds.none
}

/** etcd's API has no fields of these types, so their methods in the reader and the writer are free to handle ids. */
const leaseIdType = 'sint64'
const watchIdType = 'sint32'
const idTypes: Readonly<Record<string, string>> = { leaseId: leaseIdType, watchId: watchIdType }

class IdWriter extends protobuf.BufferWriter {
  leaseIds: EtcdLeaseIds = EtcdLeaseIds.none

  override [leaseIdType](storeId: number): protobuf.Writer {
    return this.int64(longOf(this.leaseIds.toEtcd(storeId)))
  }

  override [watchIdType](id: WatchId): protobuf.Writer {
    return this.int64(longOf(id))
  }
}

function longOf(id: number | bigint): number | protobuf.Long {
  return typeof id === 'number' ? id : { low: Number(id & 0xffff_ffffn), high: Number(id >> 32n), unsigned: false }
}

function readLeaseId(this: NumberReader): number {
  const start = this.pos
  const id = readSigned.call(this)
  return id === 0 || this.leaseIds.isEmpty ? id : this.leaseIds.toStore(exactSince(this, start))
}

function readWatchId(this: NumberReader): WatchId {
  const start = this.pos
  const id = readSigned.call(this)
  return Number.isSafeInteger(id) ? id : exactSince(this, start)
}

/** The `int64` that the reader has just read. */
function exactSince({ buf, pos }: NumberReader, start: number): bigint {
  const bits = buf.subarray(start, pos).reduceRight((high, byte) => (high << 7n) | BigInt(byte & 0x7f), 0n)
  return BigInt.asIntN(64, bits)
}

/** Reads `int64` and `uint64` as numbers, which are exact up to 2^53 and rounded above. */
Object.assign(NumberReader.prototype, {
  int64: readSigned,
  uint64: readUnsigned,
  [leaseIdType]: readLeaseId,
  [watchIdType]: readWatchId,
})

function readSigned(this: protobuf.Reader): number {
  let low = 0
  let high = 0
  for (let i = 0; i < 10; i++) {
    if (this.pos >= this.len) throw new RangeError('a number runs past the end')
    const byte = this.buf[this.pos++] as number
    const bits = byte & 0x7f
    if (i < 4) low |= bits << (7 * i)
    else if (i > 4) high |= bits << (7 * i - 32)
    else {
      low |= bits << 28
      high |= bits >>> 4
    }
    if (byte < 0x80) return high * 0x1_0000_0000 + (low >>> 0)
  }
  throw new RangeError('a number has more than ten bytes')
}

function readUnsigned(this: protobuf.Reader): number {
  const number = readSigned.call(this)
  return number < 0 ? number + 2 ** 64 : number
}

const noBytes = new Uint8Array(0)
const types = makeTypes()

function makeTypes(): ReadonlyMap<string, protobuf.Type> {
  const nested: Record<string, protobuf.IType | protobuf.IEnum> = {}
  for (const [name, names] of Object.entries(enums)) {
    nested[name] = { values: Object.fromEntries(names.map((value, number) => [value, number])) }
  }
  for (const name of Object.keys(messages)) nested[name] = descriptorOf(fieldsOf(name) ?? {})
  const root = protobuf.Root.fromJSON({ edition: 'proto3', nested } as protobuf.INamespace)
  root.resolveAll()
  return new Map(Object.keys(messages).map((name) => [name, withDefaults(root.lookupType(name), name)]))
}

function descriptorOf(table: Readonly<Record<string, FieldSpec>>): protobuf.IType {
  const fields: Record<string, protobuf.IField> = {}
  const exclusive: string[] = []
  for (const [field, [id, type, rule]] of Object.entries(table)) {
    fields[field] = { id, type: idTypes[type] ?? type, ...(rule === 'repeated' ? { rule } : {}) }
    if (rule === 'oneof') exclusive.push(field)
  }
  return { fields, ...(exclusive.length > 0 ? { oneofs: { which: { oneof: exclusive } } } : {}) }
}

/** Sets defaults: 0 for absent numbers and an empty array for absent bytes, in place of the defaults of protobufjs. */
function withDefaults(type: protobuf.Type, name: string): protobuf.Type {
  const prototype = type.ctor.prototype as unknown as Record<string, unknown>
  for (const [field, [, kind, rule]] of Object.entries(fieldsOf(name) ?? {})) {
    if (rule === 'repeated') continue
    if (rule === 'oneof') prototype[field] = null
    else if (kind === 'bytes') prototype[field] = noBytes
    else if (['int64', 'uint64', 'leaseId'].includes(kind) || enumOf(kind) !== undefined) prototype[field] = 0
  }
  return type
}

function typeOf(name: MessageName): protobuf.Type {
  const type = types.get(name)
  if (type === undefined) throw new TypeError(`there is no message ${name}`)
  return type
}

export interface MessageCodec<In, Out> {
  readonly name: MessageName
  /** Reads a message. Its byte fields are views into `bytes`. Throws an Error for bytes that are not a valid message. */
  decode(bytes: Uint8Array, leaseIds?: EtcdLeaseIds): In
  encode(message: Out, leaseIds?: EtcdLeaseIds): Uint8Array
}

/** Faster encoders for the most frequent messages, without protobufjs. */
const encoders: {
  readonly [Name in MessageName]?: (message: Encodable<Name>, leaseIds: EtcdLeaseIds) => Uint8Array | undefined
} = {
  RangeResponse: encodeRangeResponse,
  LeaseLeasesResponse: encodeLeaseList,
  SnapshotResponse: encodeSnapshotResponse,
  PutResponse: ({ header, prev_kv }) => (header && !prev_kv ? encodeHeaderAlone(header) : undefined),
}

export function codecOf<Name extends MessageName>(name: Name): MessageCodec<Decoded<Name>, Encodable<Name>> {
  const type = typeOf(name)
  const encodeFast = encoders[name]
  return {
    name,
    decode(bytes, leaseIds = EtcdLeaseIds.none) {
      const reader = new NumberReader(asBuffer(bytes))
      reader.leaseIds = leaseIds
      return type.decode(reader) as unknown as Decoded<Name>
    },
    encode(message, leaseIds = EtcdLeaseIds.none) {
      const encoded = encodeFast?.(message, leaseIds)
      if (encoded !== undefined) return encoded
      const writer = new IdWriter()
      writer.leaseIds = leaseIds
      return type.encode(message, writer).finish()
    },
  }
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
