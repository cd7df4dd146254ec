/**
 * Implements `createApp`. It assembles an app's server side, outgoing calls, configuration, records and streams, and
 * controls their startup and shutdown.
 */
import {
  NitroError,
  OptionRules,
  captureContext,
  dateDiffersFromMachine,
  isNitroError,
  systemClock,
  systemRandom,
  systemScheduler,
  untraced,
} from '../../../base/index.ts'
import type { BasicLogger } from '../../../base/index.ts'
import { check, invalidInput } from '../../api/codec.ts'
import type { Client } from '../../client/index.ts'
import type { Context } from '../../messages/index.ts'
import type { Node } from '../../node/index.ts'
import { Queues } from '../../queues/index.ts'
import type { Queue, QueueOptions } from '../../queues/index.ts'
import { Adapters } from './adapters/adapters.ts'
import type { Choice } from './adapters/choice.ts'
import type { App, AppOptions, BroadcastOptions, CallOptions, Delivery, Handlers, ServicePorts } from './api.ts'
import { TransportCache, namespaceOf, openAppContext } from './app-context.ts'
import type { AppContext, AppPorts } from './app-context.ts'
import { AppServer } from './app-server.ts'
import type { HandlerRegistration } from './app-server.ts'
import { withIdentityAdvice } from './auth/identity-advice.ts'
import { Broker } from './broadcast/broker.ts'
import type { Subscription } from './broadcast/inbox.ts'
import { dialSubscriber } from './broadcast/member-dial.ts'
import { subscriptionOf } from './broadcast/subscriptions.ts'
import { topicOf } from './broadcast/topic.ts'
import type { Topic } from './broadcast/topic.ts'
import type { Caller, DialingOptions } from './call/caller.ts'
import { createCaller } from './call/create.ts'
import type { ForwardedAnswer, ForwardedCall } from './call/forward.ts'
import { codecTable } from './codecs/table.ts'
import type { Config, ConfigOptions } from './config/api.ts'
import { Configs } from './config/config.ts'
import { env } from './config/env.ts'
import type { Definition, Endpoints } from './definition/contract.ts'
import type { Description } from './definition/describe.ts'
import type { ClientOf, HandlersOf } from './definition/inference.ts'
import { serviceName } from './definition/names.ts'
import type { Instance, Instances, ServiceSummary, Source } from './discovery/discovery.ts'
import { systemHost } from './host.ts'
import type { Host } from './host.ts'
import { localSource } from './local-discovery.ts'
import { noCluster } from './no-cluster.ts'
import { readOptions } from './options.ts'
import type { AppSettings } from './options.ts'
import type { Records, RecordsOptions } from './records/api.ts'
import { clusterTimeMs } from './records/cluster-time.ts'
import { engineRecords } from './records/engine.ts'
import { Tables } from './records/records.ts'
import { EndpointTable } from './serve/endpoints.ts'
import type { Settings } from './settings/api.ts'
import { StoredSettings } from './settings/settings.ts'
import { Startup } from './startup.ts'
import { carrierOf, givenNode, givenState, hasCluster, memoryNode, untilReached } from './state.ts'
import type { Stream, StreamOptions } from './streams/api.ts'
import { Streams } from './streams/streams.ts'
import type { RpcConnection } from './wire/connection.ts'
import { dialApp, linkLimitsOf } from './wire/port.ts'
import type { DialAppOptions } from './wire/port.ts'

const subscribeRules = new OptionRules<{ queue: string }>({ queue: 'string' })
const runRules = new OptionRules<{ once: boolean; signal: AbortSignal }>({ once: 'truthy', signal: 'signal' })

/**
 * Creates an app, which calls services, serves them, or both. It opens nothing until it starts or makes its first call.
 * Throws `InvalidArgument`, naming the invalid option or environment variable.
 */
