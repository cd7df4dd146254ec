/**
 * The one place where the bytes of files, standard input and HTTP bodies become text. The encoding is the declared
 * charset, or else that of the byte order mark, or else UTF-8. Nothing is guessed, and invalid bytes are refused.
 *
 * The decoder is the library's, which follows the Encoding Standard on every runtime, and also reads the byte order mark.
 */
import { TextDecoder, getBOMEncoding } from '@exodus/bytes/encoding-lite.js'
import { NitroError, concatBytes, emptyBytes } from '../../base/index.ts'

/** Decodes one text, whole or in chunks, and drops its byte order mark. */
export class ChunkDecoder {
  private readonly charset: string | undefined
  private decoder: InstanceType<typeof TextDecoder> | undefined
  private held: Uint8Array = emptyBytes

  /** `charset` is a label of the Encoding Standard, in lower case. */
  constructor(charset?: string) {
    this.charset = charset
  }

  get encoding(): string {
    return this.decoder?.encoding ?? 'utf-8'
  }

  /** Throws a `TypeError` for bytes that are not valid in the encoding. */
  decode(chunk: Uint8Array, isLast: boolean): string {
    if (this.decoder !== undefined) return this.decoder.decode(chunk, { stream: !isLast })
    const head = this.held.length === 0 ? chunk : concatBytes([this.held, chunk])
    // The first chunk may end within a mark. An ASCII character is no part of one, so a lone Enter need not wait.
    if (!isLast && head.length < 2 && head.every((byte) => byte >= 0x80)) {
      this.held = head.slice()
      return ''
    }
    // The charset "utf-16" leaves the byte order to the mark (RFC 2781, section 4.3).
    const declared = this.charset === 'utf-16' ? undefined : this.charset
    this.decoder = new TextDecoder(declared ?? getBOMEncoding(head) ?? this.charset ?? 'utf-8', { fatal: true })
    return this.decoder.decode(head, { stream: !isLast })
  }
}

/** Decodes a file or standard input. Its errors are `InvalidArgument`, and name the input and the line. */
export class InputDecoder {
  private readonly name: string
  private readonly decoder: ChunkDecoder
  private line = 1
  private lastCharacter = ''

  constructor(name: string, charset?: string) {
    this.name = name
    this.decoder = new ChunkDecoder(charset)
  }

  decode(chunk: Uint8Array, isLast: boolean): string {
    let text: string
    try {
      text = this.decoder.decode(chunk, isLast)
    } catch (error) {
      // A later chunk may begin with the rest of a valid character.
      const whole = new TextDecoder(this.decoder.encoding).decode(chunk)
      const lossy = this.lastCharacter === '' ? whole : whole.replace(/^\ufffd+/, '')
      throw this.invalid(lossy, lossy.indexOf('\ufffd'), error)
    }
    // No text file has NUL, while UTF-16 without a mark would pass for UTF-8 that is full of it.
    if (text.includes('\0')) throw this.invalid(text, text.indexOf('\0'))
    this.line += newlines(text)
    // Files that were joined have their marks at the beginning of later lines.
    const before = this.lastCharacter
    this.lastCharacter = text.at(-1) ?? before
    return text.includes('\ufeff') ? (before + text).replaceAll('\n\ufeff', '\n').slice(before.length) : text
  }

  private invalid(text: string, at: number, cause?: unknown): NitroError {
    const line = this.line + newlines(text.slice(0, Math.max(0, at)))
    const message = `${this.name}: line ${line} is not valid text; save it as UTF-8`
    return new NitroError('InvalidArgument', message, { details: { line }, cause })
  }
}

/** Decodes a whole file. Throws as {@link InputDecoder} does. */
export function decodeInputSync(bytes: Uint8Array, name: string, charset?: string): string {
  return new InputDecoder(name, charset).decode(bytes, true)
}

function newlines(text: string): number {
  let count = 0
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) count++
  return count
}
