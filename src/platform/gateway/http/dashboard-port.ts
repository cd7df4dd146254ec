/** Opens and closes the HTTP gateway's second port, which serves the dashboard. */
import { isNitroError, messageOf } from '../../../../base/index.ts'
import type { Encryption, Listener, PageRules, Route } from '../../../../net/index.ts'
import { wsTransport } from '../../../../net/node.ts'
import type { OpenPort } from '../../../../net/node.ts'
import type { DashboardSettings } from '../../../api/index.ts'
import { createBareListener, defaultLimits, forwardedCodecs } from '../../service/gateway.ts'
import type { HttpListener, BuiltInRoute } from '../../service/gateway.ts'
import type { Calls } from './calls.ts'
import { DashboardRouter } from './dashboard/router.ts'
import { LinkProxy } from './dashboard/links.ts'
import { readsOnly } from './dashboard/reads-only.ts'
import { RunnerProxy } from './dashboard/runners.ts'
import { DashboardSecret } from './dashboard/secret.ts'
import { serviceInfoQuery } from './service-info.ts'
import type { Namespaces } from './catalog/namespaces.ts'
import type { GatewayPorts } from './catalog/ports.ts'
import { encryptionOf, listenOn } from './listening.ts'
import type { Certificates, IfInUse } from './listening.ts'
import type { GatewayMetrics } from './metrics.ts'
import type { Traffic } from './traffic.ts'

/** Configures a gateway's dashboard. */
export interface DashboardOptions {
  /** `host:port`. */
  readonly listen: string
  /** Default `fail`. With `wait`, the gateway starts without its dashboard. */
  readonly ifInUse?: IfInUse | undefined
  /** The directory with the dashboard's static files. */
  readonly folder: string
  readonly isReadOnly?: boolean | undefined
  /** The TLS settings of the gateway's client identity, used for the proxied connections to members. */
  readonly encryption?: Encryption | undefined
  /** Where those connections are dialed. Default: at the members' addresses. */
  readonly route?: Route | undefined
  /** The commands that the page shows get it as `--data-dir`. */
  readonly dataDir?: string | undefined
  /**
   * The secret in the link to the page. With it, only the browser that opens that link first is answered, and the gateway
   * opens no port for calls, which would answer everybody.
   */
  readonly linkSecret?: string | undefined
}

/** The state that the gateway's two ports share. */
export interface SharedGatewayState extends GatewayPorts {
  readonly names: ReadonlySet<string>
  readonly certificate: Certificates | undefined
  readonly isBehindProxy: boolean
  readonly linksMax: number
  readonly namespaces: Namespaces
  readonly calls: Calls
  readonly paths: ReadonlyMap<string, BuiltInRoute>
  readonly traffic: Traffic
  readonly metrics: GatewayMetrics | undefined
  readonly settings: () => Omit<DashboardSettings, 'readOnly'>
}

/** Connections allowed beyond `linksMax`: for files, for calls, and for sending the error to a link over the limit. */
const otherConnectionsMax = 1_000

export class DashboardPort {
  readonly links: LinkProxy
  private readonly options: DashboardOptions
  private readonly shared: SharedGatewayState
  private readonly callListener: HttpListener
  private readonly router: DashboardRouter
  private readonly ending = new AbortController()
  private listener: Listener | undefined
  private port: OpenPort | undefined
  private runners: RunnerProxy | undefined
  private waiting: Promise<void> | undefined

  constructor(options: DashboardOptions, shared: SharedGatewayState) {
    const { folder, encryption, linkSecret, isReadOnly = false } = options
    const { names, certificate, isBehindProxy, calls, traffic, metrics } = shared
    // Excludes the domains of websites: a user who deploys one chooses its domain, and could point it at this port.
    const hosts = { has: (name: string) => names.has(name) || certificate?.().covers(name) === true }
    const pages: PageRules = {
      allowOrigin: new Set(),
      hosts,
      isBehindProxy,
      option: false,
      hostsOption: '--server-name of "gateway http"; a proxy need not pass Host on',
    }
    this.options = options
    this.shared = shared
    this.links = new LinkProxy({
      ...shared,
      encryption,
      route: options.route,
      isReadOnly,
      watch: (socket) => traffic.watch(socket),
      counted: (outcome) => metrics?.linked(outcome),
    })
    this.callListener = createBareListener({
      ...shared,
      pages,
      isDraining: () => traffic.isDraining,
      codecs: forwardedCodecs,
      limits: defaultLimits,
      targets: isReadOnly ? readsOnly(calls) : calls,
      take: calls.take,
    })
    this.router = new DashboardRouter({
      pages,
      folder,
      secret: linkSecret === undefined ? undefined : new DashboardSecret(linkSecret, shared.random),
      links: this.links,
      callListener: this.callListener,
      serviceInfo: serviceInfoQuery(shared),
      runners: () => (this.runners ??= new RunnerProxy(shared, this.ending.signal)),
      settings: () => ({
        ...shared.settings(),
        readOnly: isReadOnly,
        dataDir: options.dataDir,
        ...(linkSecret !== undefined && { needsSecret: true }),
      }),
      begin: (request, response) => traffic.begin(request, response),
    })
  }

  /** Undefined while waiting for the port to become free. */
  get address(): string | undefined {
    return this.listener?.address
  }

  /** Throws `AddressInUse`, `Unavailable`. */
  async open(): Promise<void> {
    const { ifInUse = 'fail' } = this.options
    try {
      await this.listen(ifInUse === 'wait' ? 'fail' : ifInUse)
    } catch (error) {
      if (ifInUse !== 'wait' || !isNitroError(error, 'AddressInUse')) throw error
      this.waiting = this.listen('wait').catch((reason: unknown) => {
        if (!this.ending.signal.aborted)
          this.shared.logger.error({ reason: messageOf(reason) }, 'there is no dashboard')
      })
    }
  }

  private async listen(ifInUse: IfInUse): Promise<void> {
    const { router, shared } = this
    const { scheduler, clock, certificate, linksMax, logger } = shared
    const { listen: address } = this.options
    const transport = wsTransport({
      // `requireSecureAddress` has already checked the address.
      scheduler,
      clock,
      logger,
      insecure: true,
      http: router.http,
      upgrade: router.upgrade,
      webSocket: this.callListener.webSocket,
      encryption: certificate && encryptionOf(address, certificate),
      maxConnections: linksMax + otherConnectionsMax,
      opened: (port) => {
        this.port = port
      },
    })
    this.listener = await listenOn(shared, transport, { address, ifInUse, signal: this.ending.signal, of: 'dashboard' })
    logger.info({ address: this.address }, 'the dashboard listens')
  }

  stopAccepting(): void {
    this.ending.abort()
    this.port?.stopAccepting()
  }

  async close(): Promise<void> {
    await this.waiting
    await this.listener?.close()
    this.links.close()
    this.callListener.close()
    await this.runners?.close()
  }
}
