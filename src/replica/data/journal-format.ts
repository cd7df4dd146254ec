/**
 * The format of the call journal, a file of pages. The first page has the header, and the others have records in any
 * order. Each record has its own checksum, so a torn or damaged sector costs only its own records.
 *
 *   header   u32 format, u32 closed, u32 boot, u32 count, count * (u32 version id, u32 fingerprint), u32 checksum
 *   record   u48 index, u16 position, u32 digest, u32 checksum; all zeros if unused
 */
import { checksum32, utf8 } from '../../../base/index.ts'
import type { Program } from '../../../execution/index.ts'

export const headerBytes = 4096
export const recordBytes = 16

/** Raise it when the digest of a call changes. It is part of each record's checksum, so older records are then ignored. */
const format = 1
const two32 = 2 ** 32

/** Describes the process that wrote the journal last. */
export interface JournalHeader {
  /** Whether the process synced and closed the journal. */
  readonly isClosed: boolean
  /** The checksum of `Files.bootId`; 0 if that is unknown, or if a write has failed. */
  readonly boot: number
  /** The checksum of the methods' source text, by {@link versionId}. */
  readonly fingerprints: ReadonlyMap<number, number>
}

export interface CallRecord {
  readonly index: number
  readonly position: number
  readonly digest: number
}

export function versionId(name: string, version: number): number {
  return checksum32(utf8(`${name} ${version}`))
}

export function fingerprintsOf(programs: readonly Program[]): ReadonlyMap<number, number> {
  return new Map(
    programs.map(({ name, version, methods }) => {
      const sources = Object.entries(methods).map(([method, run]) => `${method} ${String(run)}`)
      return [versionId(name, version), checksum32(utf8(JSON.stringify(sources.toSorted())))]
    }),
  )
}

export function encodeHeader({ isClosed, boot, fingerprints }: JournalHeader): Uint8Array {
  const words = [format, Number(isClosed), boot, fingerprints.size, ...[...fingerprints].flat()]
  const bytes = new Uint8Array(4 * words.length + 4)
  const view = new DataView(bytes.buffer)
  for (const [at, word] of words.entries()) view.setUint32(4 * at, word, true)
  view.setUint32(4 * words.length, checksum32(bytes, 0, 4 * words.length), true)
  return bytes
}

/** Returns undefined if the header is missing, damaged, or of another format. */
export function decodeHeader(file: Uint8Array): JournalHeader | undefined {
  const view = new DataView(file.buffer, file.byteOffset, file.length)
  const word = (at: number): number => view.getUint32(at, true)
  if (file.length < 16 || word(0) !== format) return undefined
  const end = 16 + 8 * word(12)
  if (end + 4 > file.length || word(end) !== checksum32(file, 0, end)) return undefined
  const fingerprints = new Map<number, number>()
  for (let at = 16; at < end; at += 8) fingerprints.set(word(at), word(at + 4))
  return { isClosed: word(4) === 1, boot: word(8), fingerprints }
}

export function writeRecord(view: DataView, at: number, index: number, position: number, digest: number): void {
  view.setUint32(at, index % two32, true)
  view.setUint16(at + 4, Math.floor(index / two32), true)
  view.setUint16(at + 6, position, true)
  view.setUint32(at + 8, digest, true)
  view.setUint32(at + 12, recordChecksum(view, at), true)
}

export function readRecord(view: DataView, at: number): CallRecord | 'unused' | 'damaged' {
  if (at + recordBytes > view.byteLength) return 'damaged'
  const index = view.getUint32(at, true) + view.getUint16(at + 4, true) * two32
  const checksum = view.getUint32(at + 12, true)
  if (index === 0 && checksum === 0) return 'unused'
  if (checksum !== recordChecksum(view, at)) return 'damaged'
  return { index, position: view.getUint16(at + 6, true), digest: view.getUint32(at + 8, true) }
}

/** Each step is invertible, so any damage within one word changes the sum. */
function recordChecksum(view: DataView, at: number): number {
  let sum = format
  for (let word = at; word < at + 12; word += 4) {
    sum = Math.imul(sum ^ view.getUint32(word, true), 0x9e3779b1)
    sum ^= sum >>> 15
  }
  return sum >>> 0
}
