/**
 * The HPACK decoder for HTTP/2 request headers (RFC 7541). The client adds headers to a dynamic table as it sends them,
 * and the decoder maintains an identical copy.
 */
import { emptyBytes, latin1 } from '../../base/index.ts'
import { ConnectionError, errorCodes } from './frames.ts'
import { HeaderField, HeaderList } from './header-list.ts'
import { readHuffman } from './huffman.ts'
import { HeaderCache } from './header-cache.ts'
import { staticTable } from './static-table.ts'

export interface HeaderDecoderOptions {
  /** Largest size of the dynamic table in bytes. Default 4,096, which the other side assumes. */
  readonly tableBytes?: number
  /** Largest size of a list of headers in bytes; headers beyond it are read, but not kept. */
  readonly listBytes?: number
}

/** Reads the header blocks of one connection. It must get all of them, in order. */
export class HeaderDecoder {
  private readonly tableBytesMax: number
  private readonly listBytesMax: number
  private readonly cache = new HeaderCache()
  /** The dynamic table. The newest header is last in this array, and has the first index after the static table. */
  private readonly table: HeaderField[] = []
  private sizeBytes = 0
  private tableBytes: number
  private bytes = emptyBytes
  private at = 0
  private end = 0

  constructor({ tableBytes = 4096, listBytes = Infinity }: HeaderDecoderOptions = {}) {
    this.tableBytesMax = tableBytes
    this.tableBytes = tableBytes
    this.listBytesMax = listBytes
  }

  /** Reads the block `bytes[at, end)`. Equal blocks may give the same list, while the table is unchanged. Throws ConnectionError. */
  read(bytes: Uint8Array, at: number, end: number): HeaderList {
    const known = this.cache.find(bytes, at, end)
    if (known !== undefined) return known
    this.bytes = bytes
    this.at = at
    this.end = end
    this.resize()
    const fields: HeaderField[] = []
    let listBytes = 0
    let changes = false
    while (this.at < end) {
      const first = bytes[this.at] as number
      if (first >= 0x40 && first < 0x80) changes = true
      const field = this.field(first)
      listBytes += field.sizeBytes
      if (listBytes <= this.listBytesMax) fields.push(field)
    }
    this.bytes = emptyBytes
    const list = new HeaderList(fields, listBytes > this.listBytesMax)
    if (changes) this.cache.clear()
    else this.cache.keep(bytes, at, end, list)
    return list
  }

  /** Reads the dynamic table size updates at the start of a block. */
  private resize(): void {
    while (this.at < this.end && ((this.bytes[this.at] as number) & 0xe0) === 0x20) {
      const size = this.number(0x1f)
      if (size > this.tableBytesMax) throw compressionError('the table is larger than allowed')
      this.tableBytes = size
      this.evict(0)
      this.cache.clear()
    }
  }

  private field(first: number): HeaderField {
    if (first >= 0x80) return this.entry(this.number(0x7f))
    if (first >= 0x40) return this.add(this.literal(0x3f))
    if (first >= 0x20) throw compressionError('the size of the table changes within a block')
    return this.literal(0x0f)
  }

  private literal(mask: number): HeaderField {
    const number = this.number(mask)
    const name = number === 0 ? this.text() : this.entry(number).name
    return new HeaderField(name, this.text())
  }

  private entry(number: number): HeaderField {
    const { length } = staticTable
    const field = number <= length ? staticTable[number - 1] : this.table[this.table.length - (number - length)]
    if (field === undefined) throw compressionError(`there is no header with the number ${number}`)
    return field
  }

  private add(field: HeaderField): HeaderField {
    this.evict(field.sizeBytes)
    if (field.sizeBytes > this.tableBytes) return field
    this.table.push(field)
    this.sizeBytes += field.sizeBytes
    return field
  }

  /** Removes the oldest headers until there is room for `bytes`. If `bytes` is more than the whole table, the table becomes empty. */
  private evict(bytes: number): void {
    while (this.sizeBytes + bytes > this.tableBytes) {
      const oldest = this.table.shift()
      if (oldest === undefined) return
      this.sizeBytes -= oldest.sizeBytes
    }
  }

  /** Reads a number that begins in the bits of `mask` (section 5.1). */
  private number(mask: number): number {
    let value = (this.bytes[this.at++] as number) & mask
    if (value < mask) return value
    for (let factor = 1; ; factor *= 128) {
      const byte = this.at < this.end ? (this.bytes[this.at++] as number) : -1
      // No valid number here has more than 28 bits.
      if (byte < 0 || factor > 2 ** 21) throw compressionError('a number has no end')
      value += (byte & 0x7f) * factor
      if (byte < 0x80) return value
    }
  }

  private text(): string {
    if (this.at >= this.end) throw compressionError('the block ends within a header')
    const isHuffman = (this.bytes[this.at] as number) >= 0x80
    const length = this.number(0x7f)
    const { bytes, at } = this
    if (length > this.end - at) throw compressionError('a text runs past the end')
    this.at += length
    if (!isHuffman) return latin1(bytes, at, this.at)
    const text = readHuffman(bytes, at, this.at)
    if (text === undefined) throw compressionError('a text is not in the code')
    return text
  }
}

function compressionError(what: string): ConnectionError {
  return new ConnectionError(errorCodes.compressionError, `header block: ${what}`)
}
