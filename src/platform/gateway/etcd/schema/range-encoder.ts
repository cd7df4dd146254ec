/**
 * A specialized protobuf encoder for etcd's `RangeResponse`, by far the largest message: one response can hold the
 * whole store. protobufjs allocates an object for each number, which blocks the thread for seconds at some 100 MB.
 * This encoder computes the length first and then writes everything once into a plain buffer. A `ByteWriter` checks its
 * capacity on each write, and takes twice as long for 100 records.
 */
import { RecordCursor } from '../../../../../execution/codec.ts'
import type { RangePage } from '../../../../../execution/codec.ts'
import { EtcdLeaseIds } from '../../../../../execution/format/etcd-lease-codec.ts'
import { storeToEtcd } from './revision.ts'
import type { Encodable } from './index.ts'

type KeyValue = Encodable<'KeyValue'>

/** Number and wire type of each field in one byte. The wire type is 0 for numbers and 2 for fields with a length. */
const tags = {
  header: 0x0a,
  clusterId: 0x08,
  memberId: 0x10,
  revision: 0x18,
  raftTerm: 0x20,
  record: 0x12,
  key: 0x0a,
  createRevision: 0x10,
  modRevision: 0x18,
  version: 0x20,
  value: 0x2a,
  lease: 0x30,
  more: 0x18,
  count: 0x20,
  leaseId: 0x08,
  blob: 0x1a,
  serverVersion: 0x22,
} as const

/** How many bytes longer a record can be than in the store: seven for tags, five for its length, one for each revision, and two for a lease of etcd. */
const growthBytesMax = 16
/** The most bytes that follow the records. */
const endBytesMax = 12
/** Two tags, a length and an id. */
const leaseBytesMax = 13

/** A buffer that is reused for answers that are sent at once; undefined while an answer is in it. */
let sharedBuffer: Buffer | undefined = Buffer.allocUnsafeSlow(64 * 1024)

/**
 * Answers with a page of the store. The next answer reuses the same memory, because separate memory for each long answer would make V8
 * collect the whole heap several times a second.
 *
 * The page is copied to the back of the buffer, and its records are moved one by one to the front. The gap between the two is as large as
 * the records can grow, so nothing is overwritten before it was read. Each value is moved once, within the same memory.
 */
export function replyWithPage(
  { bytes, length, more, count }: RangePage,
  header: Encodable<'ResponseHeader'>,
  to: { readonly reply: (message: Uint8Array, isLent: boolean) => void },
  leaseIds: EtcdLeaseIds = EtcdLeaseIds.none,
): void {
  const headBytes = headerBytes(header)
  const from = 1 + sizeOf(headBytes) + headBytes + length * growthBytesMax
  const size = from + bytes.length + endBytesMax
  const free = sharedBuffer
  const into = free !== undefined && size <= free.length ? free : Buffer.allocUnsafe(size)
  into.set(bytes, from)
  let at = putHeader(into, header, headBytes)
  const record = new RecordCursor(into, from)
  for (let left = length; left > 0; left--) {
    record.next()
    at = moveRecord(into, at, record, leaseIds.toEtcd(record.lease))
  }
  sharedBuffer = undefined
  try {
    to.reply(into.subarray(0, putEnd(into, at, more, count)), into === free)
  } finally {
    sharedBuffer = free
  }
}

function moveRecord(into: Buffer, from: number, record: RecordCursor, lease: number | bigint): number {
  const { keyAt, keyBytes, version, valueAt, valueBytes } = record
  const createRevision = storeToEtcd(record.createRevision)
  const modRevision = storeToEtcd(record.modRevision)
  const sizeBytes =
    lengthBytes(keyBytes) +
    fieldBytes(createRevision) +
    fieldBytes(modRevision) +
    fieldBytes(version) +
    lengthBytes(valueBytes) +
    fieldBytes(lease)
  let at = put(into, from, tags.record, sizeBytes)
  at = move(into, at, tags.key, keyAt, keyBytes)
  at = putNumber(into, at, tags.createRevision, createRevision)
  at = putNumber(into, at, tags.modRevision, modRevision)
  at = putNumber(into, at, tags.version, version)
  at = move(into, at, tags.value, valueAt, valueBytes)
  return putNumber(into, at, tags.lease, lease)
}

