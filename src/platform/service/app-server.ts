/**
 * The server side of an app. It opens the port, connects it to the handlers, registers the app's instances, and drains
 * calls at shutdown.
 */
import { NitroError, hex } from '../../../base/index.ts'
import type { RunInContext } from '../../../base/index.ts'
import { socketTransport } from '../../../net/node.ts'
import type { Listener } from '../../../net/index.ts'
import type { ChannelSubscription, Engine } from '../../api/index.ts'
import { atMost, drainsOf, whenAborted } from '../../waiting/index.ts'
import type { Handlers } from './api.ts'
import type { Broker } from './broadcast/broker.ts'
import { listenByChannel } from './broadcast/channel-link.ts'
import type { Subscription } from './broadcast/inbox.ts'
import { Subscriptions } from './broadcast/subscriptions.ts'
import { topicsService } from './broadcast/topic.ts'
import { codecTable } from './codecs/table.ts'
import type { Definition } from './definition/contract.ts'
import type { Instance, Registration } from './discovery/discovery.ts'
import { createHttpListener } from './http/listener.ts'
import type { HttpListener } from './http/listener.ts'
import { appCatalog } from './http/standard/app-catalog.ts'
import { injectedTransport, isWildcardAddress, absoluteAddress } from './app-context.ts'
import type { AppContext, AppPorts } from './app-context.ts'
import { addressesOf, firstFree, hostsIn } from './listen-address.ts'
import { createIdempotency } from './idempotency/create.ts'
import type { ClosableIdempotency } from './idempotency/create.ts'
import type { AppSettings } from './options.ts'
import { createAuthorizer } from './auth/create.ts'
import type { ClusterAuthorizer } from './auth/create.ts'
import type { Authorizer } from './auth/authorizer.ts'
import { createDispatcher } from './serve/create-dispatcher.ts'
import type { Dispatcher } from './serve/dispatcher.ts'
import { carrierOf } from './state.ts'
import type { State } from './state.ts'
import { AcceptedConnections, linkLimitsOf, inProcessConnection } from './wire/port.ts'
import type { RpcConnection } from './wire/connection.ts'

export interface AppServerOptions {
  readonly settings: AppSettings
  readonly ports: AppPorts
  readonly appContext: AppContext
  /** Returns the cluster, or else the in-memory node that holds only the answers to idempotency keys. */
  readonly state: () => Promise<State['value']>
  readonly handlers: readonly HandlerRegistration[]
  readonly subscriptions: readonly Subscription[]
  /** Undefined if broadcasts arrive as calls. */
  readonly broker: Broker | undefined
}

/** The arguments of one `app.handle()` call. Without `service`, the handlers belong to the app's own service. */
export interface HandlerRegistration {
  readonly service: Definition | undefined
  readonly handlers: Handlers
  readonly inContext: RunInContext
}

/** The placeholder address at which an app without a port calls itself. */
export const inProcessAddress = 'own'
const idBytes = 8
/** Extra time for callers to disconnect after their last call has ended. */
const disconnectGraceMs = 1_000

export class AppServer {
  readonly dispatcher: Dispatcher
  /** The address that is listened on; undefined for an app that only calls itself. */
  address: string | undefined
  /** The id of the app's instances, once it registers. */
  id: string | undefined
  private readonly options: AppServerOptions
  /** The random part of the id. An app on a member shows it in its handshakes. */
  private readonly startId: Uint8Array | undefined
  private channel: ChannelSubscription | undefined
  private readonly calls: AcceptedConnections
  private readonly subscriptions: Subscriptions
  private readonly once: ClosableIdempotency
  private readonly authorizer: Authorizer & Partial<ClusterAuthorizer>
  private readonly httpListener: HttpListener
  private listener: Listener | undefined
  private registration: Registration | undefined
  private isDraining = false

