/**
 * Implements an app's outgoing calls, forwarded calls and broadcasts: validates options, encodes the input, runs
 * interceptors and starts the call.
 */
import { NitroError, nearestName } from '../../../../base/index.ts'
import { ambient } from '../ambient.ts'
import type { Ambient } from '../ambient.ts'
import type { BroadcastOptions, CallOptions, Delivery, PassingCall } from '../api.ts'
import { sendToAll } from '../broadcast/sending.ts'
import { queueHeader, topicsService } from '../broadcast/topic.ts'
import type { Codec } from '../codecs/codec.ts'
import { codecTable } from '../codecs/table.ts'
import type { CodecTable } from '../codecs/table.ts'
import type { Definition, Endpoints } from '../definition/contract.ts'
import { describeEndpoint } from '../definition/describe.ts'
import type { Description } from '../definition/describe.ts'
import type { ClientOf } from '../definition/inference.ts'
import type { Instances, ServiceSummary } from '../discovery/discovery.ts'
import type { Headers } from '../wire/arrival.ts'
import { Aborts } from './aborts.ts'
import { decodeAnswer } from './answers.ts'
import { Draws } from './balance.ts'
import type { Calling, CallingOptions } from './calling.ts'
import { clientOf } from './client.ts'
import type { EndpointTerms, TermedCalls } from './client.ts'
import { Connections } from './connection.ts'
import { Deadlines } from './deadlines.ts'
import { Directory } from './directory.ts'
import type { Route } from './directory.ts'
import type { ForwardedAnswer, ForwardedCall } from './forward.ts'
import { PassedOn, headersOfForwarded } from './forwarding.ts'
import { ManyAnswers } from './many-answers.ts'
import { OneAnswer } from './one-answer.ts'
import { callRules, checkBroadcastOptions } from './options.ts'
import { checkTimeout, headersOf, isMany } from './parcels.ts'
import { passThrough, passThroughMany } from './plugins.ts'
import type { Parcel, Request } from './request.ts'
import type { CallerPorts } from './search.ts'
import { attemptOnce } from './single-attempt.ts'

const noTerms: EndpointTerms = { timeoutMs: undefined, isRepeatable: false }
const noOptions: CallOptions = {}
/** How long a call to an unknown service waits for the list of services, to suggest a similar name. */
const namesMs = 1_000
/** Hints for a `ServiceNotFound` error. */
interface Known {
  readonly names: readonly string[]
  readonly remark?: string | undefined
}
const nothingKnown: Known = { names: [] }

/** Creates an app's caller. It opens no connection or watch before the first call. Throws `InvalidArgument`. */
export function createCalling(options: CallingOptions): Calling {
  return new AppCalls(options)
}

class AppCalls implements Calling, TermedCalls {
  private readonly options: CallingOptions
  private readonly codecs: CodecTable
  private readonly directory: Directory
  private readonly connections: Connections
  private readonly ports: CallerPorts
  private readonly closing = new AbortController()

  constructor(options: CallingOptions) {
    const { clock, scheduler, random, logger, metrics, dial, source } = options
    this.options = options
    this.codecs = codecTable(options.codecs)
    this.connections = new Connections({ clock, dial, signal: this.closing.signal })
    this.directory = new Directory({
      scheduler,
      nowMs: () => clock.monotonicMs(),
      connections: this.connections,
      source,
    })
    this.ports = {
      clock,
      logger,
      metrics,
      aborts: new Aborts(),
      draws: new Draws(random),
      timeoutMs: checkTimeout(options.timeoutMs),
      deadlines: new Deadlines(clock, scheduler),
      notFound: (service) => this.notFound(service),
    }
  }

  call(service: string, endpoint: string, input: unknown, options: CallOptions = noOptions): Promise<unknown> {
    return this.ask(noTerms, service, endpoint, input, options)
  }

  callMany(
    service: string,
    endpoint: string,
    input: unknown,
    options: CallOptions = noOptions,
  ): AsyncIterable<unknown> {
    return this.askMany(noTerms, service, endpoint, input, options)
  }

  client<E extends Endpoints>(definition: Definition<E>, options: CallOptions = noOptions): ClientOf<E> {
    callRules.check(options, 'a client')
    return clientOf(this, definition, options)
  }

