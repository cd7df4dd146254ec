/** The request half of a stream: passes it to a listener, limits how much the client may send, and checks its announced length. */
import { ByteWriter } from '../../base/index.ts'
import type { HeaderList } from './header-list.ts'
import type { Http2Limits } from './limits.ts'
import type { Sender } from './sender.ts'

/** Hears what a client sends on a stream. No method is called after `gone`, or after the answer was finished. */
export interface StreamListener {
  /** A part of the body. It is a view into a larger buffer, which is never changed. */
  data(bytes: Buffer): void
  /** The request is complete. */
  end(trailers: HeaderList | undefined): void
  /** The client has given the stream up, or is gone, before the answer was finished. */
  gone(): void
  /** There is room for more of the answer. Only called after it was asked for. */
  room(): void
}

/** What the receiving half of a stream needs from its connection. */
export interface IncomingHome {
  readonly sender: Sender
  readonly limits: Http2Limits
  /** Bytes that the client may send on a new stream before any of them are taken. */
  readonly streamCredit: number
  /** Lets the client send this many more bytes on the connection. */
  giveBack(bytes: number): void
  /** The request is complete: calls {@link Incoming.tellEnd} at the right time. */
  end(request: Incoming): void
}

export class Incoming {
  /** Whether the client has finished the request, or the rest of the request is not wanted. */
  hasEnded = false
  listener: StreamListener | undefined
  private readonly id: number
  private readonly home: IncomingHome
  private isPaused = false
  /** Data that arrived while there was no listener, or during a pause. */
  private held: ByteWriter | undefined
  private trailers: HeaderList | undefined
  private hasToldEnd = false
  /** Whether the answer was finished, so that the listener hears nothing more. */
  private isSilent = false
  /** `credit`: bytes that the client may still send. `owed`: bytes that were taken and that the client has not been told of. */
  private credit: number
  private owed = 0
  private contentLeft: number

  constructor(id: number, home: IncomingHome, contentBytes = Infinity) {
    this.id = id
    this.home = home
    this.credit = home.streamCredit
    this.contentLeft = contentBytes
  }

  /** Sets the listener, which hears everything from the beginning. */
  begin(listener: StreamListener): void {
    this.listener = listener
    if (!this.isPaused) this.resume()
  }

  pause(): void {
    this.isPaused = true
  }

  resume(): void {
    this.isPaused = false
    const { held } = this
    if (this.listener === undefined) return
    this.held = undefined
    if (held !== undefined) this.hear(Buffer.from(held.bytes.buffer, held.bytes.byteOffset, held.length))
    if (this.hasEnded) this.home.end(this)
  }

  /** The listener hears nothing more. */
  silence(): void {
    this.isSilent = true
  }

  /** The stream is over. */
  close(): void {
    const { held } = this
    this.hasEnded = true
    this.isSilent = true
    this.held = undefined
    if (held !== undefined) this.home.giveBack(held.length)
  }

  /** The client has learned that its window is smaller than it had to assume at first. */
  shrink(bytes: number): void {
    this.credit -= bytes
  }

  /** Subtracts a frame from the credit. Returns whether the client was allowed to send that much. */
  allows(frameBytes: number): boolean {
    this.credit -= frameBytes
    return this.credit >= 0
  }

  /** Takes data, with `isEnd` the last. Returns false if the request does not have its announced length. */
  receive(bytes: Buffer, at: number, end: number, isEnd: boolean): boolean {
    this.contentLeft -= end - at
    if (this.contentLeft < 0 || (isEnd && this.isShort)) return false
    this.hasEnded = isEnd
    if (at < end) {
      if (this.listener !== undefined && !this.isPaused) this.hear(bytes.subarray(at, end))
      else {
        this.held ??= new ByteWriter(end - at)
        this.held.raw(bytes.subarray(at, end))
      }
    }
    if (isEnd) this.home.end(this)
    return true
  }

  /** Takes the end of the request. Returns false if the request is shorter than announced. */
  receiveEnd(trailers?: HeaderList): boolean {
    if (this.isShort) return false
    this.hasEnded = true
    this.trailers = trailers
    this.home.end(this)
    return true
  }

  /** This many bytes were taken, so the client may send as many again. */
  taken(bytes: number): void {
    const { home } = this
    home.giveBack(bytes)
    if (this.hasEnded) return
    this.owed += bytes
    if (2 * this.owed < home.limits.streamWindowBytes) return
    home.sender.windowUpdate(this.id, this.owed)
    this.credit += this.owed
    this.owed = 0
  }

  /** Tells the listener that the request is complete, once, as soon as it may hear that. */
  tellEnd(): void {
    const { listener } = this
    if (listener === undefined || this.hasToldEnd || this.held !== undefined || this.isPaused || this.isSilent) return
    this.hasToldEnd = true
    listener.end(this.trailers)
  }

  private hear(bytes: Buffer): void {
    if (!this.isSilent) this.listener?.data(bytes)
    this.taken(bytes.length)
  }

  private get isShort(): boolean {
    return this.contentLeft !== 0 && this.contentLeft !== Infinity
  }
}
