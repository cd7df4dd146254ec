/**
 * The HTTP/1 transport of the etcd JSON API. The body is one request object or a sequence of them. The response is one
 * object or, for a stream, one line per object. A WebSocket can replace both request and response.
 */
import type { Scheduler, Timer } from '../../../../../base/index.ts'
import { nodeHttp } from '../../../../../net/sockets/node-http.ts'
import {
  httpStatusOf,
  messageBytesMax,
  rpcCodes,
  RpcError,
  unsentBytesMax,
  CallbackList,
} from '../../../../../net/grpc/index.ts'
import type { CallWire, WireHandlers } from '../../../../../net/grpc/index.ts'
import { JsonSplitter } from './json-splitter.ts'

/** Longest JSON text of a message. It is more than a message in gRPC may have, because base64 makes bytes a third longer. */
const textBytesMax = 1.5 * messageBytesMax
/** How long the single request of a call may take to arrive completely. */
const requestMs = 30_000

/** The source of the caller's messages: an `IncomingMessage` or a substitute for it. */
export interface JsonSource {
  on(event: 'data', listener: (chunk: Buffer) => void): unknown
  on(event: 'end', listener: () => void): unknown
  isPaused(): boolean
  pause(): unknown
  resume(): unknown
}

/** Takes the messages for the caller: a `ServerResponse` or a substitute for it. */
export interface JsonSink {
  readonly headersSent: boolean
  readonly writableLength: number
  readonly destroyed: boolean
  on(event: 'drain' | 'close' | 'error', listener: () => void): unknown
  writeHead(status: number, headers: Readonly<Record<string, string>>): unknown
  write(text: string): unknown
  end(text?: string): unknown
}

export interface JsonWireOptions {
  readonly scheduler: Scheduler
  /** Whether the method takes exactly one request. */
  readonly isSingle: boolean
  /** Whether the caller marks the end of its messages. Otherwise it sends whole objects, and the first object is the single request. */
  readonly hasEnd: boolean
}

/** The connection of one call to its caller. */
export class JsonWire implements CallWire<string, string> {
  private readonly source: JsonSource
  private readonly sink: JsonSink
  private readonly options: JsonWireOptions
  private readonly waiting = new CallbackList()
  private timer: Timer | undefined
  private isOver = false

  constructor(source: JsonSource, sink: JsonSink, options: JsonWireOptions) {
    this.source = source
    this.sink = sink
    this.options = options
    sink.on('drain', () => this.waiting.run())
    sink.on('error', () => undefined)
  }

  receive(handlers: WireHandlers<string>): void {
    const { source, options } = this
    const splitter = new JsonSplitter(textBytesMax)
    const { take, end } = options.isSingle
      ? this.single(handlers)
      : { take: (text: string) => handlers.message(text), end: () => handlers.end() }
    const guarded = (run: () => void): void => {
      if (this.isOver) return
      try {
        run()
      } catch (error) {
        handlers.broken(error)
      }
    }
    source.on('data', (chunk) =>
      guarded(() => {
        splitter.push(chunk, (text) => guarded(() => take(text)))
        // Without an end mark, each message must be a complete object.
        if (!options.hasEnd && splitter.rest !== '') throw invalid('a message is no JSON object')
      }),
    )
    source.on('end', () =>
      guarded(() => {
        if (splitter.rest !== '') throw invalid('the body is no JSON object, or ends within one')
        end()
      }),
    )
  }

  /** Passes on the single request once it is sure that no second one follows. An empty body counts as an empty request. */
  private single(handlers: WireHandlers<string>): {
    readonly take: (text: string) => void
    readonly end: () => void
  } {
    const { scheduler, hasEnd } = this.options
    let request: string | undefined
    this.timer = scheduler.after(requestMs, () =>
      handlers.broken(new RpcError('cancelled', `the request did not come whole within ${requestMs / 1000} s`)),
    )
    const ended = (): void => {
      this.timer?.cancel()
      handlers.message(request ?? '{}')
      handlers.end()
    }
    return {
      take: (text) => {
        if (request !== undefined && hasEnd) throw invalid('one object is expected')
        if (request !== undefined) return
        request = text
        if (!hasEnd) ended()
      },
      end: ended,
    }
  }

  closed(run: () => void): void {
    if (this.sink.destroyed) run()
    else this.sink.on('close', run)
  }

  get isGone(): boolean {
    return this.isOver || this.sink.destroyed
  }

  send(message: string): void {
    if (this.isGone) return
    const { source, sink } = this
    if (!sink.headersSent) this.head(200)
    sink.write(`{"result":${message}}\n`)
    if (!this.isFull || source.isPaused()) return
    source.pause()
    this.drained(() => source.resume())
  }

  get isFull(): boolean {
    return !this.isOver && this.sink.writableLength >= unsentBytesMax
  }

  drained(run: () => void): void {
    if (this.isFull) this.waiting.add(run)
    else run()
  }

  answer(message: string): void {
    if (this.isGone) return
    this.over()
    this.head(200)
    this.sink.end(message)
  }

  /** Ends the call. An error is sent as the whole answer, or as the last line of a stream that has begun. */
  finish(error: RpcError | undefined): void {
    if (this.isOver) return
    this.over()
    const { source, sink } = this
    if (sink.destroyed) return
    if (error === undefined) {
      if (!sink.headersSent) this.head(200)
      sink.end()
      return
    }
    const { message } = error
    const code = rpcCodes[error.code]
    const status = httpStatusOf[error.code]
    if (sink.headersSent) {
      const last = { grpc_code: code, http_code: status, message, http_status: nodeHttp().STATUS_CODES[status] }
      sink.end(`${JSON.stringify({ error: last })}\n`)
    } else {
      this.head(status)
      sink.end(JSON.stringify({ error: message, message, code }))
    }
    // Discards everything that the caller may still send.
    source.resume()
  }

  private head(status: number): void {
    this.sink.writeHead(status, { 'content-type': 'application/json', 'x-content-type-options': 'nosniff' })
  }

  private over(): void {
    this.isOver = true
    this.timer?.cancel()
    this.waiting.run()
  }
}

function invalid(what: string): RpcError {
  return new RpcError('invalidArgument', what)
}
