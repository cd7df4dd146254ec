/**
 * Writes the results of service calls as HTTP responses: a plain body, JSON lines, server-sent events or a Connect
 * stream.
 */
import type { NitroError, Scheduler, Timer } from '../../../../base/index.ts'
import type { Headers } from '../../../messages/index.ts'
import { HttpError, errorFields, jsonOf, statusOf } from './errors.ts'
import { sendable } from './exchange.ts'
import type { Exchange, Fields } from './exchange.ts'
import { endFlag, envelope } from './framing.ts'
import type { CodecTypes } from './input.ts'
import { endLine, errorCodeHeader, itemStart, taggedType } from './tagged-lines.ts'

/** Writes a handler's output in one format. `reply`, `end` and `fail` each finish the response. */
export interface ResponseWriter {
  reply(message: Uint8Array, headers: Headers): void
  /** Writes one message of a stream. */
  send(message: Uint8Array): void
  end(headers: Headers): void
  fail(error: NitroError, headers: Headers): void
}

export const noHeaders: Headers = new Map()

/** Without this header, nginx holds the messages of a stream back until its buffer is full. */
const unbuffered: Fields = { 'x-accel-buffering': 'no' }

/** Sends an error as a complete response. */
export function sendError(
  exchange: Exchange,
  base: Fields,
  error: NitroError,
  headers = noHeaders,
  isConnect = false,
): void {
  const { status } = statusOf(error)
  const body = Buffer.from(`${jsonOf(errorFields(error, isConnect))}\n`)
  exchange.answer(
    status,
    {
      ...Object.fromEntries(sendable(headers)),
      ...base,
      'content-type': 'application/json',
      ...(status === 401 ? { 'www-authenticate': 'Bearer' } : {}),
      ...(status === 429 || status === 503 ? { 'retry-after': '1' } : {}),
      ...(error instanceof HttpError ? error.headers : {}),
    },
    body,
  )
}

export interface PlainWriterOptions {
  /** Headers of every answer to this request. */
  readonly base: Fields
  readonly codec: CodecTypes
  /** Whether the caller speaks Connect, which has its own form of details. */
  readonly isConnect: boolean
}

/** Writes a unary response as the body. Streamed messages are concatenated, one per line for JSON. */
export class PlainWriter implements ResponseWriter {
  protected readonly exchange: Exchange
  protected readonly options: PlainWriterOptions
  protected isBegun = false

  constructor(exchange: Exchange, options: PlainWriterOptions) {
    this.exchange = exchange
    this.options = options
  }

  reply(message: Uint8Array, headers: Headers): void {
    this.exchange.answer(200, this.fields(headers, typeOf(this.options.codec)), message)
  }

  send(message: Uint8Array): void {
    this.begin()
    this.exchange.write(this.options.codec.name === 'json' ? lineOf(message) : message)
  }

  end(headers: Headers): void {
    if (!this.isBegun) return this.exchange.answer(200, this.fields(headers, this.typeOfMany), new Uint8Array(0))
    this.exchange.end()
  }

  /**
   * If a stream has started, writes the error as its last JSON line and aborts the response, so that the caller can't
   * mistake it for complete.
   */
  fail(error: NitroError, headers: Headers): void {
    const { base, codec, isConnect } = this.options
    if (!this.isBegun) return sendError(this.exchange, base, error, headers, isConnect)
    if (codec.name === 'json') this.exchange.write(Buffer.from(`${jsonOf({ error: errorFields(error, false) })}\n`))
    this.exchange.break()
  }

  private begin(): void {
    if (this.isBegun) return
    this.isBegun = true
    this.exchange.begin(200, { ...this.fields(noHeaders, this.typeOfMany), ...unbuffered })
  }

  protected get typeOfMany(): string {
    const { codec } = this.options
    return codec.name === 'json' ? 'application/jsonl' : typeOf(codec)
  }

  private fields(headers: Headers, type: string): Fields {
    const fields: Record<string, string> = { ...this.options.base, 'content-type': type }
    for (const [name, value] of sendable(headers)) fields[name] = value
    return fields
  }
}

/** Writes a unary JSON response as the body, and a stream in the form of `tagged-lines.ts`. */
export class TaggedWriter extends PlainWriter {
  override send(message: Uint8Array): void {
    super.send(Buffer.concat([Buffer.from(itemStart), message, Buffer.from('}')]))
  }

  override end(): void {
    this.finish(endLine)
  }