export function createApp(options: AppOptions<BasicLogger> = {}): App {
  const { host = systemHost } = Object((Object(options) as AppOptions).ports) as Partial<ServicePorts>
  return new ServiceApp(readOptions(options, host), host)
}

class ServiceApp implements App {
  private readonly options: AppSettings
  private readonly host: Host
  private readonly ports: AppPorts
  private readonly transports: TransportCache
  private readonly adapters: Adapters
  private readonly broker: Broker | undefined
  private readonly caller: Caller
  private readonly configs: Configs
  private readonly recordTables: Tables
  private readonly streams: Streams
  private readonly jobQueues: Queues
  /** The resolved results of `getContext()` and `state()`, for synchronous callers. */
  private readonly known: { namespace: string | undefined; state: Node | Client | undefined }
  /** Used only to validate handlers as soon as they are registered. */
  private readonly checked: EndpointTable
  private readonly given: HandlerRegistration[] = []
  private readonly subscriptions: Subscription[] = []
  private readonly closing = new AbortController()
  private readonly startup = new Startup()
  private ownName: string | undefined
  private appContext: Promise<AppContext> | undefined
  private stopWatchingIdentity: (() => void) | undefined
  private memory: Promise<Node> | undefined
  private server: AppServer | undefined
  private starting: Promise<void> | undefined
  private ending: Promise<void> | undefined
  /** Set when draining has finished. Until then, handlers can still write and make calls. */
  private isStopped = false
  /** Callbacks that resolve pending `run()` calls after shutdown. */
  private readonly runs: (() => void)[] = []

  constructor(settings: AppSettings, host: Host) {
    const { limits, timeoutMs, codecs, plugins, logger, metrics, version } = settings
    this.options = settings
    this.host = host
    this.ports = { clock: systemClock, scheduler: systemScheduler, random: systemRandom, ...settings.ports }
    this.transports = new TransportCache(this.ports, linkLimitsOf(limits))
    this.adapters = new Adapters({
      ...this.ports,
      logger,
      environment: host.environment,
      readFile: (path, bytesMax) => host.readFile(path, bytesMax),
    })
    this.checked = new EndpointTable(version)
    this.ownName = settings.name
    const namespace = async (): Promise<string> => (await this.getContext()).namespace
    const adapter = this.loaderOf(settings.broadcasts)
    this.broker =
      adapter &&
      new Broker({ ...this.ports, logger, metrics, timeoutMs, namespace, adapter, codecs: codecTable(codecs) })
    const carrier = carrierOf(settings)
    this.caller = createCaller({
      ...this.ports,
      broker: this.broker,
      limits,
      timeoutMs,
      codecs,
      logger,
      metrics,
      interceptors: plugins.flatMap(({ call }) => call ?? []),
      source: (service) => this.source(service),
      dial: (to, options) => this.dial(to, options),
      dialSubscriber: carrier && ((to, options) => this.dialSubscriber(carrier, to, options)),
      explain: (error, to) => this.explain(error, to),
    })
    this.recordTables = new Tables({
      ...this.ports,
      logger,
      backend: async () => ({
        namespace: (await this.getContext()).namespace,
        store:
          (await this.adapters.get(settings.records)) ??
          engineRecords((await this.stateFor('a table', 'records')).store),
      }),
      clusterTimeMs: async () => {
        const { state, namespace } = await this.getContext()
        return state && untraced(() => clusterTimeMs(state.value.sync, namespace, this.ports))
      },
      isClockGiven: () => this.ports.clock !== systemClock || dateDiffersFromMachine(),
    })
    this.configs = new Configs({
      ...this.ports,
      host,
      logger,
      store: async () => (await this.whenReachable(() => this.stateFor('stored()'))).store,
      defaultSources: () => (this.hasCluster ? [this.settings(), env()] : [env()]),
    })
    const state = givenState(settings.cluster)
    this.known = { namespace: state === undefined ? settings.namespace : namespaceOf(settings, state), state }
    const common = {
      ...this.ports,
      logger,
      metrics,
      timeoutMs,
      drainMs: settings.drainMs,
      known: this.known,
      interceptors: plugins.flatMap(({ handle }) => handle ?? []),
      namespace,
      state: () => this.stateFor('a queue or stream'),
    }
    this.streams = new Streams({ ...common, adapter: this.loaderOf(settings.streams) })
    this.jobQueues = new Queues(common)
  }

