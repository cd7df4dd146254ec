/**
 * Takes the stored blocks of keys and documents apart, and builds others with valid checksums, as a Byzantine member
 * can. `execution/keys/blocks.ts` and `record.ts` have the formats.
 */
import { ByteReader, ByteWriter, concatBytes, hash128, latin1 } from '../../../base/index.ts'
import type { KvRecord } from '../../../base/index.ts'

export interface StoredRecord {
  readonly key: string
  readonly version: number
  bytes: Uint8Array
  /** The revision that replaced the record, or 0 if the block notes none. */
  until: number
}

/** The records of a block; none for any other part of a state. */
export function recordsIn([key, block]: KvRecord): StoredRecord[] {
  if (key.length !== 9 || !latin1(key).startsWith('b\0\0\0\0')) return []
  const reader = new ByteReader(block, 2)
  const endings = reader.u16()
  const length = reader.u32()
  reader.pass(8)
  const records = Array.from({ length }, () => {
    const bytes = reader.raw(new ByteReader(block, reader.at).u32())
    const keyEnd = 56 + new ByteReader(bytes, 8).u16()
    return { key: latin1(bytes, 56, keyEnd), version: new ByteReader(bytes, 32).u64(), bytes, until: 0 }
  })
  for (let left = endings; left > 0; left--) (records[reader.u32()] as StoredRecord).until = reader.u64()
  return records
}

/** The block to store under `key`. */
export function blockOf(key: Uint8Array, records: readonly StoredRecord[]): Uint8Array {
  const head = new ByteWriter()
  head.u16(1)
  head.u16(records.filter(({ until }) => until !== 0).length)
  head.u32(records.length)
  head.raw(key.subarray(1).toReversed())
  const endings = new ByteWriter()
  for (const [at, { until }] of records.entries()) {
    if (until === 0) continue
    endings.u32(at)
    endings.u64(until)
  }
  const bodies = records.map(({ bytes }) => bytes)
  const trailer = hashOf(concatBytes([head.view(), ...bodies.map(hashOf), endings.view()]))
  return concatBytes([head.view(), ...bodies, endings.view(), trailer])
}

function hashOf(bytes: Uint8Array): Uint8Array {
  const writer = new ByteWriter(16)
  for (const lane of hash128(bytes)) writer.u32(lane)
  return writer.take()
}
