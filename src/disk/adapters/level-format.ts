/**
 * Verifies the files of LevelDB by their checksums, which LevelDB itself ignores when it reads a table. The formats are
 * those of `doc/table_format.md` and `doc/log_format.md` of LevelDB. No byte is interpreted before its checksum is right,
 * except for a table's footer and the lengths in a log, which have none.
 *
 * The functions yield the number of bytes that they have verified, so that the caller can pause. They throw
 * `DataCorrupt` or `MalformedFrame`.
 */
import { ByteReader, NitroError, concatBytes, equalBytes } from '../../../base/index.ts'

const footerBytes = 48
const tableMagic = Uint8Array.of(0x57, 0xfb, 0x80, 0x8b, 0x24, 0x75, 0x47, 0xdb)
/** A byte for the compression and a checksum follow each block of a table. */
const blockTrailerBytes = 5
const logBlockBytes = 32_768
const logHeaderBytes = 7
const fragments = { full: 1, first: 2, middle: 3, last: 4 } as const

interface BlockHandle {
  readonly offset: number
  readonly size: number
}

/** Verifies every block of a table. */
export function* verifyTable(table: Uint8Array): Generator<number, void> {
  if (table.length < footerBytes || !equalBytes(table.subarray(-tableMagic.length), tableMagic))
    throw corrupt('its footer is wrong')
  const footer = new ByteReader(table, table.length - footerBytes)
  // The first index names the filter, and the second the blocks of records.
  for (const index of [readHandle(footer), readHandle(footer)]) {
    const stored = verifiedBlock(table, index)
    const isCompressed = table[index.offset + index.size] === 1
    for (const handle of handlesIn(isCompressed ? uncompress(stored) : stored))
      yield verifiedBlock(table, handle).length
  }
}

function readHandle(reader: ByteReader): BlockHandle {
  return { offset: varint(reader), size: varint(reader) }
}

function verifiedBlock(table: Uint8Array, { offset, size }: BlockHandle): Uint8Array {
  const end = offset + size
  if (
    end + blockTrailerBytes > table.length ||
    new ByteReader(table, end + 1).u32() !== checksum(table, offset, end + 1)
  )
    throw corrupt(`the block at ${offset} has a wrong checksum`)
  return table.subarray(offset, end)
}

function* handlesIn(index: Uint8Array): Generator<BlockHandle> {
  const restarts = new ByteReader(index, index.length - 4).u32()
  const reader = new ByteReader(index, 0, index.length - 4 * (restarts + 1))
  while (reader.remaining > 0) {
    varint(reader)
    const [keyBytes, valueBytes] = [varint(reader), varint(reader)]
    reader.raw(keyBytes)
    yield readHandle(new ByteReader(reader.raw(valueBytes)))
  }
}

/** Decodes Snappy (`format_description.txt` of that library). */
function uncompress(stored: Uint8Array): Uint8Array {
  const reader = new ByteReader(stored)
  const out = new Uint8Array(varint(reader))
  const number = (bytes: number): number => reader.raw(bytes).reduceRight((sum, byte) => sum * 256 + byte, 0)
  for (let at = 0; reader.remaining > 0;) {
    const tag = reader.u8()
    const kind = tag & 3
    const high = tag >> 2
    if (kind === 0) {
      const literal = reader.raw(1 + (high < 60 ? high : number(high - 59)))
      out.set(literal, at)
      at += literal.length
      continue
    }
    const end = at + (kind === 1 ? 4 + (high & 7) : 1 + high)
    const distance = kind === 1 ? 256 * (tag >> 5) + reader.u8() : number(kind === 2 ? 2 : 4)
    for (; at < end; at++) out[at] = out[at - distance] as number
  }
  return out
}

/** Verifies a write-ahead log or a manifest, and hands each record to `take`. The last record may still be being written. */
export function* verifyLog(log: Uint8Array, take?: (record: Uint8Array) => void): Generator<number, void> {
  let parts: Uint8Array[] = []
  for (let block = 0; block < log.length; block += logBlockBytes) {
    const blockEnd = block + logBlockBytes
    for (let at = block; at + logHeaderBytes <= Math.min(blockEnd, log.length);) {
      const header = new ByteReader(log, at)
      const [expected, length, kind] = [header.u32(), header.u16(), header.u8()]
      const end = at + logHeaderBytes + length
      if (end > log.length && end <= blockEnd) return
      if (end > blockEnd || checksum(log, at + logHeaderBytes - 1, end) !== expected)
        throw corrupt(`the record at ${at} has a wrong checksum`)
      if (kind === fragments.full || kind === fragments.first) parts = []
      parts.push(log.subarray(at + logHeaderBytes, end))
      if (kind === fragments.full || kind === fragments.last) take?.(concatBytes(parts))
      at = end
    }
    yield Math.min(logBlockBytes, log.length - block)
  }
}

/** The files that a database consists of. */
export class Manifest {
  /** The size of each table, by its number. */
  readonly tables: Map<number, number> = new Map()
  /** The number of the oldest write-ahead log that is needed. */
  logNumber = 0

  /** Applies one record of the manifest (`db/version_edit.cc` of LevelDB). It lists removed tables before added ones. */
  apply(edit: Uint8Array): void {
    const reader = new ByteReader(edit)
    const skipBytes = (): unknown => reader.raw(varint(reader))
    while (reader.remaining > 0) {
      const tag = varint(reader)
      if (tag === editTags.comparator) skipBytes()
      else if (tag === editTags.logNumber) this.logNumber = varint(reader)
      // A level, or the only field of the other tags.
      else varint(reader)
      if (tag === editTags.compactPointer) skipBytes()
      if (tag === editTags.deletedFile) this.tables.delete(varint(reader))
      if (tag !== editTags.newFile) continue
      this.tables.set(varint(reader), varint(reader))
      skipBytes()
      skipBytes()
    }
  }
}

const editTags = { comparator: 1, logNumber: 2, compactPointer: 5, deletedFile: 6, newFile: 7 } as const

function varint(reader: ByteReader): number {
  let value = 0
  for (let factor = 1; factor < 2 ** 64; factor *= 128) {
    const byte = reader.u8()
    value += (byte & 127) * factor
    if (byte < 128) return value
  }
  throw corrupt('a number is too long')
}

const crcTable = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1
  return crc
})

/** CRC-32C, masked as LevelDB stores it. */
function checksum(bytes: Uint8Array, start: number, end: number): number {
  let crc = -1
  for (let at = start; at < end; at++) crc = (crcTable[(crc ^ (bytes[at] as number)) & 255] as number) ^ (crc >>> 8)
  crc = ~crc
  return (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0
}

function corrupt(what: string): NitroError {
  return new NitroError('DataCorrupt', what)
}
