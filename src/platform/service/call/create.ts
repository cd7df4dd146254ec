/**
 * Implements an app's outgoing calls, forwarded calls and broadcasts: validates options, encodes the input, runs
 * interceptors and starts the call.
 */
import { NitroError, isBytes, isNitroError, keyUtf8, nearestName, untraced } from '../../../../base/index.ts'
import { AbortListeners, outgoingContext, parentCall, startProducerSpan } from '../../../messages/index.ts'
import type { Headers, ParentCall, PassingCall } from '../../../messages/index.ts'
import { injectContext } from '../../../tracing/index.ts'
import type { BroadcastOptions, CallOptions, Delivery } from '../api.ts'
import { sendToAll } from '../broadcast/fan-out.ts'
import { queueHeader, topicsService } from '../broadcast/topic.ts'
import type { Codec } from '../codecs/codec.ts'
import { codecTable } from '../codecs/table.ts'
import type { CodecTable } from '../codecs/table.ts'
import type { Definition, Endpoints } from '../definition/contract.ts'
import { describeEndpoint } from '../definition/describe.ts'
import type { Description } from '../definition/describe.ts'
import type { ClientOf } from '../definition/inference.ts'
import type { Instances, ServiceSummary } from '../discovery/discovery.ts'
import { checkTimeout, headersOf, isMany } from './arguments.ts'
import { FastRandom } from './balance.ts'
import type { Callee } from './callees.ts'
import type { Caller, CallerOptions } from './caller.ts'
import { ChannelPool } from './channel.ts'
import { clientOf } from './client.ts'
import type { EndpointDefaults, EndpointInvoker } from './client.ts'
import { Deadlines } from './deadlines.ts'
import { Directory } from './directory.ts'
import type { Route } from './directory.ts'
import type { ForwardedAnswer, ForwardedCall } from './forward.ts'
import { ForwardingCall, headersOfForwarded } from './forwarding.ts'
import type { CallerPorts } from './instance-search.ts'
import { intercept, interceptStreaming } from './interceptors.ts'
import { callRules, checkBroadcastOptions } from './options.ts'
import type { EncodedRequest, Request } from './request.ts'
import { decodeResponse } from './responses.ts'
import { attemptOnce } from './single-attempt.ts'
import type { Attempt } from './single-attempt.ts'
import { StreamingCall } from './streaming-call.ts'
import { UnaryCall } from './unary-call.ts'

const noDefaults: EndpointDefaults = { timeoutMs: undefined, isIdempotent: false }
const noOptions: CallOptions = {}
/** How long a call to an unknown service waits for the list of services, to suggest a similar name. */
const namesMs = 1_000
const warnEveryMs = 60_000
/** Hints for a `ServiceNotFound` error. */
interface NotFoundHints {
  readonly names: readonly string[]
  readonly remark?: string | undefined
}
const noHints: NotFoundHints = { names: [] }

/** Creates an app's caller. It opens no connection or watch before the first call. Throws `InvalidArgument`. */
export function createCaller(options: CallerOptions): Caller {
  return new AppCaller(options)
}

class AppCaller implements Caller, EndpointInvoker {
  private readonly options: CallerOptions
  private readonly codecs: CodecTable
  private readonly directory: Directory
  private readonly channels: ChannelPool
  private readonly ports: CallerPorts
  private readonly closing = new AbortController()
  private warnedMs = -Infinity

  constructor(options: CallerOptions) {
    const { clock, scheduler, random, logger, metrics, dial, dialSubscriber, explain, source } = options
    this.options = options
    this.codecs = codecTable(options.codecs)
    this.channels = new ChannelPool({ clock, dial, dialSubscriber, signal: this.closing.signal })
    this.directory = new Directory({
      scheduler,
      nowMs: () => clock.monotonicMs(),
      channels: this.channels,
      source,
    })
    this.ports = {
      clock,
      logger,
      metrics,
      aborts: new AbortListeners(),
      random: new FastRandom(random),
      timeoutMs: checkTimeout(options.timeoutMs),
      scheduler,
      deadlines: new Deadlines(clock, scheduler),
      explain,
      notFound: (service) => this.notFound(service),
    }
  }

  call(service: string, endpoint: string, input: unknown, options: CallOptions = noOptions): Promise<unknown> {
    return this.invoke(noDefaults, service, endpoint, input, options)
  }

  callMany(
    service: string,
    endpoint: string,
    input: unknown,
    options: CallOptions = noOptions,
  ): AsyncIterable<unknown> {
    return this.invokeStreaming(noDefaults, service, endpoint, input, options)
  }

  client<E extends Endpoints>(definition: Definition<E>, options: CallOptions = noOptions): ClientOf<E> {
    callRules.check(options, 'a client')
    return clientOf(this, definition, options)
  }

