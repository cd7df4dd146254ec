/**
 * The keys in which the sync program (locks, semaphores, elections) keeps its state. They are part of the versioned key
 * space and begin with a zero byte; only this program may change them. So history, watches, snapshots, the hash and
 * leases work for them as for every other key.
 *
 *   entry  00 's' u8 kind, u16 length, namespace, u16 length, name, u64 sequence   one acquisition (sync-entry.ts), attached to its lease
 *   cell   00 'c' u8 kind, u16 length, namespace, u16 length, name                 a small value that outlives every lease
 *   mark   00 'x' u64 lease, 16 bytes acquire id                                   a cancel that came before its acquire
 *
 * Integers are big-endian, so the entries of one resource are adjacent, in the order in which they were enqueued.
 */
import { ByteReader, fromLatin1, isNitroError, keyTags, latin1, prefixEnd } from '../../base/index.ts'
import type { KeyRange } from './kv-codec.ts'

/** Bytes of an acquire id. */
export const acquireIdBytes = 16

const entryTag = `\0${keyTags.syncEntry}`
const cellTag = `\0${keyTags.syncCell}`
const markTag = `\0${keyTags.syncMark}`

/** A resource that can be held. The kind separates resources with the same name; the namespace separates applications. */
export interface SyncResource {
  /** 1 to 255; one of {@link syncKinds}, unless a newer version has made the resource. */
  readonly kind: number
  readonly namespace: Uint8Array
  readonly name: Uint8Array
}

/** The parts of an entry's key. */
export interface SyncKey extends SyncResource {
  /** The revision at which the entry was enqueued; its place in the order of arrival. */
  readonly sequence: number
}

/** The uses of resources. The machine treats all kinds alike. Numbers are part of the format and never reused. */
export const syncKinds = {
  lock: 1,
  rwlock: 2,
  semaphore: 3,
  leader: 4,
  barrier: 5,
  doubleBarrier: 6,
  latch: 7,
  once: 8,
  assign: 9,
  // 10 is taken by the grants with which scheduled jobs read the time (`src/sync/cluster-clock.ts`).
} as const

/** The key of an entry. */
export function syncKey(resource: SyncResource, sequence: number): Uint8Array {
  return fromLatin1(entryName(resourceName(resource), sequence))
}

/** The keys of all entries of a resource, for a watch. */
export function syncRange(resource: SyncResource): KeyRange {
  const start = entryTag + resourceName(resource)
  return { start: fromLatin1(start), end: fromLatin1(prefixEnd(start) ?? start) }
}

/** The key of a resource's cell, for a watch. */
export function syncCellKey(resource: SyncResource): Uint8Array {
  return fromLatin1(cellName(resourceName(resource)))
}

/** The keys of all cells of one kind. */
export function syncCellRange(kind: number): KeyRange {
  const start = cellTag + String.fromCharCode(kind)
  return { start: fromLatin1(start), end: fromLatin1(prefixEnd(start) ?? start) }
}

/** The resource that a cell's key belongs to. */
export function decodeSyncCellKey(key: Uint8Array): SyncResource {
  return resourceOf(latin1(key).slice(cellTag.length))
}

/** The parts of an entry's key; undefined for any other key. */
export function decodeSyncKey(key: Uint8Array): SyncKey | undefined {
  if (!isEntryKey(key, 0)) return undefined
  try {
    const view = new DataView(key.buffer, key.byteOffset, key.length)
    const reader = new ByteReader(key, 2)
    const kind = reader.u8()
    const namespace = reader.raw(bigEndian16(reader))
    const name = reader.raw(bigEndian16(reader))
    const sequence = Number(view.getBigUint64(reader.at))
    reader.raw(8)
    reader.finish()
    return { kind, namespace, name, sequence }
  } catch (thrown) {
    if (isNitroError(thrown, 'MalformedFrame') || thrown instanceof RangeError) return undefined
    throw thrown
  }
}

/** A resource as one string, which no other resource has. */
export function resourceName({ kind, namespace, name }: SyncResource): string {
  const parts = [namespace, name].map((part) => unsigned(part.length, 2) + latin1(part))
  return String.fromCharCode(kind) + parts.join('')
}

/** The resource of a string that {@link resourceName} made. */
export function resourceOf(resource: string): SyncResource {
  const nameAt = 3 + length16(resource, 1)
  const namespace = fromLatin1(resource.slice(3, nameAt))
  return { kind: resource.charCodeAt(0), namespace, name: fromLatin1(resource.slice(nameAt + 2)) }
}

/** The key of an entry; the resource is given as a string. */
export function entryName(resource: string, sequence: number): string {
  return entryTag + resource + unsigned(sequence, 8)
}

/** The key of a cell; the resource is given as a string. */
export function cellName(resource: string): string {
  return cellTag + resource
}

/** The key of a mark. */
export function markName(lease: number, acquireId: string): string {
  return markTag + unsigned(lease, 8) + acquireId
}

/** Whether a key is a mark. */
export function isMark(key: string): boolean {
  return key.startsWith(markTag)
}

export const entryBounds = [entryTag, '\0t'] as const

export const cellBounds = [cellTag, '\0d'] as const

/** Whether the key at `at` in the bytes of a block is an entry's. */
export function isEntryKey(bytes: Uint8Array, at: number): boolean {
  return bytes[at] === 0 && bytes[at + 1] === 0x73
}

function unsigned(value: number, bytes: number): string {
  let text = ''
  for (let rest = value, i = 0; i < bytes; i++, rest = Math.floor(rest / 0x100)) {
    text = String.fromCharCode(rest % 0x100) + text
  }
  return text
}

function length16(text: string, at: number): number {
  return text.charCodeAt(at) * 0x100 + text.charCodeAt(at + 1)
}

function bigEndian16(reader: ByteReader): number {
  return reader.u8() * 0x100 + reader.u8()
}
