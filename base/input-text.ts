/**
 * Decodes text that users supply in files or on standard input. Accepts UTF-8 and UTF-16, with or without a byte-order
 * mark. Other encodings are rejected with an error that names them, because a wrong guess would store garbled text.
 */
import { NitroError } from './errors.ts'

declare const TextDecoder: {
  new (
    label: string,
    options?: { fatal: boolean },
  ): { decode(bytes: Uint8Array, options?: { stream: boolean }): string }
}

/** The encoding that the first bytes show: a supported encoding, or the name of an unsupported one. */
type Kind = { readonly label: 'utf-8' | 'utf-16le' | 'utf-16be' } | { readonly other: string }

function kindOf(head: Uint8Array): Kind {
  const [a, b, c, d] = head
  if (a === 0xff && b === 0xfe) return c === 0 && d === 0 ? { other: 'UTF-32' } : { label: 'utf-16le' }
  if (a === 0xfe && b === 0xff) return { label: 'utf-16be' }
  if (a === 0x1f && b === 0x8b) return { other: 'compressed with gzip' }
  if (a === 0 && b === 0) return { other: 'UTF-32' }
  // All input here begins with ASCII characters. In UTF-16, every second byte of such characters is zero.
  if (a !== 0 && b === 0) return c === 0 ? { other: 'UTF-32' } : { label: 'utf-16le' }
  return { label: a === 0 && b !== undefined ? 'utf-16be' : 'utf-8' }
}

/** Decodes the whole input at once. Throws `InvalidArgument`, which says that `what` is not text, and in which line. */
export function decodeInput(bytes: Uint8Array, what: string): string {
  return new InputDecoder(bytes, what).end(bytes)
}

/** Decodes an input in pieces. Its first four bytes, `head`, show the encoding. */
export class InputDecoder {
  private readonly what: string
  private readonly label: string
  private readonly decoder: InstanceType<typeof TextDecoder>
  private line = 1

  constructor(head: Uint8Array, what: string) {
    const kind = kindOf(head)
    if ('other' in kind) throw new NitroError('InvalidArgument', `${what} is ${kind.other}, not UTF-8 text`)
    this.what = what
    this.label = kind.label
    this.decoder = new TextDecoder(kind.label, { fatal: true })
  }

  next(bytes: Uint8Array): string {
    return this.decode(bytes, true)
  }

  end(bytes: Uint8Array = new Uint8Array(0)): string {
    return this.decode(bytes, false)
  }

  private decode(bytes: Uint8Array, stream: boolean): string {
    let text: string
    try {
      text = this.decoder.decode(bytes, { stream })
    } catch (error) {
      throw this.unreadable(bytes, error)
    }
    this.line += newlines(text)
    // If files with byte-order marks were joined, there are marks at the beginning of later lines, too.
    return text.includes('\ufeff') ? text.replaceAll('\n\ufeff', '\n') : text
  }

  private unreadable(bytes: Uint8Array, cause: unknown): NitroError {
    // Skips the rest of a character that began in the previous chunk, because it is not an error by itself.
    const start = this.label === 'utf-8' ? bytes.findIndex((byte) => (byte & 0xc0) !== 0x80) : 0
    const text = new TextDecoder(this.label).decode(bytes.subarray(Math.max(0, start)))
    const line = this.line + newlines(text.slice(0, Math.max(0, text.indexOf('\ufffd'))))
    const why =
      this.label === 'utf-8'
        ? 'not UTF-8, but perhaps of a code page such as Windows-1252: save it as UTF-8'
        : 'damaged UTF-16: save it as UTF-8'
    return new NitroError('InvalidArgument', `${this.what}: line ${line} is ${why}`, { details: { line }, cause })
  }
}

function newlines(text: string): number {
  let count = 0
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) count++
  return count
}
