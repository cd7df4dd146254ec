/** Splits the incoming bytes of an HTTP/2 connection into frames, after checking the connection preface. */
import { ConnectionError, errorCodes, initialFrameBytes, frameHeadBytes, preface } from './frames.ts'

/** Takes a frame whose content is `bytes[at, end)`. The bytes are never changed afterwards. */
export type FrameHandler = (type: number, flags: number, stream: number, bytes: Buffer, at: number, end: number) => void

const nothing = Buffer.alloc(0)

/** Reads a connection from its first byte. */
export class FrameReader {
  private readonly take: FrameHandler
  private prefaceBytes = 0
  /** The beginning of an incomplete frame. As soon as the frame's length is known, this buffer has that length. */
  private held = nothing
  private heldBytes = 0

  constructor(take: FrameHandler) {
    this.take = take
  }

  /** Reads more bytes. Throws ConnectionError, also one that `take` throws. */
  push(bytes: Buffer): void {
    let at = this.prefaceBytes < preface.length ? this.readPreface(bytes) : 0
    if (this.heldBytes > 0) at = this.complete(bytes, at)
    while (bytes.length - at >= frameHeadBytes) {
      const end = at + frameHeadBytes + lengthOf(bytes, at)
      if (end > bytes.length) break
      this.give(bytes, at, end)
      at = end
    }
    if (at < bytes.length) this.hold(bytes, at)
  }

  private readPreface(bytes: Buffer): number {
    let at = 0
    while (at < bytes.length && this.prefaceBytes < preface.length) {
      if (bytes[at++] !== preface[this.prefaceBytes++]) {
        throw new ConnectionError(errorCodes.protocolError, 'this is not HTTP/2')
      }
    }
    return at
  }

  /** Adds bytes to the incomplete frame. Returns the offset of the next frame. */
  private complete(bytes: Buffer, at: number): number {
    let next = at
    if (this.heldBytes < frameHeadBytes) {
      next += this.append(bytes, next, frameHeadBytes)
      if (this.heldBytes < frameHeadBytes) return next
    }
    const length = frameHeadBytes + lengthOf(this.held, 0)
    next += this.append(bytes, next, length)
    if (this.heldBytes < length) return next
    const { held } = this
    this.held = nothing
    this.heldBytes = 0
    this.give(held, 0, length)
    return next
  }

  /** Fills the incomplete frame up to `length` bytes, as far as there are bytes. Returns how many were added. */
  private append(bytes: Buffer, at: number, length: number): number {
    if (this.held.length < length) {
      const longer = Buffer.allocUnsafe(length)
      this.held.copy(longer, 0, 0, this.heldBytes)
      this.held = longer
    }
    const added = bytes.copy(this.held, this.heldBytes, at, at + length - this.heldBytes)
    this.heldBytes += added
    return added
  }

  private hold(bytes: Buffer, at: number): void {
    const isLengthKnown = bytes.length - at >= frameHeadBytes
    this.append(bytes, at, frameHeadBytes + (isLengthKnown ? lengthOf(bytes, at) : 0))
  }

  private give(bytes: Buffer, at: number, end: number): void {
    const stream = bytes.readUInt32BE(at + 5) & 0x7fff_ffff
    this.take(bytes[at + 3] as number, bytes[at + 4] as number, stream, bytes, at + frameHeadBytes, end)
  }
}

function lengthOf(bytes: Buffer, at: number): number {
  const length = bytes.readUIntBE(at, 3)
  if (length > initialFrameBytes) throw new ConnectionError(errorCodes.frameSizeError, `a frame has ${length} bytes`)
  return length
}
