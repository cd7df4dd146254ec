/**
 * The HTTP gateway's reverse proxy for websites (services that listen on `PORT`): checks access, balances requests over
 * the instances, and retries.
 */
import { setMaxListeners } from 'node:events'
import { maxHeaderSize } from 'node:http'
import { NitroError, asNitroError } from '../../../../../base/index.ts'
import type { PageRules } from '../../../../../net/index.ts'
import { HttpError, pathAndQuery, tokenOf } from '../../../service/gateway.ts'
import { pause } from '../../../../waiting/index.ts'
import { isGranted, withLoginHint } from '../catalog/callers.ts'
import type { Visitor } from '../catalog/callers.ts'
import { lapsedMs } from '../catalog/namespace.ts'
import type { Namespace } from '../catalog/namespace.ts'
import type { Namespaces } from '../catalog/namespaces.ts'
import type { GatewayPorts } from '../catalog/ports.ts'
import { outageOf } from '../catalog/service.ts'
import type { KnownService, InstanceReport } from '../catalog/service.ts'
import { Affinity } from './affinity.ts'
import { checkOrigin } from './cross-site.ts'
import { hasBody, requestHeaders } from './headers.ts'
import { Relays } from './relays.ts'
import { send } from './proxy.ts'
import type { Outcome, ProxyOptions } from './proxy.ts'
import { isNavigation, refuse } from './request.ts'
import type { SiteRequest } from './request.ts'
import { Upstream } from './upstream.ts'
import type { UpstreamOptions } from './upstream.ts'

/** The endpoint name under which permission to visit a website is granted. */
const siteEndpoint = 'call'
/** An unreachable instance is retried after `roundMs` if there is no other instance, and otherwise after `outMs`. */
const roundMs = 100
const outMs = 5_000
/**
 * Safe methods (RFC 9110, section 9.2.1) are retried once. Only once, because the request itself may be what crashes
 * the instances.
 */
const safeMethods: ReadonlySet<string | undefined> = new Set(['GET', 'HEAD', 'OPTIONS'])

export interface SitesOptions extends GatewayPorts {
  readonly namespaces: Namespaces
  readonly pages: PageRules
  readonly host: string | undefined
  readonly patienceMs: number
  readonly siteTimeoutMs: number
  readonly reachMs: number
  readonly isDraining: () => boolean
}

export class Sites {
  private readonly options: SitesOptions
  private readonly upstreamOptions: UpstreamOptions
  /** A restarted instance has a new report, and therefore a new upstream. The old one's idle connections time out. */
  private readonly upstreams = new WeakMap<InstanceReport, Upstream>()
  private readonly stop = new AbortController()
  private rotation = 0

  constructor(options: SitesOptions) {
    this.options = options
    this.upstreamOptions = { ...options, relays: new Relays(options) }
    setMaxListeners(0, this.stop.signal)
  }

  /** Handles a request. Never throws. */
  take(siteRequest: SiteRequest, service: KnownService): void {
    siteRequest.request.on('error', () => undefined)
    siteRequest.response.on('error', () => undefined)
    this.answer(siteRequest, service).catch((error: unknown) => refuse(siteRequest, withLoginHint(asNitroError(error))))
  }

  private async answer(siteRequest: SiteRequest, service: KnownService): Promise<void> {
    const { namespaces, pages, scheduler, patienceMs, siteTimeoutMs, isDraining } = this.options
    const { request, response, prefix, head } = siteRequest
    checkOrigin(pages, siteRequest, service)
    const namespace = await namespaces.of(service.namespace)
    const visitor = await admitted(namespace, service.name, siteRequest)
    if (request.socket.destroyed) return
    followVisitor(namespace, service.name, siteRequest, visitor)
    const { path, query } = pathAndQuery(request.url ?? '/')
    const search = request.url?.includes('?') === true ? `?${query}` : ''
    // Add the trailing slash: at `/site`, a page's relative links would resolve to other services.
    if (path === prefix && isNavigation(request)) {
      response.writeHead(307, { location: `${path}/${search}` }).end()
      return
    }
    const forwarding = {
      prefix,
      user: visitor.user,
      isBehindProxy: pages.isBehindProxy === true,
      isUpgrade: head !== undefined,
    }
    await this.pass(namespace, service, {
      siteRequest,
      scheduler,
      patienceMs,
      siteTimeoutMs,
      isDraining,
      path: (path.slice(prefix.length) || '/') + search,
      headers: requestHeaders(request, forwarding),
    })
  }