  invoke(
    defaults: EndpointDefaults,
    service: string,
    endpoint: string,
    input: unknown,
    options: CallOptions,
  ): Promise<unknown> {
    const parent = parentOf(options)
    const start = (headers?: Headers): Promise<unknown> =>
      new Promise((resolve, reject) => {
        callRules.check(options, 'a call')
        const route = this.routeTo(service, endpoint, options)
        const codec = this.codecs.toSend(options.contentType)
        const encodedRequest = this.encodedRequest(defaults, route, codec, input, options, parent, headers)
        const request = new UnaryCall(this.ports, route, encodedRequest, options, codec, resolve, reject)
        if (encodedRequest.input === undefined) this.feed(request, codec, input, route)
        request.begin()
      })
    return this.options.interceptors.length === 0
      ? start()
      : this.pass(service, endpoint, input, options, parent, start)
  }

  /** Runs the call through the interceptors. */
  private async pass(
    service: string,
    endpoint: string,
    input: unknown,
    options: CallOptions,
    parent: ParentCall | undefined,
    start: (headers: Headers) => Promise<unknown>,
  ): Promise<unknown> {
    const call = passingCall(this.routeTo(service, endpoint, options), input, options, parent)
    return intercept(this.options.interceptors, call, () => start(call.headers))
  }

  invokeStreaming(
    defaults: EndpointDefaults,
    service: string,
    endpoint: string,
    input: unknown,
    options: CallOptions,
  ): AsyncIterable<unknown> {
    const parent = parentOf(options)
    const start = (headers?: Headers): StreamingCall<unknown> => {
      callRules.check(options, 'a call')
      const route = this.routeTo(service, endpoint, options)
      const codec = this.codecs.toSend(options.contentType)
      const encodedRequest = this.encodedRequest(defaults, route, codec, input, options, parent, headers, Infinity)
      const read = (message: Uint8Array): unknown => decodeResponse(codec, message, route)
      const request = new StreamingCall(this.ports, route, encodedRequest, options, read)
      if (encodedRequest.input === undefined) this.feed(request, codec, input, route)
      return request
    }
    const plugins = this.options.interceptors
    if (plugins.length === 0) return start()
    const call = passingCall(this.routeTo(service, endpoint, options), input, options, parent)
    return interceptStreaming(plugins, call, () => start(call.headers))
  }

