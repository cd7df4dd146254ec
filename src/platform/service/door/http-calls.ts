/**
 * Converts HTTP requests to inbound service calls. The input may be a body, a query string, JSON lines or a Connect
 * stream.
 */
import { asNitroError, NitroError } from '../../../../base/index.ts'
import type { Clock, Scheduler } from '../../../../base/index.ts'
import type { ServiceLimits } from '../api.ts'
import type { TakeCall } from '../wire/arrival.ts'
import { ConnectAnswer, EventAnswer, noHeaders, PlainAnswer, sendError } from './answers.ts'
import type { Answer } from './answers.ts'
import { Bodies } from './bodies.ts'
import { connectQueryInput, isConnectQuery } from './connect-query.ts'
import { EnvelopeCutter, LineCutter } from './envelopes.ts'
import type { Cutter } from './envelopes.ts'
import { HttpError, invalid, unsupported } from './errors.ts'
import type { Exchange, Fields } from './exchange.ts'
import { idempotencyKeyOf, shownOf, timeoutOf } from './head.ts'
import { HttpArrival } from './http-arrival.ts'
import { Inbox } from './inbox.ts'
import { codecNamed, codecOf, inputOf, mediaTypeOf, queryInput } from './input.ts'
import type { CodecTypes, Input } from './input.ts'
import type { Finder, Target } from './targets.ts'
import { settle, whenThere } from './turns.ts'
import type { Soon } from './turns.ts'
import { unpacked } from './unpack.ts'

export interface HttpCallsOptions {
  readonly take: TakeCall
  readonly codecs: readonly CodecTypes[]
  readonly limits: ServiceLimits
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly targets: Finder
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
interface Kind {
  /** The message in a whole body. */
  readonly inputOf: (target: Target, body: Uint8Array) => Soon<Input>
  readonly answerOf: (codec: CodecTypes) => Answer
  readonly fail: (error: unknown) => void
}

/** The same for calls with many messages. */
interface StreamKind extends Kind {
  readonly codec: CodecTypes
  readonly cutter: Cutter
}

/** The parts of an inbound call that depend on the request format. */
interface Made {
  readonly codec: CodecTypes
  readonly input: Uint8Array | Inbox
  readonly answerOf: Kind['answerOf']
  /** When the message began to arrive: the caller's deadline counts from then. */
  readonly sinceMs?: number
}

const lineTypes = new Set(['application/jsonl', 'application/x-ndjson', 'application/json-lines'])

export class HttpCalls {
  private readonly options: HttpCallsOptions
  private readonly bodies: Bodies

  constructor(options: HttpCallsOptions) {
    const { clock, scheduler, limits } = options
    this.options = options
    this.bodies = new Bodies({ clock, scheduler, bytesMax: limits.messageBytesMax })
  }

  close(): void {
    this.bodies.close()
  }

  take(request: CallRequest): void {
    const { exchange, query, base } = request
    const isConnect = exchange.header('connect-protocol-version') !== undefined || isConnectQuery(query)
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
    const answerOf = (codec: CodecTypes): Answer =>
      wantsEvents
        ? new EventAnswer(exchange, { base, codec, scheduler: this.options.scheduler })
        : new PlainAnswer(exchange, { base, codec, isConnect })
    if (exchange.method === 'GET' || exchange.method === 'HEAD') {
      return this.one(request, { inputOf: (target) => this.queryInput(request, target), answerOf, fail })
    }
    const type = mediaTypeOf(exchange.header('content-type'))?.name ?? ''
    if (type.startsWith('application/grpc'))
      throw unsupported('gRPC needs HTTP/2, and gRPC-Web is not spoken here; use Connect')
    const { codecs, limits } = this.options
    if (lineTypes.has(type)) {
      const cutter = new LineCutter(limits.messageBytesMax)
      return this.many(request, this.streamKind(codecNamed(codecs, 'json'), cutter, answerOf, fail))
    }
    if (type.startsWith('application/connect+')) return this.connectStream(request, type)
    const bodyInput = (target: Target, body: Uint8Array): Soon<Input> => {
      const whole = unpacked(body, exchange.header('content-encoding'), limits.messageBytesMax)
      return whenThere(whole, (bytes) => inputOf(bytes, exchange.header('content-type'), target, codecs))
    }
    this.one(request, { inputOf: bodyInput, answerOf, fail })
  }

