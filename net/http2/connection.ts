/**
 * The server side of one HTTP/2 connection (RFC 9113). It parses incoming bytes, calls the request handler, and signals
 * when it has bytes to send. It uses no sockets or timers.
 */
import type { Clock } from '../../base/index.ts'
import { FloodGuard } from './flood-guard.ts'
import { FrameReader } from './frame-reader.ts'
import {
  ConnectionError,
  errorCodes,
  flags,
  frameTypes,
  settings,
  initialWindowBytes,
  largestWindowBytes,
  protocolError,
} from './frames.ts'
import type { ErrorCode } from './frames.ts'
import { HeaderDecoder } from './header-decoder.ts'
import { HeaderFrames, paddingOf, priorityOf } from './header-frames.ts'
import type { Http2Limits } from './limits.ts'
import type { BufferPool } from './output.ts'
import { Sender } from './sender.ts'
import { readSettings, writeSettings } from './settings.ts'
import { Streams } from './streams.ts'
import type { RequestHandler } from './streams.ts'

export interface Http2ConnectionOptions {
  readonly clock: Clock
  readonly limits: Http2Limits
  readonly pool: BufferPool
  readonly request: RequestHandler
  /** Called when there are bytes to {@link Http2Connection.take}, and there were none before. */
  readonly wake: () => void
}

const pingContent = Buffer.from('nitro/h2', 'latin1')
const roundTripContent = Buffer.from('nitro/rt', 'latin1')

export class Http2Connection {
  /** Whether the connection has ended. The transport must be closed once the remaining output has been taken. */
  isOver = false
  /**
   * Whether the client has been active since the last {@link ping}. Any activity counts, because a slow reader may see
   * the ping late.
   */
  hasAnswered = true
  private readonly limits: Http2Limits
  private readonly sender: Sender
  private readonly streams: Streams
  private readonly floodGuard: FloodGuard
  private readonly decoder: HeaderDecoder
  private readonly reader = new FrameReader((type, flag, id, bytes, at, end) =>
    this.frame(type, flag, id, bytes, at, end),
  )
  private hasSettings = false
  private readonly roundTrips: (() => void)[] = []
  /** Whether either side has sent GOAWAY. */
  private isLeaving = false
  private readonly headerFrames: HeaderFrames
  /** Streams with a higher id were opened by the bytes that are being read. */
  private lastBefore = 0

  constructor({ clock, limits, pool, request, wake }: Http2ConnectionOptions) {
    this.limits = limits
    this.sender = new Sender(pool, limits, wake)
    this.floodGuard = new FloodGuard(clock, limits)
    this.streams = new Streams(this.sender, limits, this.floodGuard, request)
    this.decoder = new HeaderDecoder({ listBytes: limits.headerListBytes })
    this.headerFrames = new HeaderFrames(limits, (id, isEnd, bytes, at, end) => this.headers(id, isEnd, bytes, at, end))
    writeSettings(this.sender, [
      [settings.maxConcurrentStreams, limits.streams],
      [settings.initialWindowSize, limits.streamWindowBytes],
      [settings.maxHeaderListSize, limits.headerListBytes],
    ])
    const more = limits.connectionWindowBytes - initialWindowBytes
    if (more > 0) this.sender.windowUpdate(0, more)
  }

  /** Reads bytes that have arrived. They must not be changed afterwards, because views of them are passed on. */
  receive(bytes: Buffer): void {
    if (this.isOver) return
    this.hasAnswered = true
    this.lastBefore = this.streams.lastId
    this.streams.beginRead()
    try {
      this.reader.push(bytes)
      this.streams.endRead()
      // A stream reset may have freed buffer space.
      this.streams.beginWaiting()
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error
      return this.fail(error.code, error.message)
    }
    // No responses are written under backpressure, so any pending output consists of replies to control frames such as
    // pings.
    const isFlooded = !this.sender.isOpen && this.sender.output.sizeBytes > this.limits.outputBytes
    if (isFlooded) this.fail(errorCodes.enhanceYourCalm, 'answers are not read')
    else if (this.isLeaving && this.streams.size === 0) this.leave()
  }

  /** Returns the bytes to send. Must not be called under backpressure, unless the connection has ended. */
  take(): readonly Uint8Array[] {
    if (this.isLeaving && this.streams.size === 0) this.leave()
    return this.sender.output.take()
  }

  /**
   * Must be called after each {@link take}. `hasLeft`: the bytes have been sent already. `isOpen`: the transport
   * accepts more.
   */
  taken(hasLeft: boolean, isOpen: boolean): void {
    this.sender.output.taken(hasLeft)
    this.sender.isOpen = isOpen
    if (isOpen) this.flow()
  }

  /** The transport can take more again. */
  drained(): void {
    this.hasAnswered = true
    this.sender.isOpen = true
    this.flow()
  }

  ping(): void {
    if (this.isOver) return
    this.hasAnswered = false
    this.sender.ping(pingContent, false)
  }

  /** Calls `done` when the client has read all frames that were sent before. It is not called if the connection ends. */
  roundTrip(done: () => void): void {
    if (this.isOver) return
    this.roundTrips.push(done)
    this.sender.ping(roundTripContent, false)
  }

  /** Sends GOAWAY. Streams that are open or in flight are still served; then the connection ends. */
  drain(): void {
    if (this.isOver || this.isLeaving) return
    this.isLeaving = true
    this.sender.goaway(largestWindowBytes, errorCodes.noError, '')
  }