  ask(terms: EndpointTerms, service: string, endpoint: string, input: unknown, options: CallOptions): Promise<unknown> {
    const around = aroundOf(options)
    const start = (headers?: Headers): Promise<unknown> =>
      new Promise((resolve, reject) => {
        callRules.check(options, 'a call')
        const route = this.routeTo(service, endpoint, options)
        const codec = this.codecs.toSend(options.contentType)
        const parcel = this.parcel(terms, route, codec, input, options, around, headers)
        const request = new OneAnswer(this.ports, route, parcel, options, codec, resolve, reject)
        if (parcel.input === undefined) this.feed(request, codec, input, route)
        request.begin()
      })
    return this.options.around.length === 0 ? start() : this.pass(service, endpoint, input, options, around, start)
  }

  /** Runs the call through the interceptors. */
  private async pass(
    service: string,
    endpoint: string,
    input: unknown,
    options: CallOptions,
    around: Ambient | undefined,
    start: (headers: Headers) => Promise<unknown>,
  ): Promise<unknown> {
    const call = passingCall(this.routeTo(service, endpoint, options), input, options, around)
    return passThrough(this.options.around, call, () => start(call.headers))
  }

  askMany(
    terms: EndpointTerms,
    service: string,
    endpoint: string,
    input: unknown,
    options: CallOptions,
  ): AsyncIterable<unknown> {
    const around = aroundOf(options)
    const start = (headers?: Headers): ManyAnswers<unknown> => {
      callRules.check(options, 'a call')
      const route = this.routeTo(service, endpoint, options)
      const codec = this.codecs.toSend(options.contentType)
      const parcel = this.parcel(terms, route, codec, input, options, around, headers, Infinity)
      const read = (message: Uint8Array): unknown => decodeAnswer(codec, message, route)
      const request = new ManyAnswers(this.ports, route, parcel, options, read)
      if (parcel.input === undefined) this.feed(request, codec, input, route)
      return request
    }
    const plugins = this.options.around
    if (plugins.length === 0) return start()
    const call = passingCall(this.routeTo(service, endpoint, options), input, options, around)
    return passThroughMany(plugins, call, () => start(call.headers))
  }

  private parcel(
    terms: EndpointTerms,
    route: Route,
    codec: Codec,
    input: unknown,
    options: CallOptions,
    around: Ambient | undefined,
    headers: Headers | undefined,
    // Streaming calls may last for days, so they time out only if the caller or the definition sets a limit.
    standardMs = isMany(input) ? Infinity : this.ports.timeoutMs,
  ): Parcel {
    const { timeoutMs, idempotent, idempotencyKey } = options
    return {
      codec: codec.name,
      headers: headers ?? headersOf(options.headers, around),
      input: isMany(input) ? undefined : this.checkSize(codec.encode(input, route.input)),
      timeoutMs: timeoutMs === undefined ? (terms.timeoutMs ?? standardMs) : checkTimeout(timeoutMs),
      isRepeatable: idempotencyKey !== undefined || (idempotent ?? terms.isRepeatable),
      around,
    }
  }

  private feed(request: Request, codec: Codec, input: unknown, route: Route): void {
    request.feed(input as AsyncIterable<unknown>, (one) => this.checkSize(codec.encode(one, route.input)))
  }

  private checkSize(message: Uint8Array): Uint8Array {
    const { messageBytesMax } = this.options.limits
    if (message.length <= messageBytesMax) return message
    const text = `the input has ${message.length} bytes; at most ${messageBytesMax} are allowed`
    throw new NitroError('RequestTooLarge', text, { details: { bytes: message.length, limit: messageBytesMax } })
  }

  private routeTo(service: string, endpoint: string, { address }: Pick<CallOptions, 'address'>): Route {
    const { directory } = this
    const found = address === undefined ? directory.service(service) : directory.at(address, service)
    return found.route(endpoint)
  }

  async forward(call: ForwardedCall): Promise<ForwardedAnswer> {
    const { service, endpoint, body, contentType, timeoutMs = Infinity } = call
    const isOne = body instanceof Uint8Array
    const parcel: Parcel = {
      codec: this.codecs.toSend(contentType).name,
      headers: headersOfForwarded(call),
      input: isOne ? this.checkSize(body) : undefined,
      // If the caller sets no timeout, the service applies the endpoint's own.
      timeoutMs: checkTimeout(timeoutMs),
      isRepeatable: call.idempotencyKey !== undefined || call.idempotent === true,
      around: ambient(),
    }
    const request = new PassedOn(this.ports, this.routeTo(service, endpoint, noOptions), parcel, call, (message) =>
      message.slice(),
    )
    if (!isOne) request.feed(body, (message) => this.checkSize(message as Uint8Array))
    return request.answer(contentType)
  }

