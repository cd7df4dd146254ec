/** Splits a stream of consecutive JSON objects into the text of each object, for the etcd JSON API. */
import { ByteWriter } from '../../../../../base/index.ts'
import { RpcError } from '../../../../../net/grpc/index.ts'

const code = { quote: 0x22, backslash: 0x5c, open: 0x7b, close: 0x7d } as const

/**
 * Takes bytes and passes on every complete object. Each byte is examined only once, however small the received pieces are. An incomplete
 * object is held in a buffer that grows by doubling.
 */
export class JsonSplitter {
  private readonly bytesMax: number
  /** The beginning of an object that is not complete yet. */
  private held = new ByteWriter(0)
  private depth = 0
  private inText = false
  /** Whether the last byte was a backslash within a string. */
  private isEscaped = false

  /** An object may have at most `bytesMax` bytes. */
  constructor(bytesMax: number) {
    this.bytesMax = bytesMax
  }

  /** The text after the last complete object, without white space at its ends. */
  get rest(): string {
    return textOf(this.held.view()).trim()
  }

  /** Takes the next bytes. Throws RpcError for an object that is too long. */
  push(chunk: Buffer, take: (text: string) => void): void {
    let from = 0
    for (let at = 0; at < chunk.length; at++) {
      if (!this.endsWith(chunk[at] as number)) continue
      const text = this.join(chunk.subarray(from, at + 1))
      from = at + 1
      take(text)
    }
    if (from < chunk.length) this.hold(chunk.subarray(from))
  }

  /** Whether an object ends with this byte. */
  private endsWith(byte: number): boolean {
    if (this.inText) {
      if (this.isEscaped) this.isEscaped = false
      else if (byte === code.backslash) this.isEscaped = true
      else if (byte === code.quote) this.inText = false
      return false
    }
    if (byte === code.quote) this.inText = true
    else if (byte === code.open) this.depth++
    else if (byte === code.close && --this.depth <= 0) {
      this.depth = 0
      return true
    }
    return false
  }

  /** Returns the held bytes and `end` as text, and clears the held bytes. */
  private join(end: Buffer): string {
    if (this.held.length === 0) return textOf(end)
    this.hold(end)
    const text = textOf(this.held.view())
    this.held = new ByteWriter(0)
    return text
  }

  private hold(bytes: Buffer): void {
    if (this.held.length + bytes.length > this.bytesMax) {
      throw new RpcError('resourceExhausted', `a message of more than ${this.bytesMax} bytes`)
    }
    this.held.raw(bytes)
  }
}

function textOf({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, length).toString('utf8')
}