function move(into: Buffer, from: number, tag: number, source: number, length: number): number {
  if (length === 0) return from
  const at = put(into, from, tag, length)
  // For a few bytes, a loop costs less than the call.
  if (length > 32) into.copyWithin(at, source, source + length)
  else for (let i = 0; i < length; i++) into[at + i] = into[source + i] as number
  return at + length
}

/** Encodes an answer. Zero and empty fields are left out, because they are the defaults for the reader. */
export function encodeRangeResponse(
  { header, kvs = [], more, count = 0 }: Encodable<'RangeResponse'>,
  leaseIds: EtcdLeaseIds = EtcdLeaseIds.none,
): Buffer {
  const headBytes = header ? headerBytes(header) : 0
  const sizes = new Float64Array(kvs.length)
  let total = header === undefined || header === null ? 0 : 1 + sizeOf(headBytes) + headBytes
  for (const [at, kv] of kvs.entries()) {
    const bytes = recordBytes(kv, leaseIds)
    sizes[at] = bytes
    total += 1 + sizeOf(bytes) + bytes
  }
  total += (more === true ? 2 : 0) + fieldBytes(count)

  const into = Buffer.allocUnsafe(total)
  let at = 0
  if (header) at = putHeader(into, header, headBytes)
  for (const [index, kv] of kvs.entries()) {
    at = put(into, at, tags.record, sizes[index] as number)
    at = putRecord(into, at, kv, leaseIds)
  }
  putEnd(into, at, more === true, count)
  return into
}

export function encodeHeaderAlone(header: Encodable<'ResponseHeader'>): Buffer {
  const sizeBytes = headerBytes(header)
  const into = Buffer.allocUnsafe(1 + sizeOf(sizeBytes) + sizeBytes)
  putHeader(into, header, sizeBytes)
  return into
}

/** There is a lease for each key that expires, so this list can be as long as a range. */
export function encodeLeaseList(
  { header, leases = [] }: Encodable<'LeaseLeasesResponse'>,
  leaseIds: EtcdLeaseIds,
): Buffer | undefined {
  if (!header) return undefined
  const headBytes = headerBytes(header)
  const into = Buffer.allocUnsafe(1 + sizeOf(headBytes) + headBytes + leases.length * leaseBytesMax)
  let at = putHeader(into, header, headBytes)
  for (const { ID = 0 } of leases) {
    const end = putNumber(into, at + 2, tags.leaseId, leaseIds.toEtcd(ID))
    put(into, at, tags.record, end - at - 2)
    at = end
  }
  return into.subarray(0, at)
}

/** protobufjs would copy the blob each time that its buffer grows. */
export function encodeSnapshotResponse({
  header,
  remaining_bytes: remaining = 0,
  blob,
  version = '',
}: Encodable<'SnapshotResponse'>): Buffer | undefined {
  if (!header || remaining !== 0) return undefined
  const headBytes = headerBytes(header)
  const text = Buffer.from(version)
  const into = Buffer.allocUnsafe(1 + sizeOf(headBytes) + headBytes + bytesBytes(blob) + bytesBytes(text))
  putBytes(into, putBytes(into, putHeader(into, header, headBytes), tags.blob, blob), tags.serverVersion, text)
  return into
}

function headerBytes(header: Encodable<'ResponseHeader'>): number {
  const { cluster_id: clusterId = 0, member_id: memberId = 0, revision = 0, raft_term: raftTerm = 0 } = header
  return fieldBytes(clusterId) + fieldBytes(memberId) + fieldBytes(revision) + fieldBytes(raftTerm)
}