  override fail(error: NitroError, headers: Headers): void {
    if (this.isBegun) this.finish(jsonOf({ error: errorFields(error, false), code: error.code }))
    else super.fail(error, new Map(headers).set(errorCodeHeader, error.code))
  }

  protected override get typeOfMany(): string {
    return taggedType
  }

  private finish(line: string): void {
    super.send(Buffer.from(line))
    this.exchange.end()
  }
}

/** A message with a line end, in one piece, because each write costs a frame. */
function lineOf(message: Uint8Array): Uint8Array {
  const line = Buffer.allocUnsafe(message.length + 1)
  line.set(message)
  line[message.length] = 0x0a
  return line
}

function typeOf({ types }: CodecTypes): string {
  const [type = 'application/octet-stream'] = types
  return type.startsWith('text/') ? `${type}; charset=utf-8` : type
}

/** The interval of keep-alive comments, which stop proxies from closing an idle event stream. */
const keepAliveMs = 15_000

export interface EventStreamOptions {
  readonly base: Fields
  readonly codec: CodecTypes
  readonly scheduler: Scheduler
}

/**
 * Writes one server-sent event per message (https://html.spec.whatwg.org/#server-sent-events). Browsers reconnect when
 * a stream ends, so the last event has the id `end`. A client that reconnects with that id is told to stop.
 */
export class EventStreamWriter implements ResponseWriter {
  private readonly exchange: Exchange
  private readonly options: EventStreamOptions
  private timer: Timer | undefined
  private isBegun = false

  constructor(exchange: Exchange, options: EventStreamOptions) {
    this.exchange = exchange
    this.options = options
    this.comment()
  }

  reply(message: Uint8Array): void {
    this.send(message)
    this.end()
  }

  send(message: Uint8Array): void {
    this.write(dataLines(this.textOf(message)))
  }

  end(): void {
    this.timer?.cancel()
    this.write('event: end\nid: end\ndata:\n\n')
    this.exchange.end()
  }

  /** The event is named `failed`, because browsers use `error` for a broken connection. */
  fail(error: NitroError, headers: Headers): void {
    this.timer?.cancel()
    if (!this.isBegun) return sendError(this.exchange, this.options.base, error, headers)
    this.write(`event: failed\nid: end\n${dataLines(jsonOf(errorFields(error, false)))}`)
    this.exchange.end()
  }

  private comment(): void {
    this.timer = this.options.scheduler.after(keepAliveMs, () => {
      if (this.exchange.isOver) return
      this.write(':\n\n')
      this.comment()
    })
  }

  private write(text: string): void {
    if (!this.isBegun) {
      this.isBegun = true
      const { base } = this.options
      this.exchange.begin(200, {
        ...base,
        ...unbuffered,
        'content-type': 'text/event-stream',
        'cache-control': 'no-store',
      })
    }
    this.exchange.write(Buffer.from(text))
  }

  private textOf(message: Uint8Array): string {
    const bytes = Buffer.from(message.buffer, message.byteOffset, message.length)
    const isText = ['json', 'text'].includes(this.options.codec.name)
    return bytes.toString(isText ? 'utf8' : 'base64')
  }
}

function dataLines(text: string): string {
  const lines = text.split(/\r\n|\r|\n/).map((line) => `data: ${line}\n`)
  return `${lines.join('')}\n`
}

/** Writes a Connect stream: length-prefixed messages, and then a final object with the error and the headers. */
export class ConnectStreamWriter implements ResponseWriter {
  private readonly exchange: Exchange
  private readonly fields: Fields
  private isBegun = false

  constructor(exchange: Exchange, base: Fields, type: string) {
    this.exchange = exchange
    this.fields = { ...base, ...unbuffered, 'content-type': type }
  }

  reply(message: Uint8Array, headers: Headers): void {
    this.send(message)
    this.end(headers)
  }

  send(message: Uint8Array): void {
    this.begin()
    this.exchange.write(envelope(0, message))
  }

  end(headers: Headers): void {
    this.finish({}, headers)
  }

  fail(error: NitroError, headers: Headers): void {
    this.finish({ error: errorFields(error, true) }, headers)
  }

  private begin(): void {
    if (this.isBegun) return
    this.isBegun = true
    this.exchange.begin(200, this.fields)
  }

  private finish(last: Readonly<Record<string, unknown>>, headers: Headers): void {
    this.begin()
    const metadata = Object.fromEntries([...sendable(headers)].map(([name, value]) => [name, [value]]))
    this.exchange.write(envelope(endFlag, Buffer.from(jsonOf({ ...last, metadata }))))
    this.exchange.end()
  }
}
