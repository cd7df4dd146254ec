/** Implements {@link Exchange} for service calls over HTTP/1, on Node's HTTP server. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { emptyBytes } from '../../../../base/index.ts'
import { securityOf } from '../../../../net/index.ts'
import type { Headers } from '../../../messages/index.ts'
import { withHttpSpan } from '../spans.ts'
import { isMetadata } from './exchange.ts'
import type { BodyHandler, Exchange, Fields } from './exchange.ts'
import { remoteOf } from './head.ts'

export interface Http1Options {
  /** How many response bytes may be buffered before backpressure applies. */
  readonly creditBytes: number
  /** Whether the connection is to end after the answer. */
  readonly isLast: () => boolean
}

export class Http1Exchange implements Exchange {
  readonly method: string
  readonly target: string
  private readonly request: IncomingMessage
  private readonly response: ServerResponse
  private readonly options: Http1Options
  private bodyHandler: BodyHandler | undefined
  private waiting: (() => void)[] = []
  private isFinished = false

  constructor(request: IncomingMessage, response: ServerResponse, options: Http1Options) {
    this.request = request
    this.response = response
    this.options = options
    this.method = request.method ?? 'GET'
    this.target = request.url ?? '/'
    response.on('error', () => undefined)
    // Without this, a caller that resets the connection would be an uncaught error.
    request.on('error', () => undefined)
    response.once('close', this.closed)
    // A pipelined response has no socket until earlier ones finish, so it would miss the close event.
    if (response.socket === null) request.socket.setMaxListeners(0).once('close', this.closed)
  }

  get connection(): object {
    return this.request.socket
  }

  get isEncrypted(): boolean {
    return isEncrypted(this.request)
  }

  get remote(): string {
    return remoteOf(this.request.socket)
  }

  header(name: string): string | undefined {
    return headerOf(this.request, name)
  }

  metadata(): Headers {
    return withHttpSpan(metadataOfRequest(this.request))
  }

  listen(bodyHandler: BodyHandler): void {
    this.bodyHandler = bodyHandler
    const { request } = this
    request.on('data', (bytes: Buffer) => {
      if (!this.isOver) bodyHandler.data(bytes)
    })
    request.on('end', () => {
      if (!this.isOver) bodyHandler.end()
    })
  }

  pause(): void {
    this.request.pause()
  }

  resume(): void {
    this.request.resume()
  }

  begin(status: number, fields: Fields): void {
    if (this.isOver) return
    this.response.writeHead(status, this.options.isLast() ? { ...fields, connection: 'close' } : fields)
    this.response.flushHeaders()
  }

  write(bytes: Uint8Array): void {
    if (!this.isOver) this.response.write(bytes)
  }

  end(): void {
    if (this.isOver) return
    this.finish()
    this.response.end()
  }

  break(): void {
    if (this.isOver) return
    this.finish()
    const { response } = this
    // Close only after the written data is flushed, so that just the body's terminator is missing.
    response.write(emptyBytes, () => response.socket?.destroy())
  }

  answer(status: number, fields: Fields, body: Uint8Array): void {
    if (this.isOver) return
    this.finish()
    const { request, response } = this
    const length = status === 204 ? {} : { 'content-length': String(body.length) }
    // A connection that ends while the caller still sends is reset, and the caller may never read the answer.
    const last = !this.hasRest && this.options.isLast() ? { connection: 'close' } : {}
    response.writeHead(status, { ...fields, ...length, ...last })
    response.end(this.method === 'HEAD' || body.length === 0 ? undefined : body)
    // If the body is not read, the next request on this connection can't be either.
    if (!request.readableEnded) request.resume()
  }

  /** Whether a part of the body may still come. */
  private get hasRest(): boolean {
    const { complete, headers } = this.request
    return !complete && (headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0)
  }

  get isFull(): boolean {
    const { writableLength, writableNeedDrain } = this.response
    return !this.isOver && writableNeedDrain && writableLength >= this.options.creditBytes
  }

  whenRoom(run: () => void): void {
    if (!this.isFull) return run()
    if (this.waiting.length === 0) this.response.once('drain', this.room)
    this.waiting.push(run)
  }

  get isOver(): boolean {
    return this.isFinished || this.response.destroyed
  }

  private finish(): void {
    this.isFinished = true
    this.room()
  }

  private readonly room = (): void => {
    const { waiting } = this
    this.waiting = []
    for (const run of waiting) run()
  }

  private readonly closed = (): void => {
    this.request.socket.off('close', this.closed)
    const isNews = !this.isFinished
    this.finish()
    if (isNews) this.bodyHandler?.gone()
  }
}

/** Returns a header by its lowercase name. */
export function headerOf({ headers }: IncomingMessage, name: string): string | undefined {
  const value = headers[name]
  return typeof value === 'object' ? value.join(', ') : value
}

export function isEncrypted({ socket }: IncomingMessage): boolean {
  return securityOf(socket) !== undefined || (socket as { encrypted?: boolean }).encrypted === true
}

/** Returns the headers for the handler. See {@link Exchange.metadata}. */
export function metadataOfRequest({ headers }: IncomingMessage): Headers {
  const metadata = new Map<string, string>()
  for (const [name, value] of Object.entries(headers)) {
    if (value !== undefined && isMetadata(name))
      metadata.set(name, typeof value === 'string' ? value : value.join(', '))
  }
  return metadata
}
