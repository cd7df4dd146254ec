/**
 * The file format of a client's offline document storage: a head, followed by checksummed items.
 *
 *   head   u32 magic `NSDF`, u8 format 1, blob name of the document
 *   item   u32 length, u32 checksum of the bytes, the bytes
 *
 * Items are appended one at a time, and each is synced before the next. A crash can therefore tear only the last item.
 * An invalid item of a list is read from its mirror. If that fails too, the rest is ignored, and reported as damage.
 */
import { ByteReader, ByteWriter, NitroError, checksum32, concatBytes, fromLatin1, latin1 } from '../../../base/index.ts'

const magic = 0x4644_534e
const format = 1
const itemHeadBytes = 8
/** A head is at most this long: names have at most 4,096 bytes. */
export const headBytesMax = 4_200

export interface FileContent {
  readonly name: string
  readonly items: readonly Uint8Array[]
  /** Where the next item goes. */
  readonly end: number
}

export function encodeItem(item: Uint8Array): Uint8Array {
  const out = new ByteWriter(itemHeadBytes + item.length)
  out.u32(item.length)
  out.u32(checksum32(item))
  out.raw(item)
  return out.take()
}

export function encodeFile(name: string, items: readonly Uint8Array[]): Uint8Array {
  return concatBytes([encodeHead(name), ...items.map(encodeItem)])
}

function encodeHead(name: string): Uint8Array {
  const out = new ByteWriter(16 + name.length)
  out.u32(magic)
  out.u8(format)
  out.blob(fromLatin1(name))
  return out.take()
}

/** Reads a file, or its beginning. Undefined if it is damaged from the start on. Throws `UnsupportedFormat`. */
export function decodeContent(bytes: Uint8Array): FileContent | undefined {
  const reader = new ByteReader(bytes)
  let name: string
  try {
    if (reader.u32() !== magic) return undefined
    const found = reader.u8()
    if (found !== format) {
      throw new NitroError('UnsupportedFormat', `a newer release has written documents of format ${found} here`)
    }
    name = latin1(reader.blob())
  } catch (error) {
    if (error instanceof NitroError && error.code === 'UnsupportedFormat') throw error
    return undefined
  }
  return itemsFrom(name, reader.at, bytes)
}

/**
 * Reads a list. Its mirror has the same items at the same offsets, but may lack any of them. Throws `UnsupportedFormat`.
 */
export function decodeList(name: string, bytes: Uint8Array, mirror: Uint8Array | undefined): FileContent | undefined {
  return mirror === undefined ? decodeContent(bytes) : itemsFrom(name, encodeHead(name).length, bytes, mirror)
}

function itemsFrom(name: string, start: number, bytes: Uint8Array, mirror?: Uint8Array): FileContent {
  const items: Uint8Array[] = []
  for (let end = start; ;) {
    // After a power failure, the mirror may be that of an earlier content. So it never extends an intact file.
    const item = itemAt(bytes, end) ?? (mirror && end !== bytes.length ? itemAt(mirror, end) : undefined)
    if (item === undefined) return { name, items, end }
    items.push(item)
    end += itemHeadBytes + item.length
  }
}

function itemAt(bytes: Uint8Array, at: number): Uint8Array | undefined {
  if (bytes.length - at < itemHeadBytes) return undefined
  const head = new ByteReader(bytes, at, at + itemHeadBytes)
  const start = at + itemHeadBytes
  const end = start + head.u32()
  return end <= bytes.length && checksum32(bytes, start, end) === head.u32() ? bytes.subarray(start, end) : undefined
}