  private loaderOf<Adapter>(choice: Choice<Adapter> | undefined): (() => Promise<Adapter>) | undefined {
    return choice && (async () => (await this.adapters.get(choice)) as Adapter)
  }

  private get hasCluster(): boolean {
    return hasCluster(this.options, this.host.environment)
  }

  get address(): string | undefined {
    return this.isStopped ? undefined : this.server?.address
  }

  name(name: string): this {
    this.checkNotStarted('name')
    this.ownName = serviceName(name)
    return this
  }

  handle<E extends Endpoints>(first: Handlers | Definition<E>, second?: HandlersOf<E>): this {
    this.checkNotStarted('handle')
    const inContext = captureContext()
    const given: HandlerRegistration =
      second === undefined
        ? { service: undefined, handlers: first as Handlers, inContext }
        : { service: first as Definition, handlers: second, inContext }
    this.checked.add(given.service ?? this.ownName ?? 'app', given.handlers)
    this.given.push(given)
    return this
  }

  private checkNotStarted(method: string): void {
    if (this.starting === undefined && this.ending === undefined) return
    throw new NitroError('InvalidArgument', `${method}() must come before the app starts`)
  }

  subscribe<In, Out = In>(
    topic: string | Topic<In, Out>,
    handler: (message: Out, context: Context) => unknown,
    options: { readonly queue?: string | undefined } = {},
  ): this {
    this.checkNotStarted('subscribe')
    subscribeRules.check(options, 'subscribe()')
    this.subscriptions.push(subscriptionOf(topic, handler, options))
    return this
  }

  async broadcast<In>(
    topic: string | Topic<In, unknown>,
    message: In,
    options: BroadcastOptions = {},
  ): Promise<Delivery> {
    const { name, schema } = topicOf(topic)
    // Send the original message, not the schema's output. The subscriber applies the schema again.
    if (schema !== undefined) await check(schema, message, invalidInput)
    return this.caller.broadcast(name, message, options)
  }

  call<T>(service: string, endpoint: string, input?: unknown, options: CallOptions = {}): Promise<T> {
    return this.caller.call(service, endpoint, input, options) as Promise<T>
  }

  callMany<T>(service: string, endpoint: string, input?: unknown, options: CallOptions = {}): AsyncIterable<T> {
    return this.caller.callMany(service, endpoint, input, options) as AsyncIterable<T>
  }

  client<E extends Endpoints>(definition: Definition<E>, options: CallOptions = {}): ClientOf<E> {
    return this.caller.client(definition, options)
  }

  forward(call: ForwardedCall): Promise<ForwardedAnswer> {
    return this.caller.forward(call)
  }

  services(): Promise<readonly ServiceSummary[]> {
    return this.caller.services()
  }

  describe(service: string): Promise<Description> {
    return this.caller.describe(service)
  }

  instances(service: string): Promise<Instances> {
    return this.caller.instances(service)
  }

  records<T = Uint8Array, In = T>(table: string, options?: RecordsOptions<T, In>): Records<T, In> {
    this.checkStorage('records()', 'records')
    return this.recordTables.records(table, options)
  }

  tables(): Promise<readonly string[]> {
    return this.recordTables.names()
  }

  removeTable(table: string): Promise<boolean> {
    return this.recordTables.removeTable(table)
  }

  removeIndex(table: string, field: string): Promise<boolean> {
    return this.recordTables.removeIndex(table, field)
  }

  async config<T = unknown>(options: ConfigOptions<T> = {}): Promise<Config<T>> {
    this.checkOpen()
    return untraced(() => this.configs.follow(options))
  }

