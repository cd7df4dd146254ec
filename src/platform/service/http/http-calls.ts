/**
 * Converts HTTP requests to inbound service calls. The input may be a body, a query string, JSON lines or a Connect
 * stream.
 */
import { asNitroError, NitroError } from '../../../../base/index.ts'
import type { Clock, Scheduler } from '../../../../base/index.ts'
import type { ServiceLimits } from '../api.ts'
import { protoJsonHeader } from '../wire/heads.ts'
import type { CallListener } from '../wire/inbound-call.ts'
import {
  ConnectStreamWriter,
  EventStreamWriter,
  noHeaders,
  PlainWriter,
  sendError,
  TaggedWriter,
} from './response-writers.ts'
import type { ResponseWriter } from './response-writers.ts'
import { BodyReader } from './body-reader.ts'
import { connectQueryInput, isConnectQuery } from './connect-query.ts'
import { EnvelopeSplitter, LineSplitter } from './framing.ts'
import type { MessageSplitter } from './framing.ts'
import { HttpError, invalid, unsupported } from './errors.ts'
import type { Exchange, Fields } from './exchange.ts'
import { idempotencyKeyOf, credentialsOf, timeoutOf } from './head.ts'
import { HttpInboundCall } from './http-inbound-call.ts'
import { Inbox } from './inbox.ts'
import { codecNamed, codecOf, inputOf, mediaTypeOf, queryInput } from './input.ts'
import type { CodecTypes, Input } from './input.ts'
import { taggedType } from './tagged-lines.ts'
import type { TargetFinder, Target } from './targets.ts'
import { settle, andThen } from './maybe-promise.ts'
import type { MaybePromise } from './maybe-promise.ts'
import { bytesOf } from './decompress.ts'
import type { Decompressor, ReceivedMessage } from './decompress.ts'

export interface HttpCallsOptions {
  readonly take: CallListener
  readonly codecs: readonly CodecTypes[]
  readonly limits: ServiceLimits
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly decompressor: Decompressor
  readonly targets: TargetFinder
}

/** A request that calls an endpoint. */
export interface CallRequest {
  readonly exchange: Exchange
  readonly path: string
  /** Without the question mark. */
  readonly query: string
  /** Headers of every answer. */
  readonly base: Fields
}

/** How to read the input and write the response for one request format. */
interface RequestFormat {
  /** The message in a whole body. */
  readonly inputOf: (target: Target, body: Uint8Array) => MaybePromise<Input>
  readonly writerOf: (codec: CodecTypes) => ResponseWriter
  readonly fail: (error: unknown) => void
}

/** The same for calls with many messages. */
interface StreamFormat extends RequestFormat {
  readonly codec: CodecTypes
  readonly splitter: MessageSplitter
}

/** The parts of an inbound call that depend on the request format. */
interface CallParts {
  readonly codec: CodecTypes
  readonly input: Uint8Array | Inbox
  readonly writerOf: RequestFormat['writerOf']
  /** When the message began to arrive: the caller's deadline counts from then. */
  readonly sinceMs?: number
}

const lineTypes = new Set(['application/jsonl', 'application/x-ndjson', 'application/json-lines'])

export class HttpCalls {
  private readonly options: HttpCallsOptions
  private readonly bodies: BodyReader

  constructor(options: HttpCallsOptions) {
    const { clock, scheduler, limits } = options
    this.options = options
    this.bodies = new BodyReader({ clock, scheduler, bytesMax: limits.messageBytesMax })
  }

  close(): void {
    this.bodies.close()
  }

  take(request: CallRequest): void {
    const { exchange, base } = request
    const isConnect = speaksConnect(request)
    const fail = (error: unknown): void => sendError(exchange, base, asNitroError(error), noHeaders, isConnect)
    try {
      this.begin(request, isConnect, fail)
    } catch (error) {
      fail(error)
    }
  }

