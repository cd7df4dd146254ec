/**
 * Writes the frames of an HTTP/2 connection. Frames are written immediately while there is room. Otherwise the streams
 * are served round-robin, one frame each, as fast as the client reads and flow control allows.
 */
import { flags, initialFrameBytes, frameTypes, initialWindowBytes } from './frames.ts'
import type { ErrorCode } from './frames.ts'
import type { HeaderBlock } from './header-block.ts'
import type { Http2Limits } from './limits.ts'
import { Queue } from './queue.ts'
import { Output } from './output.ts'
import type { BufferPool } from './output.ts'

/** A stream that has something to send. */
export interface PendingStream {
  /**
   * Sends one DATA frame, plus headers or trailers if due. Returns true if more data is pending and the stream's own
   * window is open.
   */
  flow(): boolean
}

/** Tells the client that the dynamic table is empty from here on (RFC 7541, section 4.2). */
const emptyTable = Uint8Array.of(0x20)

export class Sender {
  readonly output: Output
  /** The send window of the connection, in bytes. */
  window = initialWindowBytes
  /** The initial send window of a stream, in bytes. */
  streamWindow = initialWindowBytes
  frameBytesMax = initialFrameBytes
  /** Whether the transport can take more. */
  isOpen = true
  /** Unsent data of all streams, in bytes. Each stream counts for at most `limits.streamUnsentBytes`. */
  unsentBytes = 0
  /** Number of data frames that were not cut short by a window. Each allows the client one small window update. */
  wholeFrames = 0
  /** Whether the next header block must begin by saying that the table is empty. */
  mustEmptyTable = false
  private readonly limits: Http2Limits
  private readonly wake: () => void
  private readonly forRoom = new Queue<PendingStream>()
  private readonly forWindow = new Queue<PendingStream>()

  /** `wake` is called when there are bytes to take from `output`, and there were none before. */
  constructor(pool: BufferPool, limits: Http2Limits, wake: () => void) {
    this.output = new Output(pool)
    this.limits = limits
    this.wake = wake
  }

  /** Whether answers may be written. */
  get hasRoom(): boolean {
    return this.isOpen && this.output.sizeBytes < this.limits.outputBytes
  }

  /** Whether so much waits to be sent that no more requests should begin. */
  get isFull(): boolean {
    return this.unsentBytes >= this.limits.unsentBytes
  }

  /** Begins a frame. The frame's content has to follow. */
  frame(length: number, type: number, flags: number, stream: number): void {
    if (this.output.sizeBytes === 0) this.wake()
    this.output.frame(length, type, flags, stream)
  }

  headers(stream: number, block: HeaderBlock, isLast: boolean): void {
    const ends = isLast ? flags.endStream : 0
    const lead = this.mustEmptyTable ? emptyTable.length : 0
    const length = lead + block.length
    if (length > this.frameBytesMax) return this.longHeaders(stream, block, ends)
    this.frame(length, frameTypes.headers, flags.endHeaders | ends, stream)
    if (lead > 0) this.output.copy(emptyTable)
    this.mustEmptyTable = false
    this.output.copy(block)
  }

  private longHeaders(stream: number, block: HeaderBlock, ends: number): void {
    const whole = this.mustEmptyTable ? Buffer.concat([emptyTable, block]) : block
    this.mustEmptyTable = false
    for (let at = 0; at < whole.length; at += this.frameBytesMax) {
      const part = whole.subarray(at, at + this.frameBytesMax)
      const isEnd = at + part.length === whole.length ? flags.endHeaders : 0
      if (at === 0) this.frame(part.length, frameTypes.headers, ends, stream)
      else this.frame(part.length, frameTypes.continuation, isEnd, stream)
      this.output.copy(part)
    }
  }

  reset(stream: number, code: ErrorCode): void {
    this.frame(4, frameTypes.reset, 0, stream)
    this.output.u32(code)
  }

  windowUpdate(stream: number, bytes: number): void {
    this.frame(4, frameTypes.windowUpdate, 0, stream)
    this.output.u32(bytes)
  }

  goaway(lastStream: number, code: ErrorCode, why: string): void {
    const text = Buffer.from(why, 'latin1')
    this.frame(8 + text.length, frameTypes.goaway, 0, 0)
    this.output.u32(lastStream)
    this.output.u32(code)
    this.output.copy(text)
  }

  /** Sends a PING, or acknowledges the client's. */
  ping(content: Uint8Array, isAnswer: boolean): void {
    this.frame(content.length, frameTypes.ping, isAnswer ? flags.ack : 0, 0)
    this.output.copy(content)
  }

  /** Queues a stream until the connection allows it to send. */
  later(stream: PendingStream): void {
    const queue = this.window > 0 ? this.forRoom : this.forWindow
    queue.push(stream)
  }

  /**
   * Serves queued streams round-robin while there is room. Call it when the transport has drained or a window has
   * grown.
   */
  flow(): void {
    while (this.hasRoom) {
      const stream = this.forRoom.shift() ?? (this.window > 0 ? this.forWindow.shift() : undefined)
      if (stream === undefined) break
      if (stream.flow()) this.later(stream)
    }
  }
}
