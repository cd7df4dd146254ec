/** Implements {@link Exchange} for service calls over an HTTP/2 stream. */
import type { Duplex } from 'node:stream'
import type { Scheduler, Timer } from '../../../../base/index.ts'
import { headerBlock } from '../../../../net/http2/index.ts'
import type {
  ErrorCode,
  HeaderList,
  Headers as HeaderPairs,
  Http2Stream,
  StreamListener,
} from '../../../../net/http2/index.ts'
import { securityOf } from '../../../../net/index.ts'
import type { Headers } from '../../../messages/index.ts'
import { isMetadata } from './exchange.ts'
import type { BodyHandler, Exchange, Fields } from './exchange.ts'
import { remoteOf } from './head.ts'

/** INTERNAL_ERROR (RFC 9113, section 7). */
const internalError: ErrorCode = 2
/** How long the client may keep sending a request that has already been rejected. */
const restMs = 1_000
const continueHead = headerBlock([[':status', '100']])

export class Http2Exchange implements Exchange {
  readonly method: string
  readonly target: string
  readonly connection: Duplex
  /** Receives the stream's events. */
  readonly listener: StreamListener
  private readonly stream: Http2Stream
  private bodyHandler: BodyHandler | undefined
  private readonly scheduler: Scheduler
  private waiting: (() => void)[] = []
  private isFinished = false
  /** Whether the whole request has come. */
  private isWhole = false
  private status = 0
  private writtenBytes = 0
  private rest: Timer | undefined

  constructor(stream: Http2Stream, connection: Duplex, scheduler: Scheduler) {
    const { headers } = stream
    this.stream = stream
    this.scheduler = scheduler
    this.connection = connection
    this.method = headers.get(':method') ?? 'GET'
    this.target = headers.get(':path') ?? '/'
    this.listener = {
      data: (bytes) => {
        if (!this.isFinished) this.bodyHandler?.data(bytes)
      },
      end: () => {
        this.isWhole = true
        if (this.rest !== undefined) this.close()
        else if (!this.isFinished) this.bodyHandler?.end()
      },
      gone: () => {
        this.rest?.cancel()
        if (this.isFinished) return
        this.isFinished = true
        this.room()
        this.bodyHandler?.gone()
      },
      room: () => this.room(),
    }
  }

  get isEncrypted(): boolean {
    return securityOf(this.connection) !== undefined
  }

  get remote(): string {
    return remoteOf(this.connection)
  }

  header(name: string): string | undefined {
    const { headers } = this.stream
    return (name === 'host' ? headers.get(':authority') : undefined) ?? headers.get(name)
  }

  metadata(): Headers {
    return metadataOf(this.stream.headers)
  }

  /** Returns the wanted headers, with the values of a repeated name joined. */
  headers(isWanted: (name: string) => boolean): Map<string, string> {
    return joined(this.stream.headers, isWanted)
  }

  listen(bodyHandler: BodyHandler): void {
    this.bodyHandler = bodyHandler
  }

  pause(): void {
    this.stream.pause()
  }

  resume(): void {
    this.stream.resume()
  }

  /** Calls `run` when the answer has been sent, or the stream is reset. */
  whenClosed(run: () => void): void {
    this.stream.whenClosed(run)
  }

  /** Resets the stream if the client takes nothing of a waiting answer during one of these intervals. */
  resetWhenStalled(intervalMs: number): void {
    const { stream, scheduler } = this
    let stalledAt: number | undefined
    const check = (): void => {
      const sentBytes = this.writtenBytes - stream.unsentBytes
      if (sentBytes === stalledAt) return stream.reset(internalError)
      stalledAt = stream.unsentBytes > 0 ? sentBytes : undefined
      timer = scheduler.after(intervalMs, check)
    }
    let timer = scheduler.after(intervalMs, check)
    stream.whenClosed(() => timer.cancel())
  }

  /** Asks for the body, if the client waits for that (RFC 9110, section 10.1.1). */
  continueIfExpected(): void {
    if (this.header('expect')?.toLowerCase() === '100-continue') this.stream.inform(continueHead)
  }

  begin(status: number, fields: Fields): void {
    this.respond(status, Object.entries(fields))
  }

  /** Like {@link begin}, for headers whose names may repeat. */
  respond(status: number, headers: HeaderPairs): void {
    if (this.isOver) return
    this.status = status
    this.stream.respond(headerBlock([[':status', String(status)], ...headers]))
  }

  write(bytes: Uint8Array): void {
    if (this.isOver || this.method === 'HEAD') return
    this.writtenBytes += bytes.length
    this.stream.send(bytes)
  }

  end(): void {
    if (this.isOver) return
    this.isFinished = true
    if (this.isWhole || this.status < 400) this.stream.finish()
    else {
      // Ending now would reset the stream, and curl discards the error response if it is still sending.
      this.rest = this.scheduler.after(restMs, () => this.close())
      this.stream.resume()
    }
    this.room()
  }

  break(): void {
    if (this.isOver) return
    this.isFinished = true
    this.room()
    const reset = (): void => this.stream.reset(internalError)
    // Flush first: a reset would overtake the buffered data, which contains the error.
    if (this.stream.unsentBytes === 0) return reset()
    this.waiting.push(reset)
    this.stream.whenRoom()
  }

  answer(status: number, fields: Fields, body: Uint8Array): void {
    if (this.isOver) return
    this.begin(status, status === 204 ? fields : { ...fields, 'content-length': String(body.length) })
    if (body.length > 0) this.write(body)
    this.end()
  }

  private close(): void {
    this.rest?.cancel()
    this.stream.finish()
  }

  get isFull(): boolean {
    return !this.isOver && this.stream.isFull
  }

  whenRoom(run: () => void): void {
    if (!this.isFull) return run()
    this.waiting.push(run)
    this.stream.whenRoom()
  }

  get isOver(): boolean {
    return this.isFinished || this.stream.isGone
  }

  private room(): void {
    const { waiting } = this
    this.waiting = []
    for (const run of waiting) run()
  }
}

/** Returns the headers for the handler. See {@link Exchange.metadata}. */
export function metadataOf(list: HeaderList): Headers {
  return joined(list, isMetadata)
}

function joined(list: HeaderList, isWanted: (name: string) => boolean): Map<string, string> {
  const headers = new Map<string, string>()
  for (const { name, value } of list.fields) {
    if (!isWanted(name)) continue
    const before = headers.get(name)
    headers.set(name, before === undefined ? value : `${before}${name === 'cookie' ? '; ' : ', '}${value}`)
  }
  return headers
}