  private begin(request: CallRequest, isConnect: boolean, fail: (error: unknown) => void): void {
    const { exchange, base } = request
    const version = exchange.header('connect-protocol-version') ?? '1'
    if (version !== '1') throw invalid(`Connect-Protocol-Version is 1, not ${JSON.stringify(version)}`)
    const wantsEvents = /\btext\/event-stream\b/.test(exchange.header('accept') ?? '')
    if (wantsEvents && exchange.header('last-event-id') === 'end') return exchange.answer(204, base, new Uint8Array(0))
    const writerOf = (codec: CodecTypes): ResponseWriter => {
      if (wantsEvents) return new EventStreamWriter(exchange, { base, codec, scheduler: this.options.scheduler })
      const Writer = codec.name === 'json' && exchange.header('accept') === taggedType ? TaggedWriter : PlainWriter
      return new Writer(exchange, { base, codec, isConnect })
    }
    if (exchange.method === 'GET' || exchange.method === 'HEAD') {
      return this.one(request, { inputOf: (target) => this.queryInput(request, target), writerOf, fail })
    }
    const { name: type = '', charset } = mediaTypeOf(exchange.header('content-type')) ?? {}
    if (type.startsWith('application/grpc'))
      throw unsupported('gRPC needs HTTP/2, and gRPC-Web is not spoken here; use Connect')
    const { codecs, limits } = this.options
    if (lineTypes.has(type)) {
      const splitter = new LineSplitter(limits.messageBytesMax, charset)
      return this.many(request, this.streamKind(codecNamed(codecs, 'json'), splitter, writerOf, fail))
    }
    if (type.startsWith('application/connect+')) return this.connectStream(request, type)
    const bodyInput = (target: Target, body: Uint8Array): MaybePromise<Input> => {
      const whole = this.options.decompressor.body(body, exchange.header('content-encoding'))
      return andThen(whole, (bytes) => inputOf(bytes, exchange.header('content-type'), target, codecs))
    }
    this.one(request, { inputOf: bodyInput, writerOf, fail })
  }

  private connectStream(request: CallRequest, type: string): void {
    const { exchange, base } = request
    const { codecs, limits } = this.options
    const codec = codecOf(codecs, type.replace('connect+', ''))
    if (codec === undefined) throw unsupported(`streams of the type ${JSON.stringify(type)} are not taken`)
    const answer = new ConnectStreamWriter(exchange, base, type)
    // Such a stream has the status 200 in any case, and its error at the end.
    const fail = (error: unknown): void => answer.fail(asNitroError(error), noHeaders)
    const encoding = exchange.header('connect-content-encoding')
    const splitter = new EnvelopeSplitter(limits.messageBytesMax, (bytes) =>
      this.options.decompressor.message(bytes, encoding),
    )
    this.many(
      request,
      this.streamKind(codec, splitter, () => answer, fail),
    )
  }

  private streamKind(
    codec: CodecTypes,
    splitter: MessageSplitter,
    writerOf: RequestFormat['writerOf'],
    fail: RequestFormat['fail'],
  ): StreamFormat {
    const inputOf = (_target: Target, body: Uint8Array): MaybePromise<Input> => {
      const messages: ReceivedMessage[] = []
      const take = (message: ReceivedMessage): void => void messages.push(message)
      splitter.push(Buffer.from(body.buffer, body.byteOffset, body.length), take)
      splitter.end(take)
      const [only] = messages
      if (only === undefined || messages.length > 1)
        throw invalid(`this endpoint takes one message, not ${messages.length}`)
      return andThen(bytesOf(only), (bytes) => ({ codec, bytes }))
    }
    return { codec, splitter, inputOf, writerOf, fail }
  }

