/** The forms in which a call's answers reach a caller over HTTP. */
import type { NitroError, Scheduler, Timer } from '../../../../base/index.ts'
import type { Headers } from '../wire/arrival.ts'
import { envelope, endFlag } from './envelopes.ts'
import { errorFields, HttpError, jsonOf, statusOf } from './errors.ts'
import { sendable } from './exchange.ts'
import type { Exchange, Fields } from './exchange.ts'
import type { CodecTypes } from './input.ts'

/** Takes what a handler answers. Nothing follows on `reply`, `end` and `fail`. */
export interface Answer {
  reply(message: Uint8Array, headers: Headers): void
  /** One of many. */
  send(message: Uint8Array): void
  end(headers: Headers): void
  fail(error: NitroError, headers: Headers): void
}

export const noHeaders: Headers = new Map()

/** Sends an error as a whole answer. */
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

export interface PlainAnswerOptions {
  /** Headers of every answer to this request. */
  readonly base: Fields
  readonly codec: CodecTypes
  /** Whether the caller speaks Connect, which has its own form of details. */
  readonly isConnect: boolean
}

/** One answer as the body; many one after the other, in JSON one a line. */
export class PlainAnswer implements Answer {
  protected readonly exchange: Exchange
  protected readonly options: PlainAnswerOptions
  private isBegun = false

  constructor(exchange: Exchange, options: PlainAnswerOptions) {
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

  /** Many answers end with the error as the last line, and then the connection breaks: a caller must not take them for all. */
  fail(error: NitroError, headers: Headers): void {
    const { base, codec, isConnect } = this.options
    if (!this.isBegun) return sendError(this.exchange, base, error, headers, isConnect)
    if (codec.name === 'json') this.exchange.write(Buffer.from(`${jsonOf({ error: errorFields(error, false) })}\n`))
    this.exchange.break()
  }

  private begin(): void {
    if (this.isBegun) return
    this.isBegun = true
    this.exchange.begin(200, this.fields(noHeaders, this.typeOfMany))
  }

  private get typeOfMany(): string {
    const { codec } = this.options
    return codec.name === 'json' ? 'application/jsonl' : typeOf(codec)
  }

  private fields(headers: Headers, type: string): Fields {
    const fields: Record<string, string> = { ...this.options.base, 'content-type': type }
    for (const [name, value] of sendable(headers)) fields[name] = value
    return fields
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

/** How often a caller that waits for events gets a comment, so that nothing in between takes the connection for dead. */
const commentMs = 15_000

export interface EventAnswerOptions {
  readonly base: Fields
  readonly codec: CodecTypes
  readonly scheduler: Scheduler
}

/**
 * Server-sent events (https://html.spec.whatwg.org/#server-sent-events), one for each answer. Browsers come back when a connection ends, so
 * the last event has the id `end`: who comes back with that is told that there is no more.
 */
export class EventAnswer implements Answer {
  private readonly exchange: Exchange
  private readonly options: EventAnswerOptions
  private timer: Timer | undefined
  private isBegun = false

  constructor(exchange: Exchange, options: EventAnswerOptions) {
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

  /** A page hears of this as the event `failed`, because `error` is what browsers call a broken connection. */
  fail(error: NitroError, headers: Headers): void {
    this.timer?.cancel()
    if (!this.isBegun) return sendError(this.exchange, this.options.base, error, headers)
    this.write(`event: failed\nid: end\n${dataLines(jsonOf(errorFields(error, false)))}`)
    this.exchange.end()
  }

  private comment(): void {
    this.timer = this.options.scheduler.after(commentMs, () => {
      if (this.exchange.isOver) return
      this.write(':\n\n')
      this.comment()
    })
  }

  private write(text: string): void {
    if (!this.isBegun) {
      this.isBegun = true
      const { base } = this.options
      this.exchange.begin(200, { ...base, 'content-type': 'text/event-stream', 'cache-control': 'no-store' })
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

/** A stream of the Connect protocol: each answer with its length, and at the end an object with the error and the headers. */
export class ConnectAnswer implements Answer {
  private readonly exchange: Exchange
  private readonly fields: Fields
  private isBegun = false

  constructor(exchange: Exchange, base: Fields, type: string) {
    this.exchange = exchange
    this.fields = { ...base, 'content-type': type }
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
    this.over({}, headers)
  }

  fail(error: NitroError, headers: Headers): void {
    this.over({ error: errorFields(error, true) }, headers)
  }

  private begin(): void {
    if (this.isBegun) return
    this.isBegun = true
    this.exchange.begin(200, this.fields)
  }

  private over(last: Readonly<Record<string, unknown>>, headers: Headers): void {
    this.begin()
    const metadata = Object.fromEntries([...sendable(headers)].map(([name, value]) => [name, [value]]))
    this.exchange.write(envelope(endFlag, Buffer.from(jsonOf({ ...last, metadata }))))
    this.exchange.end()
  }
}
