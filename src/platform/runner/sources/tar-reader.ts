/**
 * Reads the files, directories and symbolic links of an untrusted tar archive, with the long names of pax and GNU.
 *
 * The package tar-stream (3.3) is not used here. It reads past the end of an archive, hangs on some damaged sizes, and
 * takes quadratic time on large pax headers. Guarding it would take a parser of the headers, which this file is.
 */
import { NitroError } from '../../../../base/index.ts'
import { blockBytes, checksumOf, nameBytes, paddingAfter, typeFlags } from './tar.ts'
import type { TarEntry } from './tar.ts'

/** The largest extended header, which holds long names. */
const extensionBytesMax = 1 << 16

/** Reads an archive entry by entry, with one chunk of it in memory. All methods throw `BuildFailed` for a damaged archive. */
export class TarReader {
  private readonly chunks: AsyncIterator<Buffer>
  private rest: Buffer = Buffer.alloc(0)

  constructor(chunks: AsyncIterable<Buffer>) {
    this.chunks = chunks[Symbol.asyncIterator]()
  }

  /** Undefined at the end. The {@link content} of an entry must be read before the next one. */
  async next(): Promise<TarEntry | undefined> {
    const long = new Map<string, string>()
    for (;;) {
      const head = await this.readAll(blockBytes)
      if (head.every((byte) => byte === 0)) return undefined
      const number = (at: number, length: number): number => Number.parseInt(textAt(head, at, length), 8)
      const bytes = number(124, 12)
      const flag = textAt(head, 156, 1) || typeFlags.file
      if (number(148, 8) !== checksumOf(head) || !(bytes >= 0)) throw malformed('a header is damaged')
      if ('xgLK'.includes(flag)) {
        if (bytes > extensionBytesMax) throw malformed('a name is too long')
        const content = await this.readAll(bytes)
        if (flag === 'x') for (const [name, text] of paxRecords(content)) long.set(name, text)
        else if (flag !== 'g') long.set(flag === 'L' ? 'path' : 'linkpath', textAt(content, 0, bytes))
        continue
      }
      const prefix = textAt(head, 257, 6) === 'ustar' ? textAt(head, 345, 155) : ''
      const path = long.get('path') ?? (prefix === '' ? '' : `${prefix}/`) + textAt(head, 0, nameBytes)
      const type = (['file', 'directory', 'link'] as const).find((one) => typeFlags[one] === flag)
      if (type === undefined) throw malformed(`${path} is neither a file, a directory nor a symbolic link`)
      const target = long.get('linkpath') ?? textAt(head, 157, nameBytes)
      return { type, path, target, bytes: type === 'file' ? bytes : 0, isExecutable: (number(100, 8) & 0o100) !== 0 }
    }
  }

  async *content(bytes: number): AsyncGenerator<Buffer> {
    yield* this.take(bytes)
    for await (const _ of this.take(paddingAfter(bytes).length)) continue
  }

  private async readAll(bytes: number): Promise<Buffer> {
    const parts: Buffer[] = []
    for await (const part of this.content(bytes)) parts.push(part)
    return Buffer.concat(parts)
  }

  private async *take(bytes: number): AsyncGenerator<Buffer> {
    for (let left = bytes; left > 0;) {
      if (this.rest.length === 0) {
        const next = await this.chunks.next()
        if (next.done === true) throw malformed('it ends too early')
        this.rest = next.value
      }
      const part = this.rest.subarray(0, left)
      this.rest = this.rest.subarray(part.length)
      left -= part.length
      yield part
    }
  }
}

function textAt(bytes: Buffer, at: number, length: number): string {
  const field = bytes.subarray(at, at + length)
  const end = field.indexOf(0)
  return field.toString('utf8', 0, end < 0 ? length : end)
}

function* paxRecords(content: Buffer): Generator<readonly [name: string, text: string]> {
  for (let at = 0; at < content.length;) {
    const length = Number.parseInt(content.toString('latin1', at, at + 8), 10)
    const [, name, text = ''] = /^\d+ ([^=]+)=(.*)\n$/s.exec(content.toString('utf8', at, at + length)) ?? []
    if (name === undefined) throw malformed('a long name is damaged')
    if (name === 'path' || name === 'linkpath') yield [name, text]
    at += length
  }
}

function malformed(why: string): NitroError {
  return new NitroError('BuildFailed', `the archive can't be unpacked: ${why}`)
}
