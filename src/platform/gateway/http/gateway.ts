/**
 * Starts and stops the HTTP gateway: validates its options, assembles its parts, opens its ports and drains on close.
 */
import { NitroError, readOrigin } from '../../../../base/index.ts'
import { formatAddress, parseAddress } from '../../../../net/index.ts'
import type { Listener, PageRules } from '../../../../net/index.ts'
import { wsTransport } from '../../../../net/node.ts'
import type { OpenPort } from '../../../../net/node.ts'
import { defaultNamespace, ownNamespace } from '../../runner/codec.ts'
import { createBareListener, defaultLimits, forwardedCodecs } from '../../service/gateway.ts'
import type { HttpListener } from '../../service/gateway.ts'
import { atMost, nextTurn } from '../../../waiting/index.ts'
import { Calls } from './calls.ts'
import { DashboardPort } from './dashboard-port.ts'
import type { DashboardOptions, SharedGatewayState } from './dashboard-port.ts'
import { GatewayGrpcCatalog } from './grpc-catalog.ts'
import { Router } from './router.ts'
import { Namespaces, namespaceName } from './catalog/namespaces.ts'
import type { GatewayPorts } from './catalog/ports.ts'
import { CallerGuard } from './caller-guard.ts'
import { CallerLimiter } from './limits/limiter.ts'
import type { CallerLimits } from './limits/options.ts'
import { encryptionOf, listenOn, requireSecureAddress } from './listening.ts'
import type { Certificates, IfInUse } from './listening.ts'
import { GatewayMetrics } from './metrics.ts'
import { ownPaths } from './own-paths.ts'
import { Sites } from './sites/sites.ts'
import { Traffic } from './traffic.ts'

/** Limits and timeouts of a gateway. */
export interface GatewayLimits {
  /** Further connections are closed at once. This also limits the calls in flight. */
  readonly connectionsMax: number
  readonly namespacesMax: number
  /** The most dashboard connections that are proxied to members. */
  readonly linksMax: number
  /** How long a caller may go without reading its response, or without sending more of its body to a website. */
  readonly patienceMs: number
  /**
   * How long a request waits for a website that is reported ready but unreachable, as during a restart of its runner.
   */
  readonly reachMs: number
}

const defaultGatewayLimits: GatewayLimits = {
  connectionsMax: 10_000,
  namespacesMax: 256,
  linksMax: 1_000,
  patienceMs: 60_000,
  reachMs: 5_000,
}

const gatewayUser = 'nitro/gateway'

/** The gateway does not close the client. */
export interface GatewayOptions extends GatewayPorts {
  /** `host:port`. */
  readonly listen: string
  /** Default `fail`. */
  readonly ifInUse?: IfInUse | undefined
  /** The version that `GET /` reports. */
  readonly version: string
  /** The namespace of requests without `Nitro-Namespace`. Default `default`. */
  readonly namespace?: string | undefined
  /** The host name of the runner on this machine. The gateway connects to that host's websites directly. */
  readonly host?: string | undefined
  /** Host names by which callers know this gateway, besides `localhost` and those of the certificates. */
  readonly names?: readonly string[] | undefined
  readonly allowOrigin?: readonly string[] | undefined
  /** Called for each new connection. */
  readonly certificate?: Certificates | undefined
  /** True if a proxy terminates TLS. Its `X-Forwarded-*` headers are then trusted. */
  readonly isBehindProxy?: boolean | undefined
  /** The address that serves `/metrics`. Default: none. */
  readonly metricsListen?: string | undefined
  /** Default: no dashboard. */
  readonly dashboard?: DashboardOptions | undefined
  /** How long a website may be silent before its response begins. Default: `limits.patienceMs`. */
  readonly siteTimeoutMs?: number | undefined
  readonly limits?: Partial<GatewayLimits> | undefined
  /** Default: callers are not limited. */
  readonly callerLimits?: CallerLimits | undefined
  /** Ends the wait for the port. */
  readonly signal?: AbortSignal | undefined
}

export interface Gateway {
  /** Empty if the dashboard has a `linkSecret`. */
  readonly address: string
  readonly metricsAddress: string | undefined
  /** Undefined without a dashboard, and while waiting for its port to become free. */
  readonly dashboardAddress: string | undefined
  /** Stops listening, waits at most `graceMs` for requests in flight, and then aborts them. */
  close(graceMs: number): Promise<void>
}