  settings(name?: string): Settings {
    this.checkStorage('settings()')
    return new StoredSettings({ ...this.ports, state: () => this.state(), names: () => this.getContext() }, name)
  }

  stream<In, Out>(name: string, options: StreamOptions<In, Out> = {}): Stream<In, Out> {
    this.checkStorage('stream()', 'streams')
    return this.streams.stream(name, options) as Stream<In, Out>
  }

  queue<In, Out>(name: string, options: QueueOptions<In, Out> = {}): Queue<In, Out> {
    this.checkStorage('queue()')
    return this.jobQueues.queue(name, options) as Queue<In, Out>
  }

  queues(): Promise<readonly string[]> {
    return this.jobQueues.names()
  }

  state(): Promise<Node | Client> {
    return this.stateFor('state()')
  }

  private async stateFor(call: string, adapterOption?: 'records'): Promise<Node | Client> {
    const { state } = await this.getContext()
    if (state === undefined) throw noCluster(call, adapterOption)
    return state.value
  }

  private checkStorage(call: string, adapterOption?: 'records' | 'streams'): void {
    const hasAdapter = adapterOption !== undefined && this.options[adapterOption] !== undefined
    if (!this.hasCluster && !hasAdapter) throw noCluster(call, adapterOption)
  }

  private async idempotencyState(): Promise<Node | Client> {
    if (this.hasCluster) return this.state()
    this.checkOpen()
    return (this.memory ??= memoryNode())
  }

  /** Retries `reach` while the cluster is unreachable. */
  private whenReachable<T>(reach: () => Promise<T>): Promise<T> {
    const { logger } = this.options
    return untilReached(reach, {
      scheduler: this.ports.scheduler,
      logger,
      isClosing: () => this.ending !== undefined,
    })
  }

  private getContext(): Promise<AppContext> {
    this.checkOpen()
    this.appContext ??= untraced(() => this.openContext()).catch((error: unknown) => {
      // The next call tries again.
      this.appContext = undefined
      throw error
    })
    return this.appContext
  }

  private async openContext(): Promise<AppContext> {
    const settings = { ...this.options, name: this.ownName }
    const appContext = await openAppContext(settings, this.host.environment, this.ports, this.adapters)
    Object.assign(this.known, { namespace: appContext.namespace, state: appContext.state?.value })
    this.stopWatchingIdentity = appContext.identity?.renewed(() => this.caller.renewed())
    return appContext
  }

  private checkOpen(): void {
    if (this.isStopped) throw closed()
  }

  private async source(service: string | undefined): Promise<Source> {
    if (this.starting !== undefined) await Promise.race([this.starting, this.startup.before(service)])
    const { source } = await this.getContext()
    return source ?? localSource(() => this.server)
  }

  private async dial(
    to: Pick<Instance, 'address' | 'user'>,
    options: Pick<DialAppOptions, 'timeoutMs' | 'signal' | 'instance'>,
  ): Promise<RpcConnection> {
    if (this.server?.isOwn(to.address) === true) return this.server.connectInProcess()
    const { tls } = await this.getContext()
    return dialApp(this.transports.by(tls.dialing(to)), to.address, {
      ...this.ports,
      ...options,
      limits: this.options.limits,
    })
  }

  private async dialSubscriber(node: Node, to: Instance, options: DialingOptions): Promise<RpcConnection> {
    const { server, ports } = this
    if (server?.id === to.id) return server.connectInProcess()
    return dialSubscriber(to, {
      ...ports,
      ...options,
      limits: this.options.limits,
      node,
      namespace: namespaceOf(this.options, node),
      isOwnAddress: server?.isOwn(to.address) === true,
      direct: (given) => this.dial(to, given),
    })
  }

  private explain(error: NitroError, to?: Instance): NitroError {
    const node = givenNode(this.options.cluster)
    const name = this.given[0]?.service?.name ?? this.ownName ?? 'app'
    return node ? withIdentityAdvice(error, node, `${namespaceOf(this.options, node)}/${name}`, to) : error
  }

