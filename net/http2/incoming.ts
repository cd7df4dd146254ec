/**
 * The receiving half of an HTTP/2 stream. It passes the request body to a listener, applies flow control, and checks
 * `content-length`.
 */
import { ByteWriter } from '../../base/index.ts'
import type { HeaderList } from './header-list.ts'
import type { Http2Limits } from './limits.ts'
import type { Sender } from './sender.ts'

/** Receives the events of one stream. No method is called after `gone`, or after the response was finished. */
export interface StreamListener {
  /** A part of the body. It is a view into a larger buffer, which is never changed. */
  data(bytes: Buffer): void
  /** The request is complete. */
  end(trailers: HeaderList | undefined): void
  /** The client reset the stream or disconnected before the response was finished. */
  gone(): void
  /** The send buffer has drained. Called only after `whenRoom`. */
  room(): void
}

/** What the receiving half of a stream needs from its connection. */
export interface RequestOwner {
  readonly sender: Sender
  readonly limits: Http2Limits
  /** The initial receive window of a stream, in bytes. */
  readonly streamCredit: number
  /** Lets the client send this many more bytes on the connection. */
  giveBack(bytes: number): void
  /**
   * Reports that the request is complete. The connection calls {@link IncomingRequest.notifyEnd} once it has read the
   * current chunk.
   */
  end(request: IncomingRequest): void
}

export class IncomingRequest {
  /** Whether the client has finished the request, or the rest of the request is not wanted. */
  hasEnded = false
  listener: StreamListener | undefined
  private readonly id: number
  private readonly owner: RequestOwner
  private isPaused = false
  /** Data that arrived while there was no listener, or during a pause. */
  private held: ByteWriter | undefined
  private trailers: HeaderList | undefined
  private hasNotifiedEnd = false
  /** Whether the response was finished, so that the listener is no longer called. */
  private isSilent = false
  /** `credit`: bytes that the client may still send. `owed`: consumed bytes not yet returned in a WINDOW_UPDATE. */
  private credit: number
  private owed = 0
  private contentLeft: number

  constructor(id: number, owner: RequestOwner, contentBytes = Infinity) {
    this.id = id
    this.owner = owner
    this.credit = owner.streamCredit
    this.contentLeft = contentBytes
  }

  /** Sets the listener, which also receives the data buffered so far. */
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
    if (held !== undefined) this.deliver(Buffer.from(held.bytes.buffer, held.bytes.byteOffset, held.length))
    if (this.hasEnded) this.owner.end(this)
  }

  /** Stops calling the listener. */
  silence(): void {
    this.isSilent = true
  }

  /** Ends the request and releases its buffered data. */
  close(): void {
    const { held } = this
    this.hasEnded = true
    this.isSilent = true
    this.held = undefined
    if (held !== undefined) this.owner.giveBack(held.length)
  }

  /** Reduces the window after the client has acknowledged a setting below the protocol's initial window. */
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
      if (this.listener !== undefined && !this.isPaused) this.deliver(bytes.subarray(at, end))
      else {
        this.held ??= new ByteWriter(end - at)
        this.held.raw(bytes.subarray(at, end))
      }
    }
    if (isEnd) this.owner.end(this)
    return true
  }

  /** Takes the end of the request. Returns false if the request is shorter than announced. */
  receiveEnd(trailers?: HeaderList): boolean {
    if (this.isShort) return false
    this.hasEnded = true
    this.trailers = trailers
    this.owner.end(this)
    return true
  }

  /** Records consumed bytes, and returns them to the client's window in batches. */
  taken(bytes: number): void {
    const { owner } = this
    owner.giveBack(bytes)
    if (this.hasEnded) return
    this.owed += bytes
    if (2 * this.owed < owner.limits.streamWindowBytes) return
    owner.sender.windowUpdate(this.id, this.owed)
    this.credit += this.owed
    this.owed = 0
  }

  /**
   * Reports the end of the request to the listener, once, after all data has been delivered and the stream is not
   * paused.
   */
  notifyEnd(): void {
    const { listener } = this
    if (listener === undefined || this.hasNotifiedEnd || this.held !== undefined || this.isPaused || this.isSilent)
      return
    this.hasNotifiedEnd = true
    listener.end(this.trailers)
  }

  private deliver(bytes: Buffer): void {
    if (!this.isSilent) this.listener?.data(bytes)
    this.taken(bytes.length)
  }

  private get isShort(): boolean {
    return this.contentLeft !== 0 && this.contentLeft !== Infinity
  }
}