/** Resolves when the gateway listens. Throws `InvalidArgument`, `InsecureAddress`, `AddressInUse`, `PermissionDenied`. */
export async function startGateway(options: GatewayOptions): Promise<Gateway> {
  const { client, listen, certificate, isBehindProxy = false } = options
  const user = client.identity?.user
  if (user !== undefined && user !== gatewayUser) {
    const remedy = `on a member, "nitrostate invite --service ${gatewayUser}" prints an invite for --invite`
    throw new NitroError('PermissionDenied', `the gateway must be the user ${gatewayUser}, not ${user}: ${remedy}`)
  }
  const namespace = namespaceName(options.namespace ?? defaultNamespace, '--namespace')
  if (namespace === ownNamespace) {
    throw new NitroError('InvalidArgument', `the namespace ${ownNamespace} is the product's own, and is not served`)
  }
  const guards = { isEncrypted: certificate !== undefined || isBehindProxy, hasIdentity: user !== undefined }
  requireSecureAddress(listen, guards)
  const dashboard = options.dashboard && apartFrom(listen, options.dashboard)
  if (dashboard !== undefined) requireSecureAddress(dashboard.listen, guards)
  const allowOrigin = new Set((options.allowOrigin ?? []).map((origin) => readOrigin(origin, '--allow-origin')))
  const gateway = new RunningGateway({ ...options, namespace, dashboard }, allowOrigin)
  try {
    await gateway.open()
  } catch (error) {
    await gateway.close(0)
    throw error
  }
  return gateway
}

/** The dashboard's port is opened first, so it must not take the port for calls. Throws `InvalidArgument`. */
function apartFrom(listen: string, dashboard: DashboardOptions): DashboardOptions {
  const { host, port } = parseAddress(dashboard.listen)
  if (port === 0 || port !== parseAddress(listen).port) return dashboard
  if (dashboard.ifInUse === 'other') return { ...dashboard, listen: formatAddress(host, 0) }
  const message = `calls and the dashboard can't both have port ${port}: give --dashboard-listen another one, or off`
  throw new NitroError('InvalidArgument', message)
}

class RunningGateway implements Gateway {
  address = ''
  metricsAddress: string | undefined
  private readonly options: GatewayOptions
  private readonly limits: GatewayLimits
  private readonly metrics: GatewayMetrics | undefined
  private readonly namespaces: Namespaces
  private readonly traffic: Traffic
  private readonly sites: Sites
  private readonly callListener: HttpListener
  private readonly router: Router
  private readonly guard: CallerGuard | undefined
  private readonly listeners: Listener[] = []
  private readonly shared: SharedGatewayState
  private dashboard: DashboardPort | undefined
  private port: OpenPort | undefined
  private closing: Promise<void> | undefined

  constructor(options: GatewayOptions, allowOrigin: ReadonlySet<string>) {
    const { client, clock, scheduler, random, logger, certificate, host, version, isBehindProxy = false } = options
    const ports = { client, clock, scheduler, random, logger }
    const limits = { ...defaultGatewayLimits, ...options.limits }
    const { siteTimeoutMs = limits.patienceMs } = options
    const names = new Set(options.names?.map((name) => name.toLowerCase()))
    const open = { connections: () => this.port?.connections() ?? 0, links: () => this.dashboard?.links.count ?? 0 }
    const metrics = (options.metricsListen ?? options.dashboard) === undefined ? undefined : new GatewayMetrics(open)
    const namespaces = new Namespaces(ports, { ...limits, names, home: options.namespace ?? defaultNamespace })
    const traffic = new Traffic(scheduler, limits.patienceMs)
    const isDraining = (): boolean => traffic.isDraining
    const isOurs = (name: string): boolean =>
      names.has(name) || namespaces.domains.at(name) !== undefined || certificate?.(name).covers(name) === true
    const pages: PageRules = {
      allowOrigin,
      isBehindProxy,
      hosts: { has: isOurs },
      option: '--allow-origin',
      hostsOption: '--server-name',
    }
    const paths = ownPaths({ namespaces, version, isDraining })
    const calls = new Calls({ ...ports, namespaces, traffic, metrics, isBehindProxy, callsMax: limits.connectionsMax })
    this.options = options
    this.limits = limits
    this.metrics = metrics
    this.namespaces = namespaces
    this.traffic = traffic
    this.sites = new Sites({ ...ports, ...limits, siteTimeoutMs, namespaces, pages, host, isDraining })
    this.guard = options.callerLimits && this.createGuard(options.callerLimits, pages)
    this.callListener = createBareListener({
      interceptStream: this.guard?.interceptStream,
      clock,
      scheduler,
      pages,
      paths,
      isDraining,
      targets: calls,
      take: calls.take,
      grpcCatalog: new GatewayGrpcCatalog(namespaces),
      http1: {
        handler: (request, response) => this.router.http(request, response),
        requestsMax: limits.connectionsMax,
        patienceMs: limits.patienceMs,
      },
      codecs: forwardedCodecs,
      limits: defaultLimits,
    })
    this.router = new Router({
      clock,
      namespaces,
      pages,
      paths,
      callListener: this.callListener,
      sites: this.sites,
      traffic,
      metrics,
    })
    this.shared = {
      ...ports,
      names,
      certificate,
      isBehindProxy,
      linksMax: limits.linksMax,
      namespaces,
      calls,
      paths,
      traffic,
      metrics,
      settings: () => ({ version, namespace: namespaces.home.name }),
    }
  }