  /** Bytes of answers that wait in their streams. */
  get unsentBytes(): number {
    return this.sender.unsentBytes
  }

  /** The transport is gone. */
  end(): void {
    this.isOver = true
    this.streams.loseAll()
  }

  private fail(code: ErrorCode, why: string): void {
    this.end()
    this.sender.goaway(this.streams.lastId, code, why)
  }

  private leave(): void {
    if (this.isOver) return
    this.sender.goaway(this.streams.lastId, errorCodes.noError, '')
    this.end()
  }

  private flow(): void {
    this.sender.flow()
    this.streams.beginWaiting()
  }

  private frame(type: number, flag: number, id: number, bytes: Buffer, at: number, end: number): void {
    if (this.isOver) return
    const { openStream } = this.headerFrames
    if (openStream !== undefined && (type !== frameTypes.continuation || id !== openStream)) {
      throw protocolError('a block of headers is not continued')
    }
    if (!this.hasSettings && type !== frameTypes.settings) throw protocolError('the first frame is not of settings')
    switch (type) {
      case frameTypes.data:
        return this.data(flag, id, bytes, at, end)
      case frameTypes.headers:
        return this.headerFrames.begin(flag, id, bytes, at, end)
      case frameTypes.continuation:
        return this.headerFrames.continuation(flag, bytes, at, end)
      case frameTypes.reset:
        checkFrameSize(end - at === 4)
        return this.reset(id)
      case frameTypes.windowUpdate:
        checkFrameSize(end - at === 4)
        return this.windowUpdate(id, bytes.readUInt32BE(at) & largestWindowBytes)
      case frameTypes.settings:
        return this.settings(flag, id, bytes, at, end)
      case frameTypes.ping:
        return this.pinged(flag, id, bytes, at, end)
      case frameTypes.goaway:
        if (id !== 0) throw protocolError('a goodbye is not for one stream')
        this.isLeaving = true
        return
      case frameTypes.pushPromise:
        throw protocolError('a client promises nothing')
      case frameTypes.priority:
        if (id === 0) throw protocolError('there is no stream 0')
        if (end - at !== 5) return this.wrongPriority(id)
        priorityOf(id, bytes, at)
    }
    // Priorities, and kinds of frames that are unknown here.
    this.floodGuard.idle()
  }

  private data(flag: number, id: number, bytes: Buffer, at: number, end: number): void {
    const padding = (flag & flags.padded) === 0 ? 0 : paddingOf(bytes, at, end)
    const isEnd = (flag & flags.endStream) !== 0
    if (end - at === padding && !isEnd) this.floodGuard.idle()
    const from = padding > 0 ? at + 1 : at
    this.streams.data(id, bytes, from, from + end - at - padding, padding, isEnd)
  }

  private headers(id: number, isEnd: boolean, bytes: Uint8Array, at: number, end: number): void {
    this.streams.headers(id, this.decoder.read(bytes, at, end), isEnd)
  }

  private reset(id: number): void {
    const stream = this.streams.get(id)
    this.floodGuard.canceled({
      isBegun: stream?.isBegun === true,
      isHasty: stream !== undefined && id > this.lastBefore,
    })
    stream?.lose(false)
  }

  private windowUpdate(id: number, bytes: number): void {
    const { sender, streams } = this
    const stream = id === 0 ? undefined : streams.get(id)
    const isIdle = id !== 0 && stream === undefined
    if (this.floodGuard.grown(isIdle ? 0 : bytes, sender.wholeFrames > 0)) sender.wholeFrames--
    if (stream !== undefined) {
      if (bytes === 0) streams.fail(stream, errorCodes.protocolError)
      else streams.grow(stream, bytes)
    } else if (id === 0) {
      if (bytes === 0) throw protocolError('a window grows by nothing')
      sender.window += bytes
      if (sender.window > largestWindowBytes) {
        throw new ConnectionError(errorCodes.flowControlError, 'the window of the connection is too large')
      }
    }
    this.flow()
  }

  private settings(flag: number, id: number, bytes: Buffer, at: number, end: number): void {
    if (id !== 0) throw protocolError('settings are not for one stream')
    const isAnswer = (flag & flags.ack) !== 0
    checkFrameSize(isAnswer ? end === at : (end - at) % 6 === 0)
    if (isAnswer) return this.streams.settle()
    this.hasSettings = true
    this.floodGuard.configured()
    const { sender, streams } = this
    const before = sender.streamWindow
    readSettings(sender, bytes, at, end)
    sender.frame(0, frameTypes.settings, flags.ack, 0)
    if (sender.streamWindow !== before) streams.growAll(sender.streamWindow - before)
    this.flow()
  }

  private pinged(flag: number, id: number, bytes: Buffer, at: number, end: number): void {
    if (id !== 0) throw protocolError('a ping is not for one stream')
    checkFrameSize(end - at === 8)
    if ((flag & flags.ack) !== 0) {
      if (roundTripContent.equals(bytes.subarray(at, end))) this.roundTrips.shift()?.()
      return
    }
    this.floodGuard.pinged()
    this.sender.ping(bytes.subarray(at, end), true)
  }

  private wrongPriority(id: number): void {
    this.sender.reset(id, errorCodes.frameSizeError)
    this.floodGuard.faulty()
  }
}

function checkFrameSize(isRight: boolean): void {
  if (!isRight) throw new ConnectionError(errorCodes.frameSizeError, 'a frame is not as long as it has to be')
}
