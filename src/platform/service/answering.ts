/**
 * The server side of an app. It opens the port, connects it to the handlers, registers the app's instances, and drains
 * calls at shutdown.
 */
import { NitroError, hex } from '../../../base/index.ts'
import { socketTransport } from '../../../net/node.ts'
import type { Listener } from '../../../net/index.ts'
import type { Engine } from '../../api/index.ts'
import { atMost, whenAborted } from '../../waiting/index.ts'
import type { Handlers } from './api.ts'
import type { Subscription } from './broadcast/inbox.ts'
import { Subscriptions } from './broadcast/subscriptions.ts'
import { topicsService } from './broadcast/topic.ts'
import { codecTable } from './codecs/table.ts'
import type { Definition } from './definition/contract.ts'
import type { Instance, Registration } from './discovery/discovery.ts'
import { httpDoor } from './door/door.ts'
import type { HttpDoor } from './door/door.ts'
import { encrypted, isEverywhere, toldTo } from './ground.ts'
import type { Ground, GroundPorts } from './ground.ts'
import { addressesOf, firstFree, hostsIn } from './listening.ts'
import { createOnce } from './once/create.ts'
import type { ClosableOnce } from './once/create.ts'
import type { AppSettings } from './options.ts'
import { createRights } from './rights/create.ts'
import type { ClusterRights } from './rights/create.ts'
import type { Rights } from './rights/rights.ts'
import { createServing } from './serve/create-serving.ts'
import type { Serving } from './serve/serving.ts'
import type { State } from './state.ts'
import { AcceptedCalls, linkLimitsOf, ownLine } from './wire/port.ts'
import type { Line } from './wire/line.ts'

export interface AnsweringOptions {
  readonly settings: AppSettings
  readonly ports: GroundPorts
  readonly ground: Ground
  /** Returns the cluster, or an in-memory node that is opened on first use. */
  readonly state: () => Promise<State['value']>
  readonly handlers: readonly Given[]
  readonly subscriptions: readonly Subscription[]
}

/** The arguments of one `app.handle()` call. Without `service`, the handlers belong to the app's own service. */
export interface Given {
  readonly service: Definition | undefined
  readonly handlers: Handlers
}

/** The placeholder address at which an app without a port calls itself. */
export const nowhere = 'own'
const idBytes = 8
/** Extra time for callers to disconnect after their last call has ended. */
const partingMs = 1_000

export class Answering {
  readonly serving: Serving
  /** The address that is listened on; undefined for an app that only calls itself. */
  address: string | undefined
  private readonly options: AnsweringOptions
  private readonly calls: AcceptedCalls
  private readonly subscriptions: Subscriptions
  private readonly once: ClosableOnce
  private readonly rights: Rights & Partial<ClusterRights>
  private readonly door: HttpDoor
  private listener: Listener | undefined
  private registration: Registration | undefined
  private isDraining = false

  constructor(options: AnsweringOptions) {
    const { settings, ports, ground, state } = options
    const { limits, logger, metrics, timeoutMs, version } = settings
    const { clock, scheduler, random } = ports
    this.options = options
    this.rights = this.newRights()
    this.once = createOnce({ clock, scheduler, state, namespace: ground.namespace, logger })
    const around = settings.plugins.flatMap(({ handle }) => handle ?? [])
    const engine = async (): Promise<Engine> => (await state()).engine
    this.serving = createServing({
      clock,
      scheduler,
      limits,
      timeoutMs,
      version,
      logger,
      metrics,
      once: this.once,
      codecs: settings.codecs,
      rights: this.rights,
      around,
      engine,
    })
    for (const { service, handlers } of options.handlers) this.serving.add(service ?? ground.name, handlers)
    this.subscriptions = new Subscriptions(options.subscriptions, {
      clock,
      scheduler,
      logger,
      metrics,
      around,
      engine,
    })
    if (options.subscriptions.length > 0) this.serving.add(topicsService, this.subscriptions.handlers, true)
    const take = this.serving.take.bind(this.serving)
    this.calls = new AcceptedCalls({ scheduler, random, limits, logger, take })
    this.door = httpDoor({
      take,
      limits,
      clock,
      scheduler,
      codecs: codecTable(settings.codecs).all,
      allowOrigin: [...settings.allowOrigins],
      hosts: hostsIn(settings.advertise, settings.listen),
      directory: {
        own: ground.name,
        services: () => this.serving.services,
        describe: (service) => this.serving.describe(service),
      },
      home: () => ({
        name: ground.name,
        version,
        services: this.serving.services.map((one) => this.serving.describe(one)),
      }),
      isDraining: () => this.isDraining,
    })
  }

