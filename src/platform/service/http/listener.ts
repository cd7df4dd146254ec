/**
 * Assembles the HTTP listener of an app or gateway, which accepts service calls over HTTP/1, HTTP/2, WebSocket, Connect
 * and gRPC on one port.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { NitroError, readOrigin } from '../../../../base/index.ts'
import type { Clock, Scheduler } from '../../../../base/index.ts'
import type { HeaderList } from '../../../../net/http2/index.ts'
import { judgePage } from '../../../../net/index.ts'
import type { Http2Handler, HttpHandler, PageRules, TextSocketHandler } from '../../../../net/node.ts'
import { GrpcServer } from '../../../../net/grpc/index.ts'
import type { StreamInterceptor } from '../../../../net/grpc/index.ts'
import type { ServiceLimits } from '../api.ts'
import type { CallListener } from '../wire/inbound-call.ts'
import { Http1Connections } from './connections.ts'
import { Decompressor } from './decompress.ts'
import { GrpcCalls } from './grpc-calls.ts'
import { HttpCalls } from './http-calls.ts'
import { Http1Exchange } from './http1.ts'
import { Http1Bridge } from './http1-bridge.ts'
import type { Http1BridgeOptions } from './http1-bridge.ts'
import { Http2Exchange } from './http2.ts'
import { RequestRouter } from './router.ts'
import type { BuiltInRoute } from './router.ts'
import type { GrpcCatalog } from './standard/catalog.ts'
import { StandardServices } from './standard/services.ts'
import { socketCalls } from './websocket-calls.ts'
import { Targets } from './targets.ts'
import type { Directory, TargetFinder } from './targets.ts'
import type { CodecTypes } from './input.ts'

export interface HttpListenerOptions {
  /** Gets each call. */
  readonly take: CallListener
  readonly codecs: readonly CodecTypes[]
  readonly limits: ServiceLimits
  readonly clock: Clock
  readonly scheduler: Scheduler
  /** Finds endpoints by their names, with their schemas. */
  readonly directory: Directory
  /** Without it, gRPC's health check and reflection are not served. */
  readonly grpcCatalog?: GrpcCatalog | undefined
  /** Origins of web pages that may call. */
  readonly allowOrigin?: readonly string[] | undefined
  /** Names of this server besides `localhost` and its addresses, without ports. */
  readonly hosts?: readonly string[] | undefined
  /** Extra fields for the response to `GET /`, besides the services. */
  readonly home: () => Readonly<Record<string, unknown>>
  readonly isDraining: () => boolean
}

/** The handlers to pass to `wsTransport`, and methods to close their connections. */
export interface HttpListener {
  readonly http: HttpHandler
  readonly http2: Http2Handler
  /** The transport checks the origins of browsers, so pass {@link allowOrigins} to it as well. */
  readonly webSocket: TextSocketHandler
  readonly allowOrigins: ReadonlySet<string>
  /** Ends idle connections, and the others after their last answer. To be called when `isDraining` becomes true. */
  drain(): void
  /** Waits at most `limitMs` until the answers over HTTP/2 have been sent. */
  flush(limitMs: number): Promise<void>
  /** Ends everything at once. */
  close(): void
}

/** Creates the listener of an app. Throws `InvalidArgument` for an invalid origin. */
export function createHttpListener(options: HttpListenerOptions): HttpListener {
  const pages: PageRules = {
    allowOrigin: new Set((options.allowOrigin ?? []).map((origin) => readOrigin(origin, 'allowOrigin'))),
    hosts: new Set((options.hosts ?? []).map((host) => host.toLowerCase())),
  }
  const paths = new Map<string, BuiltInRoute>([
    ['/', async () => [200, await homeOf(options)]],
    ['/health', () => (options.isDraining() ? [503, { status: 'draining' }] : [200, { status: 'ok' }])],
  ])
  const listener = createBareListener({
    ...options,
    pages,
    paths,
    targets: new Targets(options.directory, options.clock),
  })
  const connections = new Http1Connections()
  return {
    ...listener,
    http: (request, response) => {
      connections.begin(request, response)
      listener.http(request, response)
    },
    drain: () => {
      connections.endIdle()
      listener.drain()
    },
  }
}

