/** Assembles the etcd v3 API of one node. Its services use the node's engine and are served over gRPC and JSON. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { Logger } from '../../../../base/index.ts'
import type { RequestHandler } from '../../../../net/http2/index.ts'
import type { TextSocketHandler } from '../../../../net/node.ts'
import { GrpcServer } from '../../../../net/grpc/index.ts'
import { atMost, pause } from '../../../waiting/index.ts'
import { Startup } from './node/startup.ts'
import { CallCounts } from './rpc/call-counts.ts'
import type { MethodCounts } from './rpc/call-counts.ts'
import { authService } from './services/auth.ts'
import { Backend } from './node/backend.ts'
import type { BackendOptions } from './node/backend.ts'
import { headOf } from './rpc/call-head.ts'
import { clusterService } from './services/cluster.ts'
import { Dispatcher } from './rpc/dispatcher.ts'
import { electionService } from './services/election.ts'
import { healthService } from './services/health.ts'
import { JsonGateway } from './json/json-gateway.ts'
import { kvService } from './services/kv.ts'
import { leaseService } from './services/lease.ts'
import { lockService } from './services/lock.ts'
import { maintenanceService } from './services/maintenance.ts'
import { OpeningWatches } from './services/opening-watches.ts'
import type { Method } from './rpc/methods.ts'
import { watchService } from './services/watch.ts'

export interface EtcdGatewayOptions extends BackendOptions {
  /** Gets unexpected errors. */
  readonly logger: Logger
  /** Handles GET requests on HTTP/2 connections, which are not gRPC calls. */
  readonly http?: RequestHandler
  /** Origins of web pages that may use the JSON form. Default: none. */
  readonly allowOrigins?: ReadonlySet<string>
  /**
   * The idle time in milliseconds after which watchers that asked for it get a progress notification. Default: ten
   * minutes, as in etcd.
   */
  readonly watchProgressMs?: number | undefined
}

const defaultWatchProgressMs = 600_000
const drainCheckMs = 10

export interface EtcdGateway {
  /** Takes over an HTTP/2 connection from its first byte on. */
  connection(socket: Socket): void
  /** Answers an HTTP/1 request whose path begins with `/v3/`. */
  request(request: IncomingMessage, response: ServerResponse): void
  /** Takes WebSockets at the same paths. Each message is one JSON object. */
  readonly webSocket: TextSocketHandler
  /** The calls so far. */
  calls(): readonly MethodCounts[]
  /** Sends the clients to other members, and waits for the calls that they have begun, for at most `limitMs`. */
  drain(limitMs: number): Promise<void>
  /** Ends every HTTP/2 connection. */
  close(): void
}

/** Makes the gateway of a node. The node need not be open yet; until it is, gRPC waits and JSON gets `Unavailable`. */
export function etcdGateway(options: EtcdGatewayOptions): EtcdGateway {
  const backend = new Backend(options, (peer) => {
    server.drainConnection(peer)
    json.drainConnection(peer)
  })
  const progressMs = options.watchProgressMs ?? defaultWatchProgressMs
  const methods = methodsOf(backend, progressMs)
  const { clock, scheduler, logger } = options
  const counts = new CallCounts(methods)
  const dispatcher = new Dispatcher({
    methods,
    clock,
    scheduler,
    logger,
    counts,
    hasLeader: () => backend.hasLeader,
    leaseIds: () => backend.leaseIds,
    loadLeaseIds: (timeoutMs) => backend.loadLeaseIds(timeoutMs),
  })
  const server = new GrpcServer({ clock, scheduler, headOf, take: dispatcher.take, http: options.http })
  const json = new JsonGateway({ methods, dispatcher, scheduler, allowOrigins: options.allowOrigins })
  const startup = new Startup(options, (socket) => server.connection(socket))
  return {
    connection: (socket) => (dispatcher.isDraining ? void socket.destroy() : startup.take(socket)),
    request: json.request,
    webSocket: json.webSocket,
    calls: () => counts.all,
    async drain(limitMs) {
      dispatcher.isDraining = true
      startup.close()
      server.drain()
      // Calls arrive until the clients have read the GOAWAY. A client that hangs must leave time for those of the others.
      await atMost(scheduler, limitMs / 4, server.roundTrip())
      for (let leftMs = limitMs / 2; counts.hasShortCalls && leftMs > 0; leftMs -= drainCheckMs)
        await pause(scheduler, drainCheckMs)
      // Breaking a connection can discard answers that its client has not read yet.
      await atMost(scheduler, limitMs / 4, server.roundTrip())
    },
    close: () => {
      startup.close()
      dispatcher.close()
      server.close()
    },
  }
}

function methodsOf(backend: Backend, progressMs: number): readonly Method[] {
  const opening = new OpeningWatches(backend.scheduler)
  return [
    ...kvService(backend),
    ...leaseService(backend),
    ...watchService(backend, { progressMs, opening }),
    ...clusterService(backend),
    ...maintenanceService(backend),
    ...authService(backend),
    ...lockService(backend),
    ...electionService(backend),
    ...healthService(backend),
  ].map((method) => opening.ordered(method))
}