  private async pass(namespace: Namespace, first: KnownService, proxyOptions: ProxyOptions): Promise<void> {
    const { clock, scheduler, reachMs, pages } = this.options
    const { request } = proxyOptions.siteRequest
    const affinity =
      first.wanted?.sticky === true ? new Affinity(request, first, pages.isBehindProxy === true) : undefined
    const choose = (from: readonly Upstream[]): Upstream | undefined => affinity?.choose(from) ?? this.leastBusy(from)
    /** The instance that received the request and then disconnected. */
    let broken: Upstream | undefined
    let untilMs: number | undefined
    while (!request.socket.destroyed) {
      const service = namespace.services.get(first.name)
      const upstreams = service === undefined ? [] : this.upstreamsOf(service)
      if (upstreams.length === 0 || this.stop.signal.aborted || clock.monotonicMs() >= (untilMs ?? Infinity)) {
        throw broken === undefined ? outageOf(service ?? first, clock.wallMs()) : failureOf('broken', first.name)
      }
      const upstream =
        choose(upstreams.filter((one) => one !== broken && one.mayBeTried(outMs))) ??
        choose(upstreams.filter((one) => one.mayBeTried(roundMs)))
      const outcome =
        upstream === undefined
          ? 'unsent'
          : await this.sendBy(upstream, proxyOptions, affinity?.answerHeaders(upstream, upstreams))
      if (outcome === 'over') return
      const mayRepeat = outcome === 'broken' && safeMethods.has(request.method) && !hasBody(request)
      if (mayRepeat && broken === undefined) broken = upstream
      else if (outcome !== 'unsent') throw failureOf(outcome, first.name)
      untilMs ??= clock.monotonicMs() + reachMs
      if (upstream === undefined) await pause(scheduler, roundMs, this.stop.signal)
    }
  }

  private async sendBy(
    upstream: Upstream,
    proxyOptions: ProxyOptions,
    added: readonly string[] = [],
  ): Promise<Outcome> {
    upstream.inFlight++
    try {
      return await send(upstream, proxyOptions, added)
    } finally {
      upstream.inFlight--
    }
  }

  private upstreamsOf({ listening, lapsed, wanted }: KnownService): readonly Upstream[] {
    const sinceMs = this.options.clock.monotonicMs() - lapsedMs
    const useLapsed = listening.length === 0 && wanted?.running === true
    const reports = useLapsed ? lapsed.filter(({ atMs }) => atMs > sinceMs).map(({ report }) => report) : listening
    return reports.map((report) => {
      let upstream = this.upstreams.get(report)
      if (upstream === undefined) {
        upstream = new Upstream(this.upstreamOptions, report)
        this.upstreams.set(report, upstream)
      }
      return upstream
    })
  }

  /** Picks the instance with the fewest requests in flight; round-robin among equals. */
  private leastBusy(from: readonly Upstream[]): Upstream | undefined {
    let best: Upstream | undefined
    this.rotation = (this.rotation + 1) % 2 ** 30
    for (let at = 0; at < from.length; at++) {
      const upstream = from[(this.rotation + at) % from.length] as Upstream
      if (best === undefined || upstream.inFlight < best.inFlight) best = upstream
    }
    return best
  }

  close(): Promise<void> {
    this.stop.abort()
    return this.upstreamOptions.relays.close()
  }
}

/**
 * Checks access and returns the caller. It has no user for a public website, which may use `Authorization`
 * for its own logins.
 */
async function admitted({ callers }: Namespace, name: string, { request }: SiteRequest): Promise<Visitor> {
  if (await isGranted(() => callers.admit(undefined, name, siteEndpoint))) return {}
  const token = tokenOf(request.headers.authorization)
  return { token, user: await callers.admit(token, name, siteEndpoint) }
}

/** Breaks the connection of a WebSocket or an unfinished response when its caller loses access. */
function followVisitor(
  { callers }: Namespace,
  name: string,
  { request, response }: SiteRequest,
  visitor: Visitor,
): void {
  const { socket } = request
  const follow = (): void => {
    response.once(
      'close',
      callers.follow(visitor, name, siteEndpoint, () => socket.destroy()),
    )
  }
  // A pipelined response gets the socket after the earlier ones. Until then it is not told when the socket closes.
  if (response.socket === null) response.once('socket', follow)
  else follow()
}

function failureOf(outcome: Outcome, name: string): NitroError {
  if (outcome === 'stalled')
    return new HttpError('Timeout', { code: 'deadlineExceeded', status: 408 }, 'the request body stalled')
  if (outcome === 'late') return new NitroError('Timeout', `${name} did not answer in time`, { executed: 'maybe' })
  const what =
    outcome === 'garbled'
      ? `gave an answer that is no HTTP/1, or has more than ${maxHeaderSize >> 10} KiB of headers`
      : 'went away before it answered'
  return new NitroError('ConnectionClosed', `the instance of ${name} ${what}`, { executed: 'maybe' })
}
