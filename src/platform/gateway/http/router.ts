/**
 * Routes each HTTP/1 request of the gateway either to a website or to the listener that turns it into a service call.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { NitroError, isNativePromise } from '../../../../base/index.ts'
import type { Clock } from '../../../../base/index.ts'
import { hostNameOf, judgePage } from '../../../../net/index.ts'
import type { PageRules } from '../../../../net/index.ts'
import type { UpgradeHandler } from '../../../../net/node.ts'
import { headerOf, isEncrypted, pathAndQuery, andThen, firstWordOf } from '../../service/gateway.ts'
import type { HttpListener, BuiltInRoute, MaybePromise } from '../../service/gateway.ts'
import type { Namespaces } from './catalog/namespaces.ts'
import type { KnownService } from './catalog/service.ts'
import type { GatewayMetrics } from './metrics.ts'
import { refuse, responseOn } from './sites/request.ts'
import type { Sites } from './sites/sites.ts'
import type { Traffic } from './traffic.ts'

export interface RouterOptions {
  readonly clock: Clock
  readonly namespaces: Namespaces
  readonly pages: PageRules
  readonly paths: ReadonlyMap<string, BuiltInRoute>
  readonly callListener: Pick<HttpListener, 'http'>
  readonly sites: Sites
  readonly traffic: Traffic
  readonly metrics: GatewayMetrics | undefined
}

/** `prefix` is the path prefix of a website; undefined for requests that become calls. */
interface Route {
  readonly service?: KnownService | undefined
  readonly prefix?: string | undefined
}

const toCallListener: Route = {}
/** The status that proxies conventionally record when the client disconnects before the response. */
const clientClosedStatus = 499

export class Router {
  private readonly options: RouterOptions

  constructor(options: RouterOptions) {
    this.options = options
  }

  readonly http = (request: IncomingMessage, response: ServerResponse): void => {
    const { callListener, sites } = this.options
    const note = this.begin(request, response)
    this.routed(request, ({ service, prefix }) => {
      note(service)
      if (service === undefined || prefix === undefined) callListener.http(request, response)
      else sites.take({ request, response, prefix, head: undefined }, service)
    })
  }

  readonly upgrade: UpgradeHandler = (request, socket, head, next) => {
    const { pages, sites } = this.options
    this.routed(request, ({ service, prefix }) => {
      const verdict = judgePage(pages, { header: (name) => headerOf(request, name), isEncrypted: isEncrypted(request) })
      if (prefix === undefined && verdict.passes) return next()
      const response = responseOn(request, socket)
      this.begin(request, response)(service)
      if (prefix === undefined && !verdict.passes)
        refuse({ request, response }, new NitroError('PermissionDenied', verdict.message))
      else if (service !== undefined && prefix !== undefined) sites.take({ request, response, prefix, head }, service)
    })
  }

  /** Starts tracking a request. Call the returned function with the request's service, for the metrics. */
  private begin(request: IncomingMessage, response: ServerResponse): (service: KnownService | undefined) => void {
    const { traffic, metrics, clock } = this.options
    if (metrics === undefined) {
      traffic.begin(request, response)
      return ignore
    }
    const sinceMs = clock.monotonicMs()
    let whose: KnownService | undefined
    traffic.begin(request, response, () => {
      const status = response.headersSent || response.statusCode === 101 ? response.statusCode : clientClosedStatus
      metrics.answered(whose, status, clock.monotonicMs() - sinceMs)
    })
    return (service) => {
      whose = service
    }
  }

  /** If routing fails, the request goes to the call listener, which reports the error in the caller's protocol. */
  private routed(request: IncomingMessage, go: (route: Route) => void): void {
    const run = (route: Route): void => {
      if (!request.socket.destroyed) go(route)
    }
    let route: MaybePromise<Route>
    try {
      route = this.route(request)
    } catch {
      route = toCallListener
    }
    if (isNativePromise(route)) route.then(run, () => run(toCallListener)).catch(() => request.socket.destroy())
    else run(route)
  }

  private route(request: IncomingMessage): MaybePromise<Route> {
    const { namespaces, paths } = this.options
    const { domains } = namespaces
    const { host = '' } = request.headers
    const named = domains.isEmpty ? undefined : domains.at(hostNameOf(host.toLowerCase()) ?? '')
    if (named !== undefined) return { service: named, prefix: '' }
    const { path } = pathAndQuery(request.url ?? '/')
    const endpoint = headerOf(request, 'micro-endpoint')
    if (endpoint === undefined && paths.has(path)) return toCallListener
    const typed = firstWordOf(path, endpoint)
    return andThen(namespaces.locate(headerOf(request, 'nitro-namespace'), typed), ({ service }) => {
      if (service?.kind !== 'port' || endpoint !== undefined) return { service }
      const prefix = `/${typed}`
      return /^[\w-]+$/.test(typed) && `${path}/`.startsWith(`${prefix}/`) ? { service, prefix } : { service }
    })
  }
}

function ignore(): void {}
