/** The tar format (POSIX.1-2001, with the long names of pax and of GNU), as far as code needs it: files, directories and links. */
import { NitroError } from '../../../../base/index.ts'

export interface TarEntry {
  readonly type: 'file' | 'directory' | 'link'
  readonly path: string
  readonly bytes: number
  readonly isExecutable: boolean
  /** Where a link leads. */
  readonly target: string
}

const block = 512
const nameBytes = 100
/** Of a header with long names. */
const extensionBytesMax = 1 << 16
const typeFlags = { file: '0', directory: '5', link: '2' } as const

/** What ends an archive. */
export const tarEnd: Buffer = Buffer.alloc(2 * block)

/** What follows a content of this length. */
export function paddingAfter(bytes: number): Buffer {
  return Buffer.alloc((block - (bytes % block)) % block)
}

/** What precedes the content. It has no time and no owner, so equal folders give equal bytes. */
export function headerOf({ type, path, bytes, isExecutable, target }: TarEntry): Buffer {
  const long = Object.entries({ path, linkpath: target }).filter(([, text]) => Buffer.byteLength(text) > nameBytes)
  const own = header(typeFlags[type], path, bytes, isExecutable || type !== 'file' ? 0o755 : 0o644, target)
  if (long.length === 0) return own
  const records = Buffer.from(long.map(([name, text]) => paxRecord(name, text)).join(''))
  return Buffer.concat([header('x', 'pax', records.length, 0o644, ''), records, paddingAfter(records.length), own])
}

/** A record begins with its length, in which the digits of that length count. */
function paxRecord(name: string, text: string): string {
  const rest = ` ${name}=${text}\n`
  const bytes = Buffer.byteLength(rest)
  return `${bytes + String(bytes + String(bytes).length).length}${rest}`
}

function header(flag: string, path: string, bytes: number, mode: number, target: string): Buffer {
  const out = Buffer.alloc(block)
  const octal = (at: number, digits: number, value: number): number =>
    out.write(value.toString(8).padStart(digits, '0'), at)
  out.write(path, 0, nameBytes)
  for (const [at, value] of [mode, 0, 0].entries()) octal(100 + 8 * at, 7, value)
  octal(124, 11, bytes)
  octal(136, 11, 0)
  out.write(flag, 156)
  out.write(target, 157, nameBytes)
  out.write('ustar\x0000', 257)
  octal(148, 6, checksumOf(out))
  return out
}

function checksumOf(bytes: Buffer): number {
  return bytes.reduce((sum, byte, at) => sum + (at >= 148 && at < 156 ? 0x20 : byte), 0)
}

/** Reads an archive entry by entry, with one chunk of it in memory. All methods throw `BuildFailed` for what is no such archive. */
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
      const head = await this.whole(block)
      if (head.every((byte) => byte === 0)) return undefined
      const number = (at: number, length: number): number => Number.parseInt(textAt(head, at, length), 8)
      const bytes = number(124, 12)
      const flag = textAt(head, 156, 1) || typeFlags.file
      if (number(148, 8) !== checksumOf(head) || !(bytes >= 0)) throw malformed('a header is damaged')
      if ('xgLK'.includes(flag)) {
        if (bytes > extensionBytesMax) throw malformed('a name is too long')
        const content = await this.whole(bytes)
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

  private async whole(bytes: number): Promise<Buffer> {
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
