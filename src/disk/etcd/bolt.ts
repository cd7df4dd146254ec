/**
 * Reads a file of bbolt, the B+tree database in which etcd keeps its state. Only a few pages are in memory at a time.
 * All numbers are little-endian.
 *
 *   page            u64 id, u16 kind, u16 count of elements, u32 count of further pages that belong to it
 *   meta (0 and 1)  u32 magic, u32 version, u32 page size, u32 flags, bucket of all buckets, u64 free list,
 *                   u64 count of pages, u64 transaction, u64 FNV-1a of these fields
 *   branch element  u32 offset of the key from the element, u32 key length, u64 child page
 *   leaf element    u32 flags, u32 offset of the key from the element, u32 key length, u32 value length
 *   bucket          u64 root page, u64 sequence; if the root is 0, the bucket's only page follows
 */
import { compareBytes, latin1 } from '../../../base/index.ts'
import type { FileHandle, KvRecord, NitroError } from '../../../base/index.ts'
import { invalid, recordBytesMax } from '../snapshot/format.ts'

const magic = 0xed0cdaed
const version = 2
const kinds = { branch: 1, leaf: 2 } as const
const headerBytes = 16
const elementBytes = 16
const bucketBytes = 16
const metaEnd = headerBytes + 64
/** A tree with two children in each branch could not be this deep on any disk. */
const depthMax = 64
const pagesAtOnce = 16

interface Meta {
  readonly pageBytes: number
  readonly root: number
  readonly pages: number
  readonly transaction: number
}

/** Whether these first bytes of a file are those of a database. */
export function isBolt(start: Uint8Array): boolean {
  return start.length >= headerBytes + 4 && viewOf(start).getUint32(headerBytes, true) === magic
}

export class BoltFile {
  /** The size of the pages in use. */
  readonly sizeBytes: number
  /** How much has been read so far. */
  readBytes = 0
  private readonly file: FileHandle
  private readonly meta: Meta
  private buckets: Map<string, Uint8Array> | undefined

  private constructor(file: FileHandle, meta: Meta) {
    this.file = file
    this.meta = meta
    this.sizeBytes = meta.pages * meta.pageBytes
  }

  /** Throws `SnapshotInvalid`. */
  static async open(file: FileHandle): Promise<BoltFile> {
    // bbolt falls back to the older meta page if the newer one is damaged. Here that would lose writes unnoticed.
    const first = readMeta(await file.read(0, metaEnd))
    const second = readMeta(await file.read(first.pageBytes, metaEnd))
    const bolt = new BoltFile(file, second.transaction > first.transaction ? second : first)
    const size = await file.size()
    if (size < bolt.sizeBytes) throw invalid(`the file is cut: it has ${size} of ${bolt.sizeBytes} bytes`)
    return bolt
  }

  /** Throws `SnapshotInvalid`. */
  async has(name: string): Promise<boolean> {
    return (await this.bucket(name)) !== undefined
  }

  /** The records of a bucket in key order; none if there is no such bucket. Throws `SnapshotInvalid`. */
  async *records(name: string): AsyncIterable<KvRecord> {
    const bucket = await this.bucket(name)
    if (bucket === undefined) return
    if (bucket.length < bucketBytes) throw damaged(`the bucket ${name} is malformed`)
    const root = u64(viewOf(bucket), 0)
    yield* this.tree(root === 0 ? bucket.subarray(bucketBytes) : await this.page(root))
  }

  private async bucket(name: string): Promise<Uint8Array | undefined> {
    if (this.buckets === undefined) {
      this.buckets = new Map()
      for await (const [key, value] of this.tree(await this.page(this.meta.root))) this.buckets.set(latin1(key), value)
    }
    return this.buckets.get(name)
  }

  private async *tree(root: Uint8Array): AsyncIterable<KvRecord> {
    let previous: Uint8Array | undefined
    for await (const leaf of this.leaves(root, new Uint8Array(this.meta.pages), 0)) {
      for (const record of recordsOf(leaf)) {
        if (previous !== undefined && compareBytes(previous, record[0]) >= 0) throw damaged('records are out of order')
        previous = record[0]
        yield record
      }
    }
  }

  private async *leaves(page: Uint8Array, visited: Uint8Array, depth: number): AsyncGenerator<Uint8Array, void, void> {
    const elements = elementsOf(page)
    const view = viewOf(page)
    const kind = view.getUint16(8, true)
    if (kind === kinds.leaf) return yield page
    if (kind !== kinds.branch || depth > depthMax) throw damaged(`page ${u64(view, 0)} is no part of a tree`)
    const children = elements.map((at) => u64(view, at + 8))
    for (const id of children) {
      if (visited[id] === 1) throw damaged(`page ${id} is used twice`)
      visited[id] = 1
    }
    for (let at = 0; at < children.length; at += pagesAtOnce) {
      const pages = await Promise.all(children.slice(at, at + pagesAtOnce).map((id) => this.page(id)))
      for (const child of pages) yield* this.leaves(child, visited, depth + 1)
    }
  }

  private async page(id: number): Promise<Uint8Array> {
    const { pageBytes, pages } = this.meta
    if (id >= pages) throw damaged(`page ${id} lies beyond the end`)
    const first = await this.file.read(id * pageBytes, pageBytes)
    if (first.length < pageBytes || u64(viewOf(first), 0) !== id) throw damaged(`page ${id} was overwritten`)
    const count = 1 + viewOf(first).getUint32(12, true)
    if (id + count > pages || count * pageBytes > recordBytesMax) throw damaged(`page ${id} is too long`)
    this.readBytes += count * pageBytes
    return count === 1 ? first : this.file.read(id * pageBytes, count * pageBytes)
  }
}

function readMeta(page: Uint8Array): Meta {
  if (page.length < metaEnd) throw invalid('the file is cut within its first pages')
  const view = viewOf(page)
  const checksum = fnv1a(page.subarray(headerBytes, metaEnd - 8))
  if (!isBolt(page) || checksum !== view.getBigUint64(metaEnd - 8, true))
    throw damaged('a meta page has a wrong checksum')
  const pageBytes = view.getUint32(24, true)
  if (view.getUint32(20, true) !== version || pageBytes < 512) throw invalid('its database has an unknown format')
  return { pageBytes, root: u64(view, 32), pages: u64(view, 56), transaction: u64(view, 64) }
}

/** The offsets of a page's elements. */
function elementsOf(page: Uint8Array): number[] {
  const count = page.length < headerBytes ? 0 : viewOf(page).getUint16(10, true)
  if (headerBytes + count * elementBytes > page.length) throw damaged('a page has too many elements')
  return Array.from({ length: count }, (_, index) => headerBytes + index * elementBytes)
}

function recordsOf(leaf: Uint8Array): KvRecord[] {
  const view = viewOf(leaf)
  return elementsOf(leaf).map((at) => {
    const keyAt = at + view.getUint32(at + 4, true)
    const valueAt = keyAt + view.getUint32(at + 8, true)
    const end = valueAt + view.getUint32(at + 12, true)
    if (end > leaf.length) throw damaged('a record runs past the end of its page')
    return [leaf.subarray(keyAt, valueAt), leaf.subarray(valueAt, end)]
  })
}

export function fnv1a(bytes: Uint8Array): bigint {
  return bytes.reduce((hash, byte) => BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n), 0xcbf29ce484222325n)
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
}

function u64(view: DataView, at: number): number {
  return Number(view.getBigUint64(at, true))
}

export function damaged(what: string): NitroError {
  return invalid(`the file is damaged: ${what}`)
}
