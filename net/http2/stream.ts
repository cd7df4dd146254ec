/** One HTTP/2 stream on the server: a request, and the flow-controlled sending of its response. */
import { emptyBytes } from '../../base/index.ts'
import { errorCodes, flags, frameTypes } from './frames.ts'
import type { ErrorCode } from './frames.ts'
import type { HeaderBlock } from './header-block.ts'
import type { HeaderList } from './header-list.ts'
import { IncomingRequest } from './incoming.ts'
import type { RequestOwner } from './incoming.ts'
import type { PendingStream } from './sender.ts'

/** What a stream needs from its connection. */
export interface StreamOwner extends RequestOwner {
  /** Removes a closed stream. With `isReset`, the client may not know yet that it is closed. */
  leave(stream: Http2Stream, isReset: boolean): void
}

/** A stream that a client has opened. Anything sent on a closed stream is dropped. */
export class Http2Stream implements PendingStream {
  readonly id: number
  readonly headers: HeaderList
  /** Bytes of data that wait to be sent. */
  unsentBytes = 0
  /** Whether the stream is closed, so that nothing can be sent or received. */
  isGone = false
  /** The send window in bytes. It can be negative after the client has reduced its initial window size. */
  window: number
  /** The request half of the stream. Only for the connection. */
  readonly request: IncomingRequest
  private readonly owner: StreamOwner
  private unsent: Uint8Array[] | undefined
  private head: HeaderBlock | undefined
  private tail: HeaderBlock | undefined
  /** `isAnswered`: the answer was begun. `isFinished`: the answer was finished, but may still wait to be sent. */
  private isAnswered = false
  private isFinished = false
  /** Whether the stream is in the connection's send queue. */
  private isQueued = false
  private wantsMore = false
  private closeListeners: (() => void)[] | undefined

  constructor(id: number, headers: HeaderList, owner: StreamOwner, contentBytes = Infinity) {
    this.id = id
    this.headers = headers
    this.owner = owner
    this.window = owner.sender.streamWindow
    this.request = new IncomingRequest(id, owner, contentBytes)
  }

  /** Whether a part of the answer has been sent. */
  get isBegun(): boolean {
    return this.isAnswered && this.head === undefined
  }

  /**
   * Whether this stream's send buffer is full, or it has any unsent data while the connection's buffer is full. Use
   * {@link whenRoom} to learn when to send more. A stream that the client reads is never full, even if the client does
   * not read its other streams.
   */
  get isFull(): boolean {
    const { unsentBytes, owner } = this
    return unsentBytes >= owner.limits.streamUnsentBytes || (unsentBytes > 0 && owner.sender.isFull)
  }

  /** Calls the listener's `room` once, when everything that waits on this stream has been sent. */
  whenRoom(): void {
    if (this.unsentBytes > 0) this.wantsMore = true
    else this.room()
  }

  /** Calls `run` once when the stream closes, for whatever reason. */
  whenClosed(run: () => void): void {
    if (this.isGone) run()
    else (this.closeListeners ??= []).push(run)
  }

  /** Sends an interim answer, with a status of 1xx. */
  inform(head: HeaderBlock): void {
    if (!this.isAnswered && !this.isFinished) this.owner.sender.headers(this.id, head, false)
  }

  /** Begins the answer. */
  respond(head: HeaderBlock): void {
    if (this.isAnswered || this.isFinished || this.isGone) return
    this.isAnswered = true
    const { sender } = this.owner
    if (sender.hasRoom) return sender.headers(this.id, head, false)
    this.head = head
    this.queue()
  }

  /** Sends a part of the body: `lead`, which is copied, and `bytes`, which must not be changed afterwards. */
  send(bytes: Uint8Array, lead = emptyBytes): void {
    if (!this.isAnswered || this.isFinished || this.isGone) return
    const length = lead.length + bytes.length
    const { sender } = this.owner
    if (!this.isQueued && this.unsentBytes === 0 && sender.hasRoom && length <= this.fits()) {
      this.beginData(length)
      sender.wholeFrames++
      sender.output.copy(lead)
      return sender.output.copy(bytes)
    }
    this.unsent ??= []
    if (lead.length > 0) this.unsent.push(new Uint8Array(lead))
    this.unsent.push(bytes)
    this.count(length)
    this.queue()
  }

  /**
   * If `bytes` were the last to be passed to `send`, copies their unsent part, so that the caller can reuse the buffer.
   */
  keep(bytes: Uint8Array): void {
    const { unsent } = this
    const last = unsent?.at(-1)
    if (unsent !== undefined && last?.buffer === bytes.buffer) unsent[unsent.length - 1] = new Uint8Array(last)
  }