  private queryInput({ exchange, query }: CallRequest, target: Target): MaybePromise<Input> {
    const { codecs, decompressor } = this.options
    if (target.about.reads) {
      return isConnectQuery(query) ? connectQueryInput(query, codecs, decompressor) : queryInput(query, target, codecs)
    }
    const errorStatus = { code: 'unimplemented', status: 405 } as const
    const name = `${target.service}.${target.endpoint}`
    const message = `${name} may change something, so call it by POST; ${exchange.method} is for endpoints defined with "reads: true"`
    throw new HttpError('InvalidArgument', errorStatus, message, { allow: 'POST' })
  }

  /** A call whose message is the whole body or the query. */
  private one(request: CallRequest, kind: RequestFormat): void {
    let inbound: HttpInboundCall | undefined
    this.bodies.read(request.exchange, {
      take: (body, sinceMs) =>
        settle(
          () =>
            andThen(this.find(request), (target) =>
              andThen(kind.inputOf(target, body), ({ codec, bytes }) => {
                return this.inbound(request, target, { codec, input: bytes, writerOf: kind.writerOf, sinceMs })
              }),
            ),
          (made) => {
            inbound = made
            if (!request.exchange.isOver) this.options.take(made)
          },
          kind.fail,
        ),
      fail: kind.fail,
      gone: () => inbound?.gone(),
    })
  }

  /** A call with any number of messages, if its endpoint takes that. */
  private many(request: CallRequest, kind: StreamFormat): void {
    const { exchange } = request
    if (exchange.header('content-encoding') !== undefined) throw unsupported('compressed streams are not supported')
    exchange.pause()
    const begin = (target: Target): void => {
      if (exchange.isOver) return
      if (!target.about.manyInputs) this.one(request, kind)
      else this.stream(request, kind, target)
      exchange.resume()
    }
    settle(() => this.find(request), begin, kind.fail)
  }

  private stream(request: CallRequest, { codec, splitter, writerOf, fail }: StreamFormat, target: Target): void {
    const { exchange } = request
    const inbox = new Inbox(exchange, this.options.limits.creditBytes)
    let inbound: HttpInboundCall
    try {
      inbound = this.inbound(request, target, { codec, input: inbox, writerOf })
    } catch (error) {
      return fail(error)
    }
    const take = (message: ReceivedMessage): void => inbox.push(message)
    const cut = (run: () => void): void => {
      try {
        run()
      } catch (error) {
        inbound.break(asNitroError(error))
      }
    }
    exchange.listen({
      data: (bytes) => cut(() => splitter.push(bytes, take)),
      end: () =>
        cut(() => {
          splitter.end(take)
          inbox.close()
        }),
      gone: () => inbound.gone(),
    })
    this.options.take(inbound)
  }

  private find({ exchange, path }: CallRequest): MaybePromise<Target> {
    return this.options.targets.find(path, exchange.header('micro-endpoint'), exchange)
  }

  private inbound(
    request: CallRequest,
    { service, endpoint }: Target,
    { codec, input, writerOf, sinceMs }: CallParts,
  ): HttpInboundCall {
    const { exchange } = request
    let timeoutMs = timeoutOf(exchange.header('connect-timeout-ms'))
    if (timeoutMs !== undefined && sinceMs !== undefined) {
      timeoutMs -= Math.floor(this.options.clock.monotonicMs() - sinceMs)
      if (timeoutMs <= 0)
        throw new NitroError('Timeout', 'the deadline passed before the message was whole', { executed: 'no' })
    }
    const headers = exchange.metadata()
    const head = {
      service,
      endpoint,
      codec: codec.name,
      headers: codec.name === 'json' && speaksConnect(request) ? new Map(headers).set(protoJsonHeader, '1') : headers,
      timeoutMs,
      idempotencyKey: idempotencyKeyOf(exchange.header('idempotency-key')),
    }
    const credentials = credentialsOf(exchange.connection, exchange.remote, exchange.header('authorization'))
    return new HttpInboundCall({ backpressure: exchange, writer: writerOf(codec), head, credentials, input })
  }
}

function speaksConnect({ exchange, query }: CallRequest): boolean {
  return exchange.header('connect-protocol-version') !== undefined || isConnectQuery(query)
}
