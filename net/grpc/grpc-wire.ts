/** Maps one gRPC call onto an HTTP/2 stream: headers, length-prefixed messages, and trailers with the status. */
import { headerBlock } from '../http2/index.ts'
import type { HeaderBlock, Headers, Http2Stream, StreamListener } from '../http2/index.ts'
import { Deframer, messageHeadBytes, messageOf, writeMessageHead } from './framing.ts'
import { RpcError, encodeRpcMessage, rpcCodes } from './rpc-error.ts'
import { CallbackList } from './wire.ts'
import type { CallWire, WireHandlers } from './wire.ts'

const answerHeaders = [
  [':status', '200'],
  ['content-type', 'application/grpc'],
] as const
const answerHead = headerBlock(answerHeaders)
const doneTrailers = headerBlock([['grpc-status', '0']])
/** Scratch buffer for the prefixes of all messages. Each prefix is copied as soon as it is written. */
const messageHead = new Uint8Array(messageHeadBytes)

/** The connection of one call to its caller, over a stream of HTTP/2. */
export class GrpcWire implements CallWire, StreamListener {
  private readonly stream: Http2Stream
  private readonly messageBytesMax: number
  /** Created when a message first arrives in several chunks. */
  private deframer: Deframer | undefined
  private handlers: WireHandlers | undefined
  private whenDrained: CallbackList | undefined
  /** Nearly every call has exactly one listener, so there is no list. */
  private whenClosed: (() => void) | undefined
  private isBegun = false
  private isFinished = false
  /** Whether reading from the caller is paused until the caller has read its messages. */
  private isBackpressured = false
  /** Whether it is paused until {@link resume}. */
  private isPaused = false
  private moreHeaders: Headers = []

  /** Messages may have at most `messageBytesMax` bytes. */
  constructor(stream: Http2Stream, messageBytesMax: number) {
    this.stream = stream
    this.messageBytesMax = messageBytesMax
  }

  /** Whether there are handlers for the caller's messages. */
  get hasHandlers(): boolean {
    return this.handlers !== undefined
  }

  receive(handlers: WireHandlers): void {
    this.handlers = handlers
    this.listen()
  }

  /** Applies backpressure to the caller. Messages in the chunk that is being read are still delivered. */
  pause(): void {
    this.isPaused = true
    this.stream.pause()
  }

  resume(): void {
    this.isPaused = false
    this.listen()
  }

  /** Sets the initial metadata of the response. Must be called before the first message. */
  head(headers: Headers): void {
    this.moreHeaders = headers
  }

  private listen(): void {
    if (this.hasHandlers && !this.isBackpressured && !this.isPaused) this.stream.resume()
  }

  closed(run: () => void): void {
    if (this.stream.isGone) return run()
    this.whenClosed = this.whenClosed === undefined ? run : inTurn(this.whenClosed, run)
  }

  get isGone(): boolean {
    return this.isFinished || this.stream.isGone
  }

  send(message: Uint8Array): void {
    if (this.isGone) return
    this.put(message)
    if (!this.stream.isFull || this.isBackpressured) return
    this.isBackpressured = true
    this.stream.pause()
    this.drained(() => {
      this.isBackpressured = false
      this.listen()
    })
  }

  get isFull(): boolean {
    return !this.isFinished && this.stream.isFull
  }

  drained(run: () => void): void {
    if (!this.isFull || this.stream.isGone) return run()
    if (this.whenDrained === undefined) {
      this.whenDrained = new CallbackList()
      this.stream.whenRoom()
    }
    this.whenDrained.add(run)
  }

  answer(message: Uint8Array, isLent = false): void {
    if (this.isGone) return
    this.put(message)
    if (isLent) this.stream.keep(message)
    this.complete(doneTrailers)
  }

  /** `metadata` follows the status. */
  finish(error: RpcError | undefined, metadata: Headers = []): void {
    if (this.isFinished) return
    if (error !== undefined) {
      return this.complete(headerBlock([...(this.isBegun ? [] : answerHeaders), ...statusOf(error), ...metadata]))
    }
    this.begin()
    this.complete(metadata.length === 0 ? doneTrailers : headerBlock([['grpc-status', '0'], ...metadata]))
  }

  /**
   * Receives request bytes. This method and the following ones implement `StreamListener`; only the stream calls them.
   */
  data(bytes: Buffer): void {
    const { handlers } = this
    if (handlers === undefined || this.isFinished) return
    try {
      // The request of most calls is one message in one frame.
      const message = this.deframer === undefined ? messageOf(bytes, this.messageBytesMax) : undefined
      if (message === undefined) this.pieces(handlers, bytes)
      else handlers.message(message)
    } catch (error) {
      handlers.broken(error)
    }
  }

  end(): void {
    const { handlers, deframer } = this
    if (handlers === undefined || this.isFinished) return
    if (deframer === undefined || deframer.heldBytes === 0) handlers.end()
    else handlers.broken(new RpcError('internal', 'grpc: the stream ended within a message'))
  }

  gone(): void {
    const { whenClosed } = this
    this.whenClosed = undefined
    whenClosed?.()
    this.room()
  }

  room(): void {
    const { whenDrained } = this
    this.whenDrained = undefined
    whenDrained?.run()
  }

  private pieces(handlers: WireHandlers, bytes: Buffer): void {
    this.deframer ??= new Deframer(this.messageBytesMax, handlers.compressed !== undefined)
    this.deframer.push(bytes, (message, isCompressed) => {
      if (this.isFinished) return
      if (isCompressed) handlers.compressed?.(message)
      else handlers.message(message)
    })
  }

  private begin(): void {
    if (this.isBegun) return
    this.isBegun = true
    const { moreHeaders } = this
    this.stream.respond(moreHeaders.length === 0 ? answerHead : headerBlock([...answerHeaders, ...moreHeaders]))
  }

  private put(message: Uint8Array): void {
    this.begin()
    writeMessageHead(messageHead, message.length)
    this.stream.send(message, messageHead)
  }

  private complete(tail: HeaderBlock): void {
    this.isFinished = true
    this.stream.finish(tail)
    this.room()
  }
}

function inTurn(first: () => void, second: () => void): () => void {
  return () => {
    first()
    second()
  }
}

function statusOf({ code, message }: RpcError): Headers {
  return [
    ['grpc-status', String(rpcCodes[code])],
    ['grpc-message', encodeRpcMessage(message)],
  ]
}