  /** Ends the answer, with trailers if given. Without {@link respond} before it, `tail` is the whole answer. */
  finish(tail?: HeaderBlock): void {
    if (this.isFinished || this.isGone) return
    this.isFinished = true
    this.request.silence()
    this.tail = tail
    if (!this.isQueued && this.unsentBytes === 0 && this.owner.sender.hasRoom) this.end()
    else this.queue()
  }

  /** Ends the stream without an answer, or in the middle of one. */
  reset(code: ErrorCode = errorCodes.cancel): void {
    if (this.isGone) return
    this.owner.sender.reset(this.id, code)
    this.isFinished = true
    this.leave(true)
  }

  /** Passes nothing on until {@link resume}. Meanwhile the client can send no more than its window allows. */
  pause(): void {
    this.request.pause()
  }

  /** Passes on everything that has arrived meanwhile, and all that follows. */
  resume(): void {
    this.request.resume()
  }

  /**
   * Aborts the stream after a reset, a disconnect or a stream error. Only the connection calls this and the following
   * methods.
   */
  lose(isReset: boolean): void {
    if (this.isGone) return
    const isNews = !this.isFinished
    this.isFinished = true
    this.leave(isReset)
    if (isNews) this.request.listener?.gone()
  }

  /** The client's window for this stream grows. */
  grow(bytes: number): void {
    this.window += bytes
    if (this.unsentBytes > 0 && this.window > 0) this.queue()
  }

  flow(): boolean {
    this.isQueued = !this.isGone && this.sendSome()
    return this.isQueued
  }

  room(): void {
    if (!this.isFinished) this.request.listener?.room()
  }

  private queue(): void {
    if (this.isQueued) return
    this.isQueued = true
    const { sender } = this.owner
    sender.later(this)
    sender.flow()
  }

  /** The length of the longest data frame that may be sent at this moment. */
  private fits(): number {
    const { sender } = this.owner
    return Math.min(this.window, sender.window, sender.frameBytesMax)
  }

  private beginData(length: number): void {
    const { sender } = this.owner
    this.window -= length
    sender.window -= length
    sender.frame(length, frameTypes.data, 0, this.id)
  }

  private sendSome(): boolean {
    const { sender } = this.owner
    if (this.head !== undefined) sender.headers(this.id, this.head, false)
    this.head = undefined
    if (this.unsentBytes > 0) {
      const length = Math.min(this.unsentBytes, this.fits())
      if (length > 0) this.sendData(length)
      // If the stream's own window is used up, the stream waits for that window, and not for the connection.
      if (this.unsentBytes > 0) return this.window > 0
    }
    if (this.isFinished) this.end()
    else if (this.wantsMore) {
      this.wantsMore = false
      this.room()
    }
    return false
  }

  /**
   * Adjusts the count of unsent bytes. A stream's share of the connection's count is capped, or one long response would
   * block all others.
   */
  private count(bytes: number): void {
    const { limits, sender } = this.owner
    const most = limits.streamUnsentBytes
    const before = Math.min(this.unsentBytes, most)
    this.unsentBytes += bytes
    sender.unsentBytes += Math.min(this.unsentBytes, most) - before
  }

  private sendData(length: number): void {
    const { sender } = this.owner
    const unsent = this.unsent as Uint8Array[]
    this.beginData(length)
    this.count(-length)
    if (this.unsentBytes === 0 || length === sender.frameBytesMax) sender.wholeFrames++
    let left = length
    let done = 0
    while (left > 0) {
      const buffer = unsent[done] as Uint8Array
      const part = buffer.length > left ? buffer.subarray(0, left) : buffer
      sender.output.copy(part)
      left -= part.length
      if (part.length === buffer.length) done++
      else unsent[done] = buffer.subarray(part.length)
    }
    if (done > 0) unsent.splice(0, done)
  }

  private end(): void {
    const { sender } = this.owner
    if (this.tail !== undefined) sender.headers(this.id, this.tail, true)
    else sender.frame(0, frameTypes.data, flags.endStream, this.id)
    // The rest of the request is not wanted. The reset tells the client so; it does not count as the client's fault.
    const isReset = !this.request.hasEnded
    if (isReset) sender.reset(this.id, errorCodes.noError)
    this.leave(isReset)
  }

  private leave(isReset: boolean): void {
    const { owner } = this
    this.isGone = true
    this.count(-this.unsentBytes)
    this.unsent = undefined
    this.head = undefined
    this.tail = undefined
    this.request.close()
    owner.leave(this, isReset)
    this.closeListeners?.forEach((run) => run())
  }
}
