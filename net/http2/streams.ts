/**
 * Manages the streams of an HTTP/2 connection: opening them, their shared receive window, and the ids of recently reset
 * streams.
 */
import type { FloodGuard } from './flood-guard.ts'
import { ConnectionError, errorCodes, initialWindowBytes, largestWindowBytes } from './frames.ts'
import type { ErrorCode } from './frames.ts'
import { headerBlock } from './header-block.ts'
import type { HeaderList } from './header-list.ts'
import type { IncomingRequest, StreamListener } from './incoming.ts'
import type { Http2Limits } from './limits.ts'
import { Queue } from './queue.ts'
import { requestFactsOf, trailersFaultOf } from './request-rules.ts'
import type { Sender } from './sender.ts'
import { StreamTable } from './stream-table.ts'
import { Http2Stream } from './stream.ts'
import type { StreamOwner } from './stream.ts'

/** Takes a request, and returns the listener for the rest of it. It may answer at once. */
export type RequestHandler = (stream: Http2Stream) => StreamListener

/**
 * How many streams reset by the server are remembered. Frames that the client sent before it saw the reset are not
 * errors.
 */
const rememberedMax = 256
const tooManyHeaders = headerBlock([[':status', '431']])

const noopListener: StreamListener = { data: ignore, end: ignore, gone: ignore, room: ignore }
function ignore(): void {}

export class Streams implements StreamOwner {
  readonly sender: Sender
  readonly limits: Http2Limits
  /** Until the client has read the settings, this is at least the window that HTTP/2 itself defines. */
  streamCredit: number
  /** The id of the last stream that the client has opened. */
  lastId = 0
  private readonly floodGuard: FloodGuard
  private readonly request: RequestHandler
  private readonly open = new StreamTable<Http2Stream>()
  /** Requests that are deferred because the client has not read enough of the earlier responses. */
  private readonly waiting = new Queue<Http2Stream>()
  /** Requests that were completed by the bytes that are being read. */
  private whole: IncomingRequest[] = []
  private isReading = false
  private readonly ended: number[] = []
  private nextEnded = 0
  /** `credit`: bytes that the client may still send. `owed`: consumed bytes not yet returned in a WINDOW_UPDATE. */
  private credit: number
  private owed = 0

  constructor(sender: Sender, limits: Http2Limits, floodGuard: FloodGuard, request: RequestHandler) {
    this.sender = sender
    this.limits = limits
    this.floodGuard = floodGuard
    this.request = request
    this.credit = limits.connectionWindowBytes
    this.streamCredit = Math.max(limits.streamWindowBytes, initialWindowBytes)
  }

  /** Number of open streams. */
  get size(): number {
    return this.open.size
  }

  /** Must be called before a received chunk is parsed. */
  beginRead(): void {
    this.isReading = true
  }

  /**
   * Must be called after the chunk was parsed. Listeners learn of complete requests only now, because the same chunk
   * may have reset them.
   */
  endRead(): void {
    this.isReading = false
    const { whole } = this
    if (whole.length === 0) return
    this.whole = []
    for (const request of whole) request.notifyEnd()
  }

  /**
   * Returns the open stream with this id, or undefined if it is closed. Throws ConnectionError if it was never opened.
   */
  get(id: number): Http2Stream | undefined {
    const stream = this.open.get(id)
    if (stream === undefined && (id > this.lastId || id % 2 === 0)) {
      throw new ConnectionError(errorCodes.protocolError, `stream ${id} was not opened`)
    }
    return stream
  }

  /** Takes headers: they begin a request, or are the trailers that end one. */
  headers(id: number, list: HeaderList, isEnd: boolean): void {
    const stream = this.open.get(id)
    if (stream !== undefined) return this.trailers(stream, list, isEnd)
    if (id <= this.lastId) {
      if (this.ended.includes(id)) return
      throw new ConnectionError(errorCodes.streamClosed, `stream ${id} is over`)
    }
    if (id % 2 === 0) throw new ConnectionError(errorCodes.protocolError, `a client has no stream ${id}`)
    this.lastId = id
    const { fault, contentBytes } = requestFactsOf(list)
    if (this.open.size >= this.limits.streams) return this.refuse(id, errorCodes.refusedStream)
    if (fault !== undefined) return this.refuse(id, errorCodes.protocolError)
    const opened = new Http2Stream(id, list, this, contentBytes)
    this.open.add(opened)
    if (isEnd && !opened.request.receiveEnd()) return this.fail(opened, errorCodes.protocolError)
    if (this.mayBegin) this.begin(opened)
    else this.waiting.push(opened)
  }