  private connectStream(request: CallRequest, type: string): void {
    const { exchange, base } = request
    const { codecs, limits } = this.options
    const codec = codecOf(codecs, type.replace('connect+', ''))
    if (codec === undefined) throw unsupported(`streams of the type ${JSON.stringify(type)} are not taken`)
    const answer = new ConnectAnswer(exchange, base, type)
    // Such a stream has the status 200 in any case, and its error at the end.
    const fail = (error: unknown): void => answer.fail(asNitroError(error), noHeaders)
    const encoding = exchange.header('connect-content-encoding') ?? 'identity'
    if (encoding !== 'identity') {
      const told = { code: 'unimplemented', status: 415 } as const
      return fail(new HttpError('InvalidArgument', told, `streamed messages must be uncompressed, not ${encoding}`))
    }
    this.many(
      request,
      this.streamKind(codec, new EnvelopeCutter(limits.messageBytesMax), () => answer, fail),
    )
  }

  private streamKind(codec: CodecTypes, cutter: Cutter, answerOf: Kind['answerOf'], fail: Kind['fail']): StreamKind {
    const inputOf = (_target: Target, body: Uint8Array): Input => {
      const messages: Uint8Array[] = []
      const take = (message: Uint8Array): void => void messages.push(message)
      cutter.push(Buffer.from(body.buffer, body.byteOffset, body.length), take)
      cutter.end(take)
      const [bytes] = messages
      if (bytes === undefined || messages.length > 1)
        throw invalid(`this endpoint takes one message, not ${messages.length}`)
      return { codec, bytes }
    }
    return { codec, cutter, inputOf, answerOf, fail }
  }

  private queryInput({ exchange, query }: CallRequest, target: Target): Soon<Input> {
    const { codecs, limits } = this.options
    if (target.about.reads) {
      return isConnectQuery(query)
        ? connectQueryInput(query, codecs, limits.messageBytesMax)
        : queryInput(query, target, codecs)
    }
    const told = { code: 'unimplemented', status: 405 } as const
    const name = `${target.service}.${target.endpoint}`
    const message = `${name} may change something, so call it by POST; ${exchange.method} is for endpoints defined with "reads: true"`
    throw new HttpError('InvalidArgument', told, message, { allow: 'POST' })
  }

  /** A call whose message is the whole body or the query. */
  private one(request: CallRequest, kind: Kind): void {
    let arrival: HttpArrival | undefined
    this.bodies.read(request.exchange, {
      take: (body, sinceMs) =>
        settle(
          () =>
            whenThere(this.find(request), (target) =>
              whenThere(kind.inputOf(target, body), ({ codec, bytes }) => {
                return this.arrival(request, target, { codec, input: bytes, answerOf: kind.answerOf, sinceMs })
              }),
            ),
          (made) => {
            arrival = made
            if (!request.exchange.isOver) this.options.take(made)
          },
          kind.fail,
        ),
      fail: kind.fail,
      gone: () => arrival?.gone(),
    })
  }

  /** A call with any number of messages, if its endpoint takes that. */
  private many(request: CallRequest, kind: StreamKind): void {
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

  private stream(request: CallRequest, { codec, cutter, answerOf, fail }: StreamKind, target: Target): void {
    const { exchange } = request
    const inbox = new Inbox(exchange, this.options.limits.creditBytes)
    let arrival: HttpArrival
    try {
      arrival = this.arrival(request, target, { codec, input: inbox, answerOf })
    } catch (error) {
      return fail(error)
    }
    const take = (message: Uint8Array): void => inbox.push(message)
    const cut = (run: () => void): void => {
      try {
        run()
      } catch (error) {
        arrival.break(asNitroError(error))
      }
    }
    exchange.listen({
      data: (bytes) => cut(() => cutter.push(bytes, take)),
      end: () =>
        cut(() => {
          cutter.end(take)
          inbox.close()
        }),
      gone: () => arrival.gone(),
    })
    this.options.take(arrival)
  }

  private find({ exchange, path }: CallRequest): Soon<Target> {
    return this.options.targets.find(path, exchange.header('micro-endpoint'), exchange)
  }

  private arrival(
    { exchange }: CallRequest,
    { service, endpoint }: Target,
    { codec, input, answerOf, sinceMs }: Made,
  ): HttpArrival {
    let timeoutMs = timeoutOf(exchange.header('connect-timeout-ms'))
    if (timeoutMs !== undefined && sinceMs !== undefined) {
      timeoutMs -= Math.floor(this.options.clock.monotonicMs() - sinceMs)
      if (timeoutMs <= 0)
        throw new NitroError('Timeout', 'the deadline passed before the message was whole', { executed: 'no' })
    }
    const head = {
      service,
      endpoint,
      codec: codec.name,
      headers: exchange.metadata(),
      timeoutMs,
      idempotencyKey: idempotencyKeyOf(exchange.header('idempotency-key')),
    }
    const shown = shownOf(exchange.connection, exchange.remote, exchange.header('authorization'))
    return new HttpArrival({ outlet: exchange, answer: answerOf(codec), head, shown, input })
  }
}