  constructor(options: AppServerOptions) {
    const { settings, ports, appContext, state } = options
    const { limits, logger, metrics, timeoutMs, version } = settings
    const { clock, scheduler, random } = ports
    this.options = options
    this.authorizer = this.newAuthorizer()
    this.once = createIdempotency({ clock, scheduler, state, namespace: appContext.namespace, logger })
    const interceptors = settings.plugins.flatMap(({ handle }) => handle ?? [])
    const engine = appContext.state && (async (): Promise<Engine> => (await state()).engine)
    this.dispatcher = createDispatcher({
      clock,
      scheduler,
      limits,
      timeoutMs,
      version,
      logger,
      metrics,
      once: this.once,
      codecs: settings.codecs,
      authorizer: this.authorizer,
      interceptors,
      engine,
    })
    for (const { service, handlers, inContext } of options.handlers)
      this.dispatcher.add(service ?? appContext.name, handlers, false, inContext)
    this.subscriptions = new Subscriptions(options.subscriptions, {
      clock,
      scheduler,
      logger,
      metrics,
      interceptors,
      engine,
    })
    if (options.broker === undefined && options.subscriptions.length > 0)
      this.dispatcher.add(topicsService, this.subscriptions.handlers, true)
    const take = this.dispatcher.take.bind(this.dispatcher)
    this.startId = carrierOf(settings) && random.bytes(idBytes)
    this.calls = new AcceptedConnections({ scheduler, random, limits, logger, take, startId: this.startId })
    const codecs = codecTable(settings.codecs)
    this.httpListener = createHttpListener({
      take,
      limits,
      clock,
      scheduler,
      codecs: codecs.all,
      allowOrigin: [...settings.allowOrigins],
      hosts: hostsIn(settings.advertise, settings.listen),
      grpcCatalog: appCatalog(appContext.name, this.dispatcher, this.authorizer, codecs),
      directory: {
        own: appContext.name,
        services: () => this.dispatcher.services,
        describe: (service) => this.dispatcher.describe(service),
      },
      home: () => ({
        name: appContext.name,
        version,
        services: this.dispatcher.services.map((one) => this.dispatcher.describe(one)),
      }),
      isDraining: () => this.isDraining,
    })
  }

  private newAuthorizer(): Authorizer & Partial<ClusterAuthorizer> {
    const { appContext, ports, settings } = this.options
    if (appContext.state === undefined) return { admit: () => undefined }
    const { namespace, user, state } = appContext
    const { clock, scheduler } = ports
    return createAuthorizer({ auth: state.value.auth, clock, scheduler, logger: settings.logger, namespace, user })
  }

  /**
   * Opens the port and registers the app. Throws `AddressInUse`, `InsecureAddress`, `PermissionDenied`,
   * `InvalidArgument`.
   */
  async open(closing: AbortSignal): Promise<void> {
    await this.authorizer.check?.()
    await this.listen()
    await this.options.broker?.subscribe(this.subscriptions, closing)
    const registering = this.register()
    // Registration waits as long as the cluster is unreachable, which must not block shutdown. Closing the discovery
    // source stops the retries.
    const givenUp = whenAborted(closing).then(() =>
      atMost(this.options.ports.scheduler, disconnectGraceMs, registering),
    )
    await Promise.race([registering, givenUp])
  }

  /** Serves one more call, and then calls `done`. */
  onlyOnce(done: () => void): void {
    this.dispatcher.onDone = () => {
      this.dispatcher.onDone = undefined
      void this.dispatcher.drain(0)
      done()
    }
  }

  private async listen(): Promise<void> {
    const { settings, appContext, ports } = this.options
    const { listen = appContext.source === undefined ? undefined : 0 } = settings
    if (listen === undefined) return
    const { http, http2, webSocket, allowOrigins } = this.httpListener
    const addresses = addressesOf(listen)
    // Workers of node:cluster can share a port for calls, but a broadcast must reach each worker. A port range also
    // asks for an unshared port.
    const getsBroadcasts =
      this.options.broker === undefined &&
      appContext.source?.register !== undefined &&
      this.options.subscriptions.some(({ queue }) => queue === '')
    const exclusive = getsBroadcasts || addresses.length > 1
    this.listener = await firstFree(addresses, (address) => {
      const encryption = appContext.tls.listening(address)
      const transport =
        injectedTransport(ports, encryption) ??
        socketTransport({
          ...ports,
          logger: settings.logger,
          ...linkLimitsOf(settings.limits),
          http,
          http2,
          prefersHttp2: true,
          webSocket,
          allowOrigins,
          encryption,
        })
      return transport.listen(address, (link) => this.calls.take(link), { exclusive })
    })
    this.address = this.listener.address
  }