export interface BareListenerOptions extends Omit<HttpListenerOptions, 'directory' | 'allowOrigin' | 'hosts' | 'home'> {
  readonly pages: PageRules
  readonly paths: ReadonlyMap<string, BuiltInRoute>
  readonly targets: TargetFinder
  readonly interceptStream?: StreamInterceptor | undefined
  /**
   * The server's handler for HTTP/1, which then also gets the encrypted HTTP/2 requests that are not gRPC. In TLS the
   * server chooses the protocol before it knows the request, so all its routes must work in both.
   */
  readonly http1?: Http1BridgeOptions | undefined
}

/**
 * HTTP/2 for the visitors of websites. A ping waits behind a download, so the only sign of life from a slow reader is
 * that a write completes. Writes are therefore small.
 */
const websiteLimits = { outputBytes: 64 << 10 } as const

/**
 * Creates a listener for a server that also handles other requests on the same port. That server must close idle HTTP/1
 * connections itself.
 */
export function createBareListener(options: BareListenerOptions): HttpListener {
  const { clock, scheduler, limits, isDraining, pages, paths, grpcCatalog: catalog } = options
  const decompressor = new Decompressor(limits.messageBytesMax)
  const standard = catalog && new StandardServices({ catalog, scheduler, isDraining })
  const bridge = options.http1 && new Http1Bridge(options.http1, scheduler)
  const calls = new HttpCalls({ ...options, decompressor })
  const requests = new RequestRouter({ pages, calls, paths })
  const rpc = new GrpcCalls({
    ...options,
    standard,
    decompressor,
    checkOrigin: (headers) => rejectForeignOrigin(pages, headers),
  })
  const server = new GrpcServer({
    clock,
    scheduler,
    headOf: rpc.headOf,
    take: rpc.take,
    messageBytesMax: limits.messageBytesMax,
    limits: { streamUnsentBytes: limits.creditBytes, ...(bridge && websiteLimits) },
    interceptStream: options.interceptStream,
    other: (stream, peer) => {
      const exchange = new Http2Exchange(stream, peer, scheduler)
      exchange.continueIfExpected()
      if (bridge !== undefined && exchange.isEncrypted) bridge.answer(exchange)
      else requests.answer(exchange)
      return exchange.listener
    },
  })
  return {
    http: (request: IncomingMessage, response: ServerResponse) => {
      requests.answer(new Http1Exchange(request, response, { creditBytes: limits.creditBytes, isLast: isDraining }))
    },
    http2: (socket) => server.connection(socket),
    webSocket: socketCalls(options),
    allowOrigins: pages.allowOrigin,
    drain: () => {
      standard?.drain()
      server.drain()
    },
    flush: (limitMs) => server.whenSent(limitMs),
    close: () => {
      calls.close()
      server.close()
    },
  }
}

/**
 * Builds the response to `GET /`. An app returns full descriptions. A gateway has too many services and returns only
 * their names.
 */
async function homeOf({
  home,
  directory,
}: Pick<HttpListenerOptions, 'home' | 'directory'>): Promise<Record<string, unknown>> {
  const names = await directory.services()
  if (directory.own === undefined) return { ...home(), services: names }
  const services: unknown[] = []
  for (const name of names) services.push(await directory.describe(name))
  return { ...home(), services }
}

/**
 * gRPC clients send `te`, which no page can set, and no `Origin`, which browsers add to every POST. They may call by any
 * host name, since the rule for hosts only guards against pages.
 */
function rejectForeignOrigin(pages: PageRules, headers: HeaderList): void {
  const isProgram = headers.get('te') !== undefined && headers.get('user-agent')?.startsWith('Mozilla/') !== true
  if (isProgram && headers.get('origin') === undefined && headers.get('sec-fetch-site') === undefined) return
  const header = (name: string): string | undefined =>
    (name === 'host' ? headers.get(':authority') : undefined) ?? headers.get(name)
  const verdict = judgePage(pages, { header, isEncrypted: headers.get(':scheme') === 'https' })
  if (!verdict.passes) throw new NitroError('PermissionDenied', verdict.message)
}