  async broadcast(topic: string, message: unknown, options: BroadcastOptions): Promise<Delivery> {
    const around = aroundOf(options)
    const start = async (headers?: Headers): Promise<Delivery> => {
      checkBroadcastOptions(options)
      const route = this.routeTo(topicsService, topic, noOptions)
      const codec = this.codecs.toSend(options.contentType)
      const parcel = this.parcel(noTerms, route, codec, message, options, around, headers)
      const { metrics } = this.ports
      const delivery = await this.sendToTopic(route, codec, parcel, options)
      metrics?.add('nitrostate_service_messages_delivered_total', delivery.delivered)
      metrics?.add('nitrostate_service_messages_undelivered_total', delivery.failed)
      return delivery
    }
    const plugins = this.options.around
    if (plugins.length === 0) return start()
    const call = passingCall(this.routeTo(topicsService, topic, noOptions), message, options, around)
    return (await passThrough(plugins, call, () => start(call.headers))) as Delivery
  }

  private async sendToTopic(
    route: Route,
    codec: Codec,
    { around, headers, input, timeoutMs }: Parcel,
    { signal }: BroadcastOptions,
  ): Promise<Delivery> {
    if (input === undefined) throw new NitroError('InvalidArgument', 'a broadcast has one message, not many')
    const { ports } = this
    const beganMs = ports.clock.monotonicMs()
    const deadlineMs = Math.min(beganMs + timeoutMs, around?.deadlineMs ?? Infinity)
    const signals = [signal ?? [], around?.signal ?? []].flat()
    await this.directory.list(topicsService, Math.max(1, deadlineMs - beganMs))
    const checkSignals = (): void => signals.forEach((one) => one.throwIfAborted())
    checkSignals()
    const { service, endpoint } = route.input
    const delivery = await sendToAll({
      to: route.service.callees.all,
      topic: endpoint,
      draw: (bound) => ports.draws.below(bound),
      tell: (callee, queue) =>
        attemptOnce(ports, callee, {
          head: {
            service,
            endpoint,
            codec: codec.name,
            idempotencyKey: undefined,
            headers: new Map(headers).set(queueHeader, queue),
          },
          input,
          deadlineMs,
          signals,
          read: (answer) => decodeAnswer(codec, answer, route) as Delivery,
        }),
    })
    checkSignals()
    return delivery
  }

  instances(service: string): Promise<Instances> {
    return this.directory.list(service, this.ports.timeoutMs)
  }

  async services(): Promise<readonly ServiceSummary[]> {
    return (await this.options.source()).services()
  }

  async describe(service: string): Promise<Description> {
    return (await this.call(service, describeEndpoint, undefined, { idempotent: true })) as Description
  }

  /** Builds the error for a service without instances. It suggests a similar name if the registry responds in time. */
  private async notFound(service: string): Promise<NitroError> {
    const { names, remark } = await new Promise<Known>((resolve) => {
      const timer = this.options.scheduler.after(namesMs, () => resolve(nothingKnown))
      const told = (known: Known): void => {
        timer.cancel()
        resolve(known)
      }
      this.known().then(told, () => told(nothingKnown))
    })
    const nearest = nearestName(
      service,
      names.filter((name) => name !== service),
    )
    const hint = nearest === undefined ? remark : `did you mean ${nearest}?`
    const message = [`no instance of ${service} is known`, ...(hint === undefined ? [] : [hint])].join('; ')
    return new NitroError('ServiceNotFound', message, {
      details: nearest === undefined ? { service } : { service, nearest },
    })
  }

  private async known(): Promise<Known> {
    const source = await this.options.source()
    return { names: (await source.services()).map(({ name }) => name), remark: source.remark }
  }

  renewed(): void {
    this.connections.renew()
  }

  close(): Promise<void> {
    const reason = new NitroError('Closed', 'the app was closed', { executed: 'maybe' })
    this.ports.deadlines.close(reason)
    this.directory.close(reason)
    this.closing.abort(reason)
    this.connections.close()
    return Promise.resolve()
  }
}

/** Returns the call whose handler is making this call, unless this call is detached. */
function aroundOf({ detached }: CallOptions): Ambient | undefined {
  return detached === true ? undefined : ambient()
}

/** Builds the view of a call that interceptors get. Names are canonical. */
function passingCall(
  { input: { service, endpoint } }: Route,
  input: unknown,
  options: CallOptions,
  around: Ambient | undefined,
): PassingCall & { readonly headers: Map<string, string> } {
  return { service, endpoint, input, headers: new Map(headersOf(options.headers, around)) }
}