  private async register(): Promise<void> {
    const { appContext, settings, ports } = this.options
    if (this.address === undefined || appContext.source?.register === undefined) return
    const address = this.advertised() ?? absoluteAddress(this.address)
    if (isWildcardAddress(address)) {
      const message = `others can't reach ${address}: say with advertise by which address they can`
      throw new NitroError('InvalidArgument', message)
    }
    const { version, startId } = settings
    const id = `${startId === undefined ? '' : `${startId}-`}${hex(this.startId ?? ports.random.bytes(idBytes))}`
    this.id = id
    await this.listenByChannel(id)
    // An app without handlers registers as a subscriber with no topics, so that no call is routed to it.
    const { services } = this.dispatcher
    const instances = (services.length > 0 ? services : [topicsService]).map((service): Instance => ({
      id,
      service,
      address,
      user: appContext.user,
      version,
      metadata: this.metadataOf(service),
      ...(service === topicsService && this.channel && { hasChannel: true }),
    }))
    this.registration = await appContext.source.register(instances)
  }

  /** Only the owners of members can use the channel, and they may do everything. */
  private async listenByChannel(id: string): Promise<void> {
    const { settings, ports, subscriptions } = this.options
    const channels = carrierOf(settings)?.channels
    if (channels === undefined || subscriptions.length === 0) return
    this.channel = await listenByChannel({ ...ports, channels, limits: linkLimitsOf(settings.limits) }, id, (link) =>
      this.calls.take(link, { remote: 'a member', isOwn: true }),
    )
  }

  /** Returns the `advertise` option, with port 0 replaced by the listening port. */
  private advertised(): string | undefined {
    const { advertise } = this.options.settings
    const port = /:\d+$/.exec(this.address ?? '')?.[0]
    return port === undefined ? advertise : advertise?.replace(/:0$/, port)
  }

  /** Returns the registry metadata of this app's instance of a service. */
  metadataOf(service: string): Readonly<Record<string, string>> {
    if (service !== topicsService) return this.options.settings.metadata
    return this.options.broker === undefined ? this.subscriptions.metadata : {}
  }

  /** Whether an instance at this address is this app. */
  isOwn(address: string): boolean {
    const advertise = this.advertised()
    return (
      address === inProcessAddress ||
      address === advertise ||
      (this.address !== undefined && address === absoluteAddress(this.address))
    )
  }

  /** Opens an in-process connection on which the app calls itself. */
  connectInProcess(): Promise<RpcConnection> {
    const { settings, ports } = this.options
    return inProcessConnection({ ...ports, limits: settings.limits, take: this.dispatcher.take.bind(this.dispatcher) })
  }

  /** Deregisters the app, and waits until no call is running and no new call can arrive. */
  async drain(): Promise<void> {
    const { ports, settings } = this.options
    const { clock, scheduler } = ports
    const endMs = clock.monotonicMs() + drainsOf(scheduler).limit(settings.drainMs)
    this.isDraining = true
    await this.registration?.close()
    this.httpListener.drain()
    const leftMs = (): number => Math.max(0, endMs - clock.monotonicMs())
    const disconnected = this.calls.drain(leftMs() + disconnectGraceMs)
    await atMost(scheduler, leftMs(), disconnected)
    await this.dispatcher.drain(leftMs())
    await this.options.broker?.unsubscribe()
    await this.subscriptions.drain(leftMs())
    await disconnected
    await this.httpListener.flush(leftMs())
  }

  async close(): Promise<void> {
    if (this.channel !== undefined) this.calls.close()
    this.channel?.close()
    await this.listener?.close()
    this.httpListener.close()
    // If the cluster is unreachable, closing the session of the idempotency claims would take a full timeout. It
    // expires anyway.
    await atMost(this.options.ports.scheduler, disconnectGraceMs, this.once.close())
  }
}