  start(): Promise<void> {
    this.starting ??= untraced(() => this.begin())
    return this.starting
  }

  private async begin(): Promise<void> {
    if (this.ending !== undefined) throw closed()
    const { plugins } = this.options
    try {
      const appContext = await this.whenReachable(() => this.getContext())
      // A runner considers an app ready once it has registered, so even an app that only consumes must register.
      const isAwaited = this.options.startId !== undefined && this.options.listen !== undefined
      if (isAwaited || this.given.length + this.subscriptions.length > 0) {
        this.server = new AppServer({
          settings: this.options,
          ports: this.ports,
          appContext,
          handlers: this.given,
          subscriptions: this.subscriptions,
          broker: this.broker,
          state: () => this.idempotencyState(),
        })
      }
      // A missing package or file stops the start, rather than the first use.
      await this.adapters.get(this.options.records)
      await this.broker?.connect(this.closing.signal)
      await this.streams.connect(this.closing.signal)
      await this.startup.runStartHooks(this, plugins, this.server?.dispatcher.services ?? [])
      await this.streams.ready()
      await this.jobQueues.ready()
      await this.server?.open(this.closing.signal)
      this.startup.registered()
      for (const { ready } of plugins) await ready?.(this)
    } catch (error) {
      this.starting = undefined
      // A `close()` that is already in progress waits for this startup, so awaiting it here would deadlock.
      if (this.ending === undefined) await this.close()
      throw isNitroError(error, 'InsecureAddress') ? this.explain(error) : error
    }
  }

  async run(options: { readonly once?: boolean; readonly signal?: AbortSignal } = {}): Promise<void> {
    runRules.check(options, 'run()')
    const { once = false, signal } = options
    const isStopped = new Promise<void>((resolve) => {
      if (this.ending === undefined) this.runs.push(resolve)
      else resolve()
    })
    const end = (): void => void this.close()
    const leave = this.host.onEnd(end)
    signal?.addEventListener('abort', end, { once: true })
    try {
      await this.start()
      if (once) this.server?.onlyOnce(end)
      if (signal?.aborted === true) end()
      await isStopped
      await this.ending
    } finally {
      leave()
      signal?.removeEventListener('abort', end)
    }
  }

  close(): Promise<void> {
    this.ending ??= this.end()
    return this.ending
  }

  private async end(): Promise<void> {
    // Unblock a startup that is waiting for the registry or for consumers.
    this.closing.abort(closed())
    const consumed = Promise.all([this.streams.drain(), this.jobQueues.drain()])
    // Let startup settle, so that everything it opens can be closed.
    await this.starting?.catch(() => undefined)
    const last = [...this.options.plugins].reverse()
    const failures: unknown[] = []
    const each = async (step: () => unknown): Promise<void> => {
      try {
        await step()
      } catch (error) {
        failures.push(error)
      }
    }
    for (const { drain } of last) if (drain !== undefined) await each(() => drain(this))
    await each(() => this.server?.drain())
    await consumed
    await Promise.all([this.streams.close(), this.jobQueues.close()])
    await each(() => this.recordTables.close())
    this.isStopped = true
    this.configs.close()
    this.broker?.close()
    await each(() => this.caller.close())
    await each(() => this.server?.close())
    const appContext = await this.appContext?.catch(() => undefined)
    this.stopWatchingIdentity?.()
    await each(() => appContext?.source?.close())
    await each(() => this.adapters.close())
    await each(() => appContext?.state?.close())
    await each(async () => (await this.memory)?.close())
    for (const { stop } of last) if (stop !== undefined) await each(() => stop(this))
    for (const run of this.runs) run()
    if (failures.length > 0) throw failures[0]
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

function closed(): NitroError {
  return new NitroError('Closed', 'the app was closed')
}