  private createGuard(limits: CallerLimits, pages: PageRules): CallerGuard {
    const { options, namespaces, traffic, metrics } = this
    const { scheduler, isBehindProxy = false } = options
    const limiter = new CallerLimiter(limits, {
      ...options,
      isBehindProxy,
      refused: (limit) => metrics?.limited(limit),
    })
    return new CallerGuard({ limiter, scheduler, pages, traffic, domains: namespaces.domains })
  }

  get dashboardAddress(): string | undefined {
    return this.dashboard?.address
  }

  async open(): Promise<void> {
    const { options, guard, callListener, metrics } = this
    const router = guard?.before(this.router) ?? this.router
    const { scheduler, clock, certificate, metricsListen, listen: address } = options
    const { ifInUse = 'fail', signal = new AbortController().signal } = options
    // `requireSecureAddress` has already checked the address for calls. A metrics address is always an explicit choice.
    const common = { scheduler, clock, logger: options.logger, insecure: true }
    if (metrics !== undefined && metricsListen !== undefined) {
      const transport = wsTransport({ ...common, http: metrics.http, maxConnections: 64 })
      const listener = await listenOn(options, transport, { address: metricsListen, ifInUse, signal })
      this.listeners.push(listener)
      this.metricsAddress = listener.address
    }
    // Opened first, so that the dashboard works while the gateway waits for its main port.
    if (options.dashboard !== undefined) {
      this.dashboard = new DashboardPort(options.dashboard, this.shared)
      await this.dashboard.open()
      if (options.dashboard.linkSecret !== undefined) return
    }
    const transport = wsTransport({
      ...common,
      admitConnection: guard?.admitConnection,
      http: router.http,
      upgrade: router.upgrade,
      http2: callListener.http2,
      prefersHttp2: true,
      webSocket: callListener.webSocket,
      encryption: certificate && encryptionOf(address, certificate),
      maxConnections: this.limits.connectionsMax,
      opened: (port) => {
        this.port = port
      },
    })
    const listener = await listenOn(options, transport, { address, ifInUse, signal })
    this.listeners.push(listener)
    this.address = listener.address
  }

  close(graceMs: number): Promise<void> {
    return (this.closing ??= this.end(graceMs))
  }

  private async end(graceMs: number): Promise<void> {
    const { scheduler } = this.options
    this.port?.stopAccepting()
    this.dashboard?.stopAccepting()
    const drained = this.traffic.drain()
    this.callListener.drain()
    const sent = drained.then(() => nextTurn(scheduler)).then(() => this.callListener.flush(graceMs))
    await atMost(scheduler, graceMs, sent)
    // The last HTTP/2 and WebSocket responses are flushed at the end of the turn.
    await nextTurn(scheduler)
    await Promise.all([...this.listeners.map((one) => one.close()), this.dashboard?.close()])
    this.callListener.close()
    this.traffic.close()
    await Promise.all([this.sites.close(), this.namespaces.close()])
  }
}
