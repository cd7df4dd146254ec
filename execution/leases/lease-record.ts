/**
 * The stored form of a lease, which is also what is hashed.
 *
 *   key    'l', u64 big-endian id
 *   value  u8 format 1, uint ttlMs, uint deadline, 16 bytes: hash of the id and everything before
 *
 * A lease with an owner has format 2, and the owner's name after the deadline. An automatic lease has format 3: after the
 * deadline come the owner's name, which may be empty, and uint full deadline, which is 0 unless the lease is emptied.
 * An imported lease has format 4, with the fields of format 1.
 */
import { ByteReader, ByteWriter, NitroError, hash128Into, isNitroError } from '../../base/index.ts'
import type { Hash128 } from '../../base/index.ts'
import type { Lease } from './lease.ts'
import { damaged } from '../keys/record.ts'

const formats = { plain: 1, owned: 2, automatic: 3, imported: 4 } as const
const prefix = 0x6c
const idBytes = 8
const hashBytes = 16
const writer = new ByteWriter(64)
const lanes = new Uint32Array(4)

/** The key of a lease's stored record. */
export function leaseKey(id: number): Uint8Array {
  const key = new Uint8Array(1 + idBytes)
  key[0] = prefix
  for (let rest = id, at = idBytes; rest > 0; at--) {
    key[at] = rest & 0xff
    rest = Math.floor(rest / 0x100)
  }
  return key
}

/** Whether a stored record is a lease's. */
export function isLeaseKey(key: Uint8Array): boolean {
  return key[0] === prefix && key.length === 1 + idBytes
}

/** The hash of a lease's record. The next call overwrites it. */
export function hashLease(lease: Lease): Hash128 {
  write(lease)
  hash128Into(lanes, 0, writer.bytes, 0, writer.length)
  return lanes
}

export function encodeLease(lease: Lease): Uint8Array {
  for (const lane of hashLease(lease)) writer.u32(lane)
  return writer.bytes.slice(idBytes, writer.length)
}

/** A lease from its stored record. Throws `StateDamaged`, or `UnsupportedFormat` for an intact record of another version. */
export function decodeLease(key: Uint8Array, value: Uint8Array): Lease {
  const end = value.length - hashBytes
  if (end < 0) throw damaged('a lease record is too short')
  const id = new DataView(key.buffer, key.byteOffset, key.length).getBigUint64(1)
  if (id < 1n || id > BigInt(Number.MAX_SAFE_INTEGER)) throw damaged('a lease record has an impossible id')
  writer.clear()
  writer.u64(Number(id))
  writer.raw(value.subarray(0, end))
  hash128Into(lanes, 0, writer.bytes, 0, writer.length)
  const stored = new ByteReader(value, end)
  for (const lane of lanes) if (stored.u32() !== lane) throw damaged('a lease record has a wrong checksum')
  try {
    return read(Number(id), new ByteReader(value, 0, end))
  } catch (thrown) {
    if (isNitroError(thrown, 'MalformedFrame')) throw damaged(`a lease record: ${thrown.message}`)
    throw thrown
  }
}

function formatOf({ kind, owner, isImported }: Lease): number {
  if (kind !== 'ordinary') return formats.automatic
  if (isImported) return formats.imported
  return owner === '' ? formats.plain : formats.owned
}

function hasOwner(format: number): boolean {
  return format === formats.owned || format === formats.automatic
}

function write(lease: Lease): void {
  const format = formatOf(lease)
  writer.clear()
  writer.u64(lease.id)
  writer.u8(format)
  writer.uint(lease.ttlMs)
  writer.uint(lease.deadline)
  if (hasOwner(format)) writer.latin1(lease.owner)
  if (format === formats.automatic) writer.uint(lease.fullDeadline)
}

function read(id: number, reader: ByteReader): Lease {
  const format = reader.u8()
  if (format < formats.plain || format > formats.imported)
    throw new NitroError('UnsupportedFormat', `lease record of format ${format}`)
  const ttlMs = reader.uint()
  const deadline = reader.uint()
  const owner = hasOwner(format) ? reader.latin1() : ''
  const fullDeadline = format === formats.automatic ? reader.uint() : 0
  reader.finish()
  const automaticKind = fullDeadline === 0 ? 'automatic' : 'emptied'
  const kind = format === formats.automatic ? automaticKind : 'ordinary'
  return { kind, id, ttlMs, deadline, fullDeadline, owner, isImported: format === formats.imported }
}