  /** Takes the data of a frame, `bytes[at, end)`, and the length of its padding. */
  data(id: number, bytes: Buffer, at: number, end: number, padding: number, isEnd: boolean): void {
    const frameBytes = padding + end - at
    this.credit -= frameBytes
    if (this.credit < 0) throw new ConnectionError(errorCodes.flowControlError, 'more data than the window allows')
    const stream = this.get(id)
    if (stream === undefined || stream.request.hasEnded) {
      this.giveBack(frameBytes)
      if (stream !== undefined) this.fail(stream, errorCodes.streamClosed)
      else if (!this.ended.includes(id)) this.refuse(id, errorCodes.streamClosed)
      return
    }
    if (!stream.request.allows(frameBytes)) {
      this.giveBack(frameBytes)
      return this.fail(stream, errorCodes.flowControlError)
    }
    if (padding > 0) stream.request.taken(padding)
    if (stream.request.receive(bytes, at, end, isEnd)) return
    this.giveBack(end - at)
    this.fail(stream, errorCodes.protocolError)
  }

  /** Ends a stream on which the client has broken a rule. */
  fail(stream: Http2Stream, code: ErrorCode): void {
    if (stream.isGone) return this.floodGuard.faulty()
    this.sender.reset(stream.id, code)
    stream.lose(true)
    this.floodGuard.faulty()
  }

  grow(stream: Http2Stream, bytes: number): void {
    if (stream.window + bytes > largestWindowBytes) return this.fail(stream, errorCodes.flowControlError)
    stream.grow(bytes)
  }

  /** The windows of all streams change. Throws ConnectionError. */
  growAll(bytes: number): void {
    const all = this.open.all()
    if (all.some(({ window }) => window + bytes > largestWindowBytes)) {
      throw new ConnectionError(errorCodes.flowControlError, 'the window of a stream is too large')
    }
    for (const stream of all) stream.grow(bytes)
  }

  /** The client has read the settings, so the smaller windows apply. */
  settle(): void {
    const surplus = this.streamCredit - this.limits.streamWindowBytes
    if (surplus === 0) return
    this.streamCredit -= surplus
    for (const stream of this.open.all()) stream.request.shrink(surplus)
  }

  /** Begins waiting requests, as long as there is room for their answers. */
  beginWaiting(): void {
    while (!this.waiting.isEmpty && this.mayBegin) {
      const stream = this.waiting.shift()
      if (stream?.isGone === false) this.begin(stream)
    }
  }

  /** Aborts all streams because the connection has ended. */
  loseAll(): void {
    for (const stream of this.open.all()) stream.lose(false)
    this.waiting.takeAll()
  }

  giveBack(bytes: number): void {
    this.owed += bytes
    if (2 * this.owed < this.limits.connectionWindowBytes) return
    this.sender.windowUpdate(0, this.owed)
    this.credit += this.owed
    this.owed = 0
  }

  end(request: IncomingRequest): void {
    if (this.isReading) this.whole.push(request)
    else request.notifyEnd()
  }

  leave(stream: Http2Stream, isReset: boolean): void {
    this.open.delete(stream.id)
    if (isReset) this.remember(stream.id)
  }

  private get mayBegin(): boolean {
    return this.sender.hasRoom && !this.sender.isFull
  }

  private begin(stream: Http2Stream): void {
    if (!stream.headers.isCut) return stream.request.begin(this.request(stream))
    stream.request.begin(noopListener)
    stream.finish(tooManyHeaders)
  }

  private trailers(stream: Http2Stream, list: HeaderList, isEnd: boolean): void {
    if (stream.request.hasEnded) return this.fail(stream, errorCodes.streamClosed)
    const isFaulty = !isEnd || trailersFaultOf(list) !== undefined || !stream.request.receiveEnd(list)
    if (isFaulty) this.fail(stream, errorCodes.protocolError)
  }

  /** Ends a stream for which no request was begun. */
  private refuse(id: number, code: ErrorCode): void {
    this.sender.reset(id, code)
    this.remember(id)
    this.floodGuard.faulty()
  }

  private remember(id: number): void {
    this.ended[this.nextEnded] = id
    this.nextEnded = (this.nextEnded + 1) % rememberedMax
  }
}