  private encodedRequest(
    defaults: EndpointDefaults,
    route: Route,
    codec: Codec,
    input: unknown,
    options: CallOptions,
    parent: ParentCall | undefined,
    headers: Headers | undefined,
    // Streaming calls may last for days, so they time out only if the caller or the definition sets a limit.
    standardMs = isMany(input) ? Infinity : this.ports.timeoutMs,
  ): EncodedRequest {
    const { timeoutMs, idempotent, idempotencyKey } = options
    if (typeof idempotencyKey === 'string') keyUtf8(idempotencyKey, 'idempotencyKey')
    return {
      codec: codec.name,
      headers: headers ?? headersOf(options.headers, parent),
      input: isMany(input) ? undefined : this.checkSize(codec.encode(input, route.input)),
      timeoutMs: timeoutMs === undefined ? (defaults.timeoutMs ?? standardMs) : checkTimeout(timeoutMs),
      isIdempotent: idempotencyKey !== undefined || (idempotent ?? defaults.isIdempotent),
      parent,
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
    const { service, endpoint, body, contentType, timeoutMs = call.unaryTimeoutMs ?? Infinity } = call
    const parent = parentCall()
    const isOne = isBytes(body)
    const encodedRequest: EncodedRequest = {
      codec: this.codecs.toSend(contentType).name,
      headers: headersOfForwarded(call),
      input: isOne ? this.checkSize(body) : undefined,
      // If the caller sets no timeout, the service applies the endpoint's own.
      timeoutMs: checkTimeout(timeoutMs),
      isIdempotent: call.idempotencyKey !== undefined || call.idempotent === true,
      isTimeoutUnary: call.timeoutMs === undefined && (parent?.deadlineMs ?? Infinity) === Infinity,
      parent,
    }
    const request = new ForwardingCall(
      this.ports,
      this.routeTo(service, endpoint, noOptions),
      encodedRequest,
      call,
      (message) => message.slice(),
    )
    if (!isOne) request.feed(body, (message) => this.checkSize(message as Uint8Array))
    return request.answer(contentType)
  }

  async broadcast(topic: string, message: unknown, options: BroadcastOptions): Promise<Delivery> {
    const parent = parentOf(options)
    const start = async (headers?: Headers): Promise<Delivery> => {
      checkBroadcastOptions(options)
      const route = this.routeTo(topicsService, topic, noOptions)
      const codec = this.codecs.toSend(options.contentType)
      const encodedRequest = this.encodedRequest(noDefaults, route, codec, message, options, parent, headers)
      const { metrics } = this.ports
      const delivery = await this.sendInSpan(route, codec, encodedRequest, options)
      metrics?.add('nitrostate_service_messages_delivered_total', delivery.delivered)
      metrics?.add('nitrostate_service_messages_undelivered_total', delivery.failed)
      return delivery
    }
    const plugins = this.options.interceptors
    if (plugins.length === 0) return start()
    const call = passingCall(this.routeTo(topicsService, topic, noOptions), message, options, parent)
    return (await intercept(plugins, call, () => start(call.headers))) as Delivery
  }

  private sendInSpan(
    route: Route,
    codec: Codec,
    request: EncodedRequest,
    options: BroadcastOptions,
  ): Promise<Delivery> {
    const parent = outgoingContext(request.headers, request.parent, options.detached === true)
    const span = startProducerSpan('send', route.input.endpoint, parent)
    if (span === undefined) return this.sendToTopic(route, codec, request, options)
    const headers = injectContext(span.context, request.headers)
    return span.around(() => untraced(() => this.sendToTopic(route, codec, { ...request, headers }, options)))
  }

  private async sendToTopic(
    route: Route,
    codec: Codec,
    { parent, headers, input, timeoutMs }: EncodedRequest,
    { signal }: BroadcastOptions,
  ): Promise<Delivery> {
    if (input === undefined) throw new NitroError('InvalidArgument', 'a broadcast has one message, not many')
    const { ports } = this
    const beganMs = ports.clock.monotonicMs()
    const deadlineMs = Math.min(beganMs + timeoutMs, parent?.deadlineMs ?? Infinity)
    const signals = [signal ?? [], parent?.signal ?? []].flat()
    const leftMs = Math.max(1, deadlineMs - beganMs)
    const { service, endpoint } = route.input
    const { broker } = this.options
    if (broker !== undefined) {
      const message = { payload: input, contentType: codec.types[0] as string, headers }
      return broker.publish(endpoint, message, { timeoutMs: leftMs, signals })
    }
    await this.directory.list(topicsService, leftMs)
    const checkSignals = (): void => signals.forEach((one) => one.throwIfAborted())
    checkSignals()
    let reason = 'its subscription is full, or its schema refuses the message'
    const delivery = await sendToAll({
      to: route.service.callees.all,
      topic: endpoint,
      randomBelow: (bound) => ports.random.below(bound),
      deliver: (callee, queue) =>
        this.deliver(callee, {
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
          read: (answer) => decodeResponse(codec, answer, route) as Delivery,
        }).catch((error: unknown) => {
          if (!isNitroError(error)) throw error
          const explained = ports.explain?.(error, callee.instance) ?? error
          reason = explained.message
          throw explained
        }),
    })
    checkSignals()
    if (delivery.failed > 0 && ports.clock.monotonicMs() >= this.warnedMs + warnEveryMs) {
      this.warnedMs = ports.clock.monotonicMs()
      ports.logger.warn({ topic: endpoint, reason }, 'a subscriber may have missed a broadcast')
    }
    return delivery
  }

  private async deliver(callee: Callee, attempt: Attempt<Delivery>): Promise<Delivery> {
    const { channel, instance } = callee
    const { renewals } = channel
    try {
      return await attemptOnce(this.ports, callee, attempt)
    } catch (error) {
      const hasOtherWay = instance.hasChannel === true && this.options.dialSubscriber !== undefined
      if (!hasOtherWay || !isNitroError(error, 'UserEmpty')) throw error
      // Authentication was enabled after the direct connection had been opened.
      if (channel.renewals === renewals) channel.renew()
      return attemptOnce(this.ports, callee, attempt)
    }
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
    const { names, remark } = await new Promise<NotFoundHints>((resolve) => {
      const timer = this.options.scheduler.after(namesMs, () => resolve(noHints))
      const done = (hints: NotFoundHints): void => {
        timer.cancel()
        resolve(hints)
      }
      this.hints().then(done, () => done(noHints))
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

  private async hints(): Promise<NotFoundHints> {
    const source = await this.options.source()
    return { names: (await source.services()).map(({ name }) => name), remark: source.remark }
  }

  renewed(): void {
    this.channels.renew()
  }

  close(): Promise<void> {
    const reason = new NitroError('Closed', 'the app was closed', { executed: 'maybe' })
    this.ports.deadlines.close(reason)
    this.directory.close(reason)
    this.closing.abort(reason)
    this.channels.close()
    return Promise.resolve()
  }
}

/** Returns the call whose handler is making this call, unless this call is detached. */
function parentOf({ detached }: CallOptions): ParentCall | undefined {
  return detached === true ? undefined : parentCall()
}

/** Builds the view of a call that interceptors get. Names are canonical. */
function passingCall(
  { input: { service, endpoint } }: Route,
  input: unknown,
  options: CallOptions,
  parent: ParentCall | undefined,
): PassingCall & { readonly headers: Map<string, string> } {
  return { service, endpoint, input, headers: new Map(headersOf(options.headers, parent)) }
}
