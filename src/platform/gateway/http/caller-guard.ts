/** Applies the limits of callers before requests are routed, and refuses each in its own protocol. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { Scheduler } from '../../../../base/index.ts'
import { GrpcWire, RpcError, isRpc } from '../../../../net/grpc/index.ts'
import type { Http2Stream, StreamListener } from '../../../../net/http2/index.ts'
import { hostNameOf, judgePage, pageHeaders } from '../../../../net/index.ts'
import type { PageRules } from '../../../../net/index.ts'
import {
  Http1Exchange,
  Http2Exchange,
  HttpError,
  defaultLimits,
  headerOf,
  noHeaders,
  sendError,
} from '../../service/gateway.ts'
import type { Domains } from './catalog/domains.ts'
import type { Router } from './router.ts'
import { responseOn } from './sites/request.ts'
import type { Traffic } from './traffic.ts'
import type { CallerLimiter, LimitName, Refusal, Verdict } from './limits/limiter.ts'

export type Http1Handlers = Pick<Router, 'http' | 'upgrade'>

export interface GuardOptions {
  readonly limiter: CallerLimiter
  readonly scheduler: Scheduler
  readonly pages: PageRules
  readonly domains: Domains
  readonly traffic: Traffic
}

const messages: Readonly<Record<LimitName, string>> = {
  rate: 'too many requests from your address; try again later',
  connections: 'too many connections from your address',
  requests: 'too many open requests from your address',
}

export class CallerGuard {
  private readonly options: GuardOptions

  constructor(options: GuardOptions) {
    this.options = options
  }

  readonly admitConnection = (socket: Socket): boolean => this.options.limiter.admitConnection(socket)

  /** Returns handlers that pass on only the requests within the limits. */
  before(router: Http1Handlers): Http1Handlers {
    const { limiter, traffic } = this.options
    const admit = (request: IncomingMessage): Verdict =>
      limiter.admitRequest(request.socket, headerOf(request, 'x-forwarded-for'))
    return {
      http: (request, response) => {
        if (this.isProbe(request.method, request.url, (name) => headerOf(request, name)))
          return router.http(request, response)
        const { refusal, release } = admit(request)
        if (refusal !== undefined) return this.refuseHttp1(request, response, refusal)
        if (release !== undefined) traffic.begin(request, response, release)
        router.http(request, response)
      },
      upgrade: (request, socket, head, next) => {
        const { refusal, release } = admit(request)
        if (refusal !== undefined) return this.refuseHttp1(request, responseOn(request, socket), refusal)
        if (release !== undefined) socket.once('close', release)
        router.upgrade(request, socket, head, next)
      },
    }
  }

  /** Answers an HTTP/2 request that is over a limit. Returns undefined for all others. */
  readonly interceptStream = (stream: Http2Stream, peer: Duplex): StreamListener | undefined => {
    const { limiter, scheduler } = this.options
    const header = (name: string): string | undefined => stream.headers.get(name)
    if (this.isProbe(header(':method'), header(':path'), header)) return undefined
    // Some proxies add a header of their own in place of appending to the caller's.
    const forwarded = stream.headers.fields.filter(({ name }) => name === 'x-forwarded-for')
    const { refusal, release } = limiter.admitRequest(peer, forwarded.map(({ value }) => value).join())
    if (release !== undefined) stream.whenClosed(release)
    if (refusal === undefined) return undefined
    if (isRpc(stream.headers)) return refuseGrpc(stream, refusal)
    const exchange = new Http2Exchange(stream, peer, scheduler)
    this.refuse(exchange, refusal)
    return exchange.listener
  }

  /** A health check may share its address with callers, and must not fail because of them. */
  private isProbe(
    method: string | undefined,
    url: string | undefined,
    header: (name: string) => string | undefined,
  ): boolean {
    if ((url !== '/livez' && url !== '/readyz') || (method !== 'GET' && method !== 'HEAD')) return false
    const host = header(':authority') ?? header('host') ?? ''
    const website = this.options.domains.at(hostNameOf(host.toLowerCase()) ?? '')
    return website === undefined && header('micro-endpoint') === undefined
  }

  private refuseHttp1(request: IncomingMessage, response: ServerResponse, refusal: Refusal): void {
    const isLast = (): boolean => refusal.limit === 'connections' || this.options.traffic.isDraining
    this.refuse(new Http1Exchange(request, response, { creditBytes: defaultLimits.creditBytes, isLast }), refusal)
  }

  private refuse(exchange: Http1Exchange | Http2Exchange, { limit, retryAfterMs }: Refusal): void {
    const header = (name: string): string | undefined => exchange.header(name)
    const verdict = judgePage(this.options.pages, { header, isEncrypted: exchange.isEncrypted })
    const page = verdict.passes ? verdict.page : undefined
    const cors = page === undefined ? {} : { ...pageHeaders(page), 'access-control-expose-headers': 'retry-after' }
    const error = new HttpError('Overloaded', { code: 'resourceExhausted', status: 429 }, messages[limit], {
      'retry-after': String(Math.ceil(retryAfterMs / 1_000)),
    })
    const isConnect = header('connect-protocol-version') !== undefined
    sendError(exchange, { 'x-content-type-options': 'nosniff', ...cors }, error, noHeaders, isConnect)
  }
}

/** Clients with a retry policy wait for as long as the trailer says. */
function refuseGrpc(stream: Http2Stream, { limit, retryAfterMs }: Refusal): StreamListener {
  const wire = new GrpcWire(stream, defaultLimits.messageBytesMax)
  const pushback = ['grpc-retry-pushback-ms', String(Math.ceil(retryAfterMs))] as const
  wire.finish(new RpcError('resourceExhausted', messages[limit]), [pushback])
  return wire
}
