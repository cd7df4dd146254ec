/**
 * Buffers outgoing HTTP/2 frames. They are written back to back into large pooled buffers, so that all frames of an
 * event loop turn are sent together. Long payloads are copied too, because one contiguous write is cheaper than a write
 * of many parts.
 */
import { frameHeadBytes } from './frames.ts'

/** The pool of output buffers that all connections share. A connection with nothing to send holds no buffer. */
export class BufferPool {
  private readonly firstBytes: number
  private readonly moreBytes: number
  private readonly keptBytesMax: number
  private readonly first: Buffer[] = []
  private readonly more: Buffer[] = []

  /**
   * The first buffer of a turn is small, since most connections have little to send. Every buffer fits at least a frame
   * header.
   */
  constructor(firstBytes = 8 * 1024, moreBytes = 64 * 1024, keptBytesMax = 8 << 20) {
    this.firstBytes = Math.max(firstBytes, frameHeadBytes)
    this.moreBytes = Math.max(moreBytes, frameHeadBytes)
    this.keptBytesMax = keptBytesMax
  }

  take(isFirst: boolean): Buffer {
    const free = isFirst ? this.first : this.more
    return free.pop() ?? Buffer.allocUnsafeSlow(isFirst ? this.firstBytes : this.moreBytes)
  }

  /** Returns a buffer to the pool. Nothing may read it afterwards. */
  giveBack(buffer: Buffer): void {
    const free = buffer.length === this.firstBytes ? this.first : this.more
    if (free.length * buffer.length < this.keptBytesMax) free.push(buffer)
  }
}

/** The output of one connection. */
export class Output {
  /** Number of bytes that wait to be taken. */
  sizeBytes = 0
  private readonly pool: BufferPool
  private chunks: Uint8Array[] = []
  /** `used`: buffers that are full. `leaving`: the buffers behind the result of the last `take`. */
  private used: Buffer[] = []
  private leaving: Buffer[] = []
  private buffer: Buffer | undefined
  private start = 0
  private at = 0

  constructor(pool: BufferPool) {
    this.pool = pool
  }

  /** Writes the head of a frame. The frame's content has to follow. */
  frame(length: number, type: number, flags: number, stream: number): void {
    const buffer = this.room(frameHeadBytes)
    const { at } = this
    buffer[at] = length >>> 16
    buffer[at + 1] = length >>> 8
    buffer[at + 2] = length
    buffer[at + 3] = type
    buffer[at + 4] = flags
    buffer[at + 5] = stream >>> 24
    buffer[at + 6] = stream >>> 16
    buffer[at + 7] = stream >>> 8
    buffer[at + 8] = stream
    this.at = at + frameHeadBytes
    this.sizeBytes += frameHeadBytes
  }

  u32(value: number): void {
    const buffer = this.room(4)
    buffer.writeUInt32BE(value, this.at)
    this.at += 4
    this.sizeBytes += 4
  }

  copy(bytes: Uint8Array): void {
    let from = 0
    this.sizeBytes += bytes.length
    while (from < bytes.length) {
      const buffer = this.room(1)
      const size = Math.min(bytes.length - from, buffer.length - this.at)
      buffer.set(size === bytes.length ? bytes : bytes.subarray(from, from + size), this.at)
      this.at += size
      from += size
    }
  }

  /** Returns and clears all pending output, in order. */
  take(): readonly Uint8Array[] {
    this.cut()
    const { chunks, buffer } = this
    if (buffer !== undefined) this.used.push(buffer)
    this.buffer = undefined
    this.leaving = this.used
    this.used = []
    this.chunks = []
    this.sizeBytes = 0
    return chunks
  }

  /** To be called after each {@link take}. `hasLeft`: the bytes taken have been sent already, so their memory can be used again. */
  taken(hasLeft: boolean): void {
    if (hasLeft) for (const buffer of this.leaving) this.pool.giveBack(buffer)
    this.leaving = []
  }

  /** Returns a buffer with room for this many bytes from `at` on. */
  private room(bytes: number): Buffer {
    const { buffer } = this
    if (buffer !== undefined && this.at + bytes <= buffer.length) return buffer
    this.cut()
    if (buffer !== undefined) this.used.push(buffer)
    const next = this.pool.take(buffer === undefined)
    this.buffer = next
    this.start = 0
    this.at = 0
    return next
  }

  private cut(): void {
    if (this.buffer !== undefined && this.at > this.start) this.chunks.push(this.buffer.subarray(this.start, this.at))
    this.start = this.at
  }
}