/** The header comes first. */
function putHeader(into: Buffer, header: Encodable<'ResponseHeader'>, sizeBytes: number): number {
  let at = put(into, 0, tags.header, sizeBytes)
  at = putNumber(into, at, tags.clusterId, header.cluster_id ?? 0)
  at = putNumber(into, at, tags.memberId, header.member_id ?? 0)
  at = putNumber(into, at, tags.revision, header.revision ?? 0)
  return putNumber(into, at, tags.raftTerm, header.raft_term ?? 0)
}

function putEnd(into: Buffer, from: number, more: boolean, count: number): number {
  return putNumber(into, putNumber(into, from, tags.more, more ? 1 : 0), tags.count, count)
}

function recordBytes(kv: KeyValue, leaseIds: EtcdLeaseIds): number {
  return (
    bytesBytes(kv.key) +
    fieldBytes(kv.create_revision ?? 0) +
    fieldBytes(kv.mod_revision ?? 0) +
    fieldBytes(kv.version ?? 0) +
    bytesBytes(kv.value) +
    fieldBytes(leaseIds.toEtcd(kv.lease ?? 0))
  )
}

function putRecord(into: Buffer, from: number, kv: KeyValue, leaseIds: EtcdLeaseIds): number {
  let at = putBytes(into, from, tags.key, kv.key)
  at = putNumber(into, at, tags.createRevision, kv.create_revision ?? 0)
  at = putNumber(into, at, tags.modRevision, kv.mod_revision ?? 0)
  at = putNumber(into, at, tags.version, kv.version ?? 0)
  at = putBytes(into, at, tags.value, kv.value)
  return putNumber(into, at, tags.lease, leaseIds.toEtcd(kv.lease ?? 0))
}

function bytesBytes(bytes: Uint8Array | undefined): number {
  return lengthBytes(bytes?.length ?? 0)
}

function lengthBytes(length: number): number {
  return length === 0 ? 0 : 1 + sizeOf(length) + length
}

function fieldBytes(value: number | bigint): number {
  if (typeof value === 'bigint') return 1 + Math.ceil(BigInt.asUintN(64, value).toString(2).length / 7)
  return value === 0 ? 0 : 1 + sizeOf(value)
}

/** How many bytes a number takes, with seven bits in each byte. For a negative number all 64 bits are written. */
function sizeOf(value: number): number {
  if (value >= 0 && value < 0x4000) return value < 0x80 ? 1 : 2
  let bytes = value < 0 ? 10 : 1
  for (let rest = value; rest >= 0x80; rest /= 0x80) bytes++
  return bytes
}

function putBytes(into: Buffer, at: number, tag: number, bytes: Uint8Array | undefined): number {
  if (bytes === undefined || bytes.length === 0) return at
  const from = put(into, at, tag, bytes.length)
  into.set(bytes, from)
  return from + bytes.length
}

function putNumber(into: Buffer, at: number, tag: number, value: number | bigint): number {
  return value === 0 ? at : put(into, at, tag, value)
}

function put(into: Buffer, from: number, tag: number, value: number | bigint): number {
  let at = from
  into[at++] = tag
  if (typeof value === 'bigint' || value < 0) return putBigInt(into, at, BigInt(value))
  let rest = value
  for (; rest > 0x7fff_ffff; rest = Math.floor(rest / 0x80)) into[at++] = (rest & 0x7f) | 0x80
  for (; rest >= 0x80; rest >>>= 7) into[at++] = (rest & 0x7f) | 0x80
  into[at++] = rest
  return at
}

function putBigInt(into: Buffer, from: number, value: bigint): number {
  let at = from
  let rest = BigInt.asUintN(64, value)
  for (; rest >= 0x80n; rest >>= 7n) into[at++] = Number(rest & 0x7fn) | 0x80
  into[at++] = Number(rest)
  return at
}
