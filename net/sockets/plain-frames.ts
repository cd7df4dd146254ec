/**
 * A fast path for receiving WebSocket frames. Unfragmented binary messages that fit in one socket read are extracted
 * before the `ws` library sees them, because its stream-based receiver is expensive for small frames. Everything else
 * passes to `ws` unchanged, so only `ws` handles control frames, masks, fragments and errors.
 *
 * Order is preserved because both paths get whole frames: a frame is extracted only when the bytes passed to `ws` end
 * at a frame boundary.
 */
import type { Socket } from 'node:net'

/** First byte of a final binary frame: RFC 6455 section 5.2. */
const plainHead = 0x82
const pingHead = 0x89
const pongHead = 0x8a
const controlMaxBytes = 125
const maskBit = 0x80
const keyBytes = 4

export interface PlainFramesOptions {
  /** Whether the other side masks its frames. Frames that are not masked accordingly go to `ws`, which refuses them. */
  readonly masked: boolean
  /** Frames with longer payloads go to `ws`, which refuses them. */
  readonly maxBytes: number
  /** Takes a payload, which is a view of the bytes read. The calls are in order with the messages that `ws` delivers. */
  readonly deliver: (payload: Uint8Array) => void
}

/**
 * Sits between a socket and the `data` listeners that `ws` has added to it. Must be created before the socket delivers
 * any data.
 */
export class PlainFrames {
  private readonly socket: Socket
  private readonly options: PlainFramesOptions
  private readonly others: readonly ((chunk: Buffer) => void)[]
  /** The beginning of a frame whose header is not complete yet. */
  private held: Buffer | undefined
  /** Bytes still to come of a frame that goes to `ws`. */
  private passing = 0
  /** Whether all further bytes go to `ws`, because it may be in the middle of a message, or at the end of the connection. */
  private isBypassed = false

  constructor(socket: Socket, options: PlainFramesOptions) {
    this.socket = socket
    this.options = options
    this.others = socket.listeners('data') as ((chunk: Buffer) => void)[]
    socket.removeAllListeners('data')
    socket.on('data', this.read)
    socket.prependListener('close', this.end)
  }

  /**
   * When a paused socket closes, `ws` reads its remaining bytes directly, bypassing the listeners. It then needs the
   * partial header too.
   */
  private readonly end = (): void => {
    this.socket.off('data', this.read)
    if (this.held !== undefined) this.pass(this.held)
    this.held = undefined
  }

  private readonly read = (data: Buffer): void => {
    if (this.isBypassed) return this.pass(data)
    let chunk = data
    if (this.held !== undefined) {
      chunk = Buffer.concat([this.held, data])
      this.held = undefined
    }
    const { length } = chunk
    let at = 0
    // Bytes from this offset on still have to be passed to `ws`.
    let from = 0
    while (at < length && !this.isBypassed) {
      if (this.passing > 0) {
        const here = Math.min(this.passing, length - at)
        this.passing -= here
        at += here
        continue
      }
      const end = this.endOfHeader(chunk, at)
      if (end === 0) break
      const payload = this.plainLength(chunk, at, end)
      if (payload >= 0 && end + payload <= length) {
        if (at > from) this.pass(chunk.subarray(from, at))
        // Not the Buffer itself: its `slice` does not copy, and a receiver of a Uint8Array relies on a copy.
        this.options.deliver(new Uint8Array(chunk.buffer, chunk.byteOffset + end, payload))
        from = end + payload
        at = from
      } else this.give(chunk, at, end)
    }
    const upTo = this.isBypassed ? length : at
    if (upTo > from) this.pass(chunk.subarray(from, upTo))
    if (upTo < length) this.held = chunk.subarray(upTo)
  }

  /** The offset of the payload of the frame at `at`; 0 if its header is not complete. */
  private endOfHeader(chunk: Buffer, at: number): number {
    if (at + 2 > chunk.length) return 0
    const second = chunk[at + 1] as number
    const short = second & ~maskBit
    const lengthBytes = short < 126 ? 0 : short === 126 ? 2 : 8
    const end = at + 2 + lengthBytes + ((second & maskBit) === 0 ? 0 : keyBytes)
    return end > chunk.length ? 0 : end
  }

  /** The payload's length if the frame at `at` is a plain one; -1 for any other frame. */
  private plainLength(chunk: Buffer, at: number, end: number): number {
    if (chunk[at] !== plainHead || !this.hasExpectedMask(chunk, at)) return -1
    if (this.options.masked) for (let key = end - keyBytes; key < end; key++) if (chunk[key] !== 0) return -1
    const payload = payloadLength(chunk, at)
    return payload <= this.options.maxBytes ? payload : -1
  }

  private hasExpectedMask(chunk: Buffer, at: number): boolean {
    return (((chunk[at + 1] as number) & maskBit) !== 0) === this.options.masked
  }

  /** Gives the frame at `at` to `ws`: only this frame if it is complete in itself and valid, otherwise everything from here on. */
  private give(chunk: Buffer, at: number, end: number): void {
    const first = chunk[at] as number
    const payload = payloadLength(chunk, at)
    const isAlone =
      first === plainHead
        ? payload <= this.options.maxBytes
        : (first === pingHead || first === pongHead) && payload <= controlMaxBytes
    if (isAlone && this.hasExpectedMask(chunk, at)) this.passing = end - at + payload
    else this.isBypassed = true
  }

  private pass(chunk: Buffer): void {
    for (const other of this.others) other.call(this.socket, chunk)
  }
}

/** The payload's length of the frame whose header is at `at`. */
function payloadLength(chunk: Buffer, at: number): number {
  const short = (chunk[at + 1] as number) & ~maskBit
  if (short < 126) return short
  if (short === 126) return chunk.readUInt16BE(at + 2)
  return chunk.readUInt32BE(at + 2) * 0x1_0000_0000 + chunk.readUInt32BE(at + 6)
}