  private newRights(): Rights & Partial<ClusterRights> {
    const { ground, ports, settings } = this.options
    if (ground.state === undefined) return { admit: () => undefined }
    const { namespace, user, state } = ground
    return createRights({ auth: state.value.auth, clock: ports.clock, logger: settings.logger, namespace, user })
  }

  /**
   * Opens the port and registers the app. Throws `AddressInUse`, `InsecureAddress`, `PermissionDenied`,
   * `InvalidArgument`.
   */
  async open(closing: AbortSignal): Promise<void> {
    await this.rights.check?.()
    await this.listen()
    const registering = this.register()
    // Registration waits as long as the cluster is unreachable, which must not block shutdown. Closing the discovery
    // source stops the retries.
    const givenUp = whenAborted(closing).then(() => atMost(this.options.ports.scheduler, partingMs, registering))
    await Promise.race([registering, givenUp])
  }

  /** Serves one more call, and then calls `done`. */
  onlyOnce(done: () => void): void {
    this.serving.onDone = () => {
      this.serving.onDone = undefined
      void this.serving.drain(0)
      done()
    }
  }

  private async listen(): Promise<void> {
    const { settings, ground, ports } = this.options
    const { listen = ground.source === undefined ? undefined : 0 } = settings
    if (listen === undefined) return
    const { http, http2, webSocket, allowOrigins } = this.door
    const addresses = addressesOf(listen)
    // Workers of node:cluster can share a port for calls, but a broadcast must reach each worker. A port range also
    // asks for an unshared port.
    const getsBroadcasts =
      ground.source?.register !== undefined && this.options.subscriptions.some(({ queue }) => queue === '')
    const exclusive = getsBroadcasts || addresses.length > 1
    this.listener = await firstFree(addresses, (address) => {
      const encryption = ground.links.listening(address)
      const transport =
        encrypted(ports, encryption) ??
        socketTransport({
          ...ports,
          ...linkLimitsOf(settings.limits),
          http,
          http2,
          webSocket,
          allowOrigins,
          encryption,
        })
      return transport.listen(address, (link) => this.calls.take(link), { exclusive })
    })
    this.address = this.listener.address
  }

  private async register(): Promise<void> {
    const { ground, settings, ports } = this.options
    if (this.address === undefined || ground.source?.register === undefined) return
    const address = this.advertised() ?? toldTo(this.address)
    if (isEverywhere(address)) {
      const message = `others can't reach ${address}: say with advertise by which address they can`
      throw new NitroError('InvalidArgument', message)
    }
    const { version, startId } = settings
    const id = `${startId === undefined ? '' : `${startId}-`}${hex(ports.random.bytes(idBytes))}`
    // An app without handlers registers as a subscriber with no topics, so that no call is routed to it.
    const { services } = this.serving
    const instances = (services.length > 0 ? services : [topicsService]).map((service): Instance => ({
      id,
      service,
      address,
      user: ground.user,
      version,
      metadata: this.metadataOf(service),
    }))
    this.registration = await ground.source.register(instances)
  }

  /** Returns the `advertise` option, with port 0 replaced by the listening port. */
  private advertised(): string | undefined {
    const { advertise } = this.options.settings
    const port = /:\d+$/.exec(this.address ?? '')?.[0]
    return port === undefined ? advertise : advertise?.replace(/:0$/, port)
  }

  /** Returns the registry metadata of this app's instance of a service. */
  metadataOf(service: string): Readonly<Record<string, string>> {
    return service === topicsService ? this.subscriptions.told : this.options.settings.metadata
  }

  /** Whether an instance at this address is this app. */
  isOwn(address: string): boolean {
    const advertise = this.advertised()
    return (
      address === nowhere || address === advertise || (this.address !== undefined && address === toldTo(this.address))
    )
  }

  /** Opens an in-process connection on which the app calls itself. */
  ownLine(): Promise<Line> {
    const { settings, ports } = this.options
    return ownLine({ ...ports, limits: settings.limits, take: this.serving.take.bind(this.serving) })
  }

  /** Deregisters the app, and waits until no call is running and no new call can arrive. */
  async drain(): Promise<void> {
    const { ports, settings } = this.options
    const { clock, scheduler } = ports
    const endMs = clock.monotonicMs() + settings.drainMs
    this.isDraining = true
    await this.registration?.close()
    this.door.drain()
    const leftMs = (): number => Math.max(0, endMs - clock.monotonicMs())
    const parted = this.calls.drain(leftMs() + partingMs)
    await atMost(scheduler, leftMs(), parted)
    await this.serving.drain(leftMs())
    await this.subscriptions.drain(leftMs())
    await parted
  }

  async close(): Promise<void> {
    await this.listener?.close()
    this.door.close()
    // If the cluster is unreachable, closing the session of the idempotency claims would take a full timeout. It
    // expires anyway.
    await atMost(this.options.ports.scheduler, partingMs, this.once.close())
  }
}
