/**
 * Message framing for streamed HTTP bodies: JSON lines, and Connect envelopes (one byte of flags, four bytes of length,
 * then the message).
 */
import { ByteWriter, emptyBytes } from '../../../../base/index.ts'
import { BodyDecoder } from './body-text.ts'
import { missingEncoding } from './decompress.ts'
import type { ReceivedMessage } from './decompress.ts'
import { invalid, tooLarge } from './errors.ts'

const headBytes = 5
const compressedFlag = 1
/** The flag of the last message, which has the error and the headers. */
export const endFlag = 2

export function envelope(flags: number, message: Uint8Array): Uint8Array {
  const bytes = Buffer.allocUnsafe(headBytes + message.length)
  bytes[0] = flags
  bytes.writeUInt32BE(message.length, 1)
  bytes.set(message, headBytes)
  return bytes
}

/** Splits a body into messages. */
export interface MessageSplitter {
  /** Consumes bytes and emits each complete message. Throws on invalid framing. */
  push(bytes: Buffer, take: (message: ReceivedMessage) => void): void
  /** Ends the body. Emits a last message that needs no terminator, or throws if the body is truncated. */
  end(take: (message: ReceivedMessage) => void): void
}

/** Buffers an incomplete message. */
class PartialMessage {
  private first: Buffer | undefined
  private more: ByteWriter | undefined

  get length(): number {
    return this.more?.length ?? this.first?.length ?? 0
  }

  add(bytes: Buffer): void {
    if (bytes.length === 0) return
    if (this.first === undefined) {
      this.first = bytes
      return
    }
    if (this.more === undefined) {
      this.more = new ByteWriter(this.first.length + bytes.length)
      this.more.raw(this.first)
    }
    this.more.raw(bytes)
  }

  take(): Buffer {
    const { first, more } = this
    this.first = undefined
    this.more = undefined
    return more === undefined
      ? (first ?? Buffer.alloc(0))
      : Buffer.from(more.bytes.buffer, more.bytes.byteOffset, more.length)
  }
}

/** Splits length-prefixed Connect envelopes. */
export class EnvelopeSplitter implements MessageSplitter {
  private readonly bytesMax: number
  private readonly partial = new PartialMessage()
  private neededBytes = headBytes
  private readonly compressed: ((message: Uint8Array) => ReceivedMessage) | undefined

  /** `compressed` wraps each message that is flagged so. */
  constructor(bytesMax: number, compressed?: (message: Uint8Array) => ReceivedMessage) {
    this.compressed = compressed
    this.bytesMax = bytesMax
  }

  push(chunk: Buffer, take: (message: ReceivedMessage) => void): void {
    this.partial.add(chunk)
    if (this.partial.length < this.neededBytes) return
    const bytes = this.partial.take()
    let at = 0
    this.neededBytes = headBytes
    while (bytes.length - at >= headBytes) {
      const length = this.lengthAt(bytes, at)
      const end = at + headBytes + length
      if (end > bytes.length) {
        this.neededBytes = headBytes + length
        break
      }
      const message = bytes.subarray(at + headBytes, end)
      if (bytes[at] !== compressedFlag) take(message)
      else if (this.compressed === undefined) throw missingEncoding()
      else take(this.compressed(message))
      at = end
    }
    this.partial.add(bytes.subarray(at))
  }

  end(): void {
    if (this.partial.length > 0) throw invalid('the body ends within a message')
  }

  private lengthAt(bytes: Buffer, at: number): number {
    const flags = bytes[at] as number
    if (flags > compressedFlag) throw invalid(`a message has unknown flags (${flags})`)
    const length = bytes.readUInt32BE(at + 1)
    if (length > this.bytesMax) throw tooLarge(this.bytesMax)
    return length
  }
}

/** Splits newline-delimited messages, as in JSON lines. */
export class LineSplitter implements MessageSplitter {
  private readonly bytesMax: number
  private readonly partial = new PartialMessage()
  private readonly decoder: BodyDecoder

  /** Throws if the charset is not supported. */
  constructor(bytesMax: number, charset?: string) {
    this.bytesMax = bytesMax
    this.decoder = new BodyDecoder(charset)
  }

  push(bytes: Buffer, take: (message: ReceivedMessage) => void): void {
    this.cut(Buffer.from(this.decoder.decode(bytes, false)), take)
  }

  end(take: (message: ReceivedMessage) => void): void {
    this.cut(Buffer.from(this.decoder.decode(emptyBytes, true)), take)
    this.pass(take)
  }

  private cut(chunk: Buffer, take: (message: ReceivedMessage) => void): void {
    let at = 0
    for (let end = chunk.indexOf(0x0a); end >= 0; end = chunk.indexOf(0x0a, at)) {
      if (end > at) this.partial.add(chunk.subarray(at, end))
      if (this.partial.length > 0) this.pass(take)
      at = end + 1
    }
    this.partial.add(chunk.subarray(at))
    if (this.partial.length > this.bytesMax) throw tooLarge(this.bytesMax)
  }

  private pass(take: (message: ReceivedMessage) => void): void {
    if (this.partial.length > this.bytesMax) throw tooLarge(this.bytesMax)
    const line = this.partial.take()
    if (line.some((byte) => byte !== 0x20 && byte !== 0x0d && byte !== 0x09)) take(line)
  }
}
