/** The listener of the Yjs gateway. It accepts connections of y-websocket and Hocuspocus, and keeps their time. */
import type { IncomingMessage } from 'node:http'
import { WebSocketServer } from 'ws'
import { NitroError, silentMetrics } from '../../../../base/index.ts'
import type { Metrics } from '../../../../base/index.ts'
import { wsTransport } from '../../../../net/node.ts'
import type { HttpHandler, OpenPort, UpgradeHandler } from '../../../../net/node.ts'
import { atMost } from '../../../waiting/index.ts'
import { CallerLimiter } from '../http/index.ts'
import type { GatewayOptions, Rate } from '../http/index.ts'
import { encryptionOf, listenOn, requireSecureAddress } from '../http/listening.ts'
import { Admission } from './admission.ts'
import { closeCodes } from './closing.ts'
import { Connection, EditorSocket } from './connection.ts'
import type { GatewayContext, Limits } from './context.ts'
import type { Copy } from './copy.ts'
import { GcChoice } from './gc-choice.ts'
import { Logins } from './login.ts'
import { RefusalLog } from './refusal-log.ts'
import { pageRulesOf } from './requests.ts'
import { Threads } from './threads.ts'
import type { Thread } from './threads.ts'

const defaultLimits: Limits = {
  connectionsMax: 10_000,
  documentsPerConnectionMax: 1_000,
  smallBytesMax: 1 << 20,
  documentsBytesMax: 64 << 20,
  largeDocumentsBytesMax: 256 << 20,
  messageBytesMax: 64 << 20,
  partBytes: 1 << 20,
  unsentBytesMax: 4 << 20,
}
const documentThreadsMax = 8
const foldThreadsMax = 2
const tickMs = 5_000

/** The options that mean the same as for the HTTP gateway. */
type CommonOptions = Pick<
  GatewayOptions,
  | 'client'
  | 'listen'
  | 'ifInUse'
  | 'names'
  | 'allowOrigin'
  | 'certificate'
  | 'isBehindProxy'
  | 'callerLimits'
  | 'signal'
  | 'clock'
  | 'scheduler'
  | 'logger'
>

export interface YjsGatewayOptions extends CommonOptions, Pick<GatewayContext, 'cluster' | 'hasIdentity'> {
  /** Starts a worker thread that runs `worker.ts`. */
  readonly startThread: () => Thread
  /** False keeps the content of deleted items, which snapshots of Yjs need, and makes all gateways of the cluster keep it. Default true. */
  readonly gc?: boolean | undefined
  /** The rate at which the requests and edits of one connection are handled. Default: no limit. */
  readonly editorRate?: Rate | undefined
  readonly metrics?: Metrics | undefined
  readonly limits?: Partial<Limits> | undefined
}

export interface YjsGateway {
  readonly address: string
  /** Disconnects the editors, and takes at most `graceMs` to write what they have sent. */
  close(graceMs: number): Promise<void>
}

/** Resolves when the gateway listens. Throws `InvalidArgument`, `InsecureAddress`, `AddressInUse`. */
export async function startYjsGateway(options: YjsGatewayOptions): Promise<YjsGateway> {
  const { listen: address, cluster, certificate, hasIdentity, scheduler, clock, logger, ifInUse = 'fail' } = options
  const isEncrypted = certificate !== undefined || options.isBehindProxy === true
  requireSecureAddress(address, { isEncrypted, hasIdentity }, 'change every document')

  const context = contextOf(options)
  await context.gcChoice.refresh()
  const logins = new Logins(context)
  const connections = new Map<EditorSocket, Connection>()
  const limiter = limiterOf(options, context)
  const admission = new Admission(context, pageRulesOf(options), limiter)
  const upgrade = upgradeHandler(context, logins, admission, connections)

  let port: OpenPort | undefined
  const transport = wsTransport({
    scheduler,
    clock,
    logger,
    http: answerPlainRequest,
    upgrade,
    insecure: true,
    maxConnections: context.limits.connectionsMax,
    admitConnection: limiter && ((socket) => limiter.admitConnection(socket)),
    encryption: certificate && encryptionOf(address, certificate),
    opened: (openPort) => {
      port = openPort
    },
  })
  const signal = options.signal ?? new AbortController().signal
  const listener = await listenOn(options, transport, { address, ifInUse, signal })

  const tick = (): void => {
    timer = scheduler.after(tickMs, tick)
    void cluster.review()
    void context.gcChoice.refresh()
    for (const connection of connections.values()) connection.tick()
    setGauges(context, [...connections.values()])
  }
  let timer = scheduler.after(tickMs, tick)

  const close = async (graceMs: number): Promise<void> => {
    timer.cancel()
    port?.stopAccepting()
    for (const socket of connections.keys()) socket.close(closeCodes.goingAway, 'the gateway stops')
    if (!logins.isEmpty) await atMost(scheduler, graceMs, logins.emptied())
    await listener.close()
    context.threads.documents.close()
    context.threads.folds.close()
  }
  return { address: listener.address, close }
}

function contextOf(options: YjsGatewayOptions): GatewayContext {
  const { cluster, hasIdentity, editorRate, startThread, clock, logger, scheduler } = options
  const copies = new Map<string, Copy>()
  const onChange = (): void => {
    for (const copy of copies.values()) copy.fail(new NitroError('Unavailable', 'the choice of --no-gc has changed'))
  }
  return {
    cluster,
    hasIdentity,
    gcChoice: new GcChoice({ store: options.client.store, wantsGc: options.gc ?? true, logger, onChange }),
    editorRate,
    copies,
    overdue: new Map(),
    threads: {
      documents: new Threads(startThread, documentThreadsMax),
      folds: new Threads(startThread, foldThreadsMax),
    },
    limits: { ...defaultLimits, ...options.limits },
    clock,
    logger,
    refusals: new RefusalLog(clock, logger),
    metrics: options.metrics ?? silentMetrics,
    scheduler,
  }
}

function limiterOf(options: YjsGatewayOptions, { metrics }: GatewayContext): CallerLimiter | undefined {
  const { callerLimits, clock, scheduler, logger, isBehindProxy = false } = options
  const refused = (): void => metrics.add('nitrostate_yjs_callers_limited_total')
  return callerLimits && new CallerLimiter(callerLimits, { clock, scheduler, logger, isBehindProxy, refused })
}

const answerPlainRequest: HttpHandler = (_request, response) => {
  response.end('a gateway for y-websocket and Hocuspocus\n')
}

/** Completes the WebSocket handshake of each request that is admitted, and lists its connection while that is open. */
function upgradeHandler(
  context: GatewayContext,
  logins: Logins,
  admission: Admission,
  connections: Map<EditorSocket, Connection>,
): UpgradeHandler {
  const maxPayload = context.limits.messageBytesMax
  const server = new WebSocketServer({ noServer: true, clientTracking: false, maxPayload, WebSocket: EditorSocket })
  const add = (socket: EditorSocket, request: IncomingMessage): void => {
    connections.set(socket, new Connection(context, logins, socket, request))
    socket.on('close', () => connections.delete(socket))
  }
  return (request, socket, head) => {
    if (admission.admit(request, socket)) server.handleUpgrade(request, socket, head, add)
  }
}

function setGauges({ copies, metrics, threads }: GatewayContext, connections: readonly Connection[]): void {
  const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0)
  metrics.set('nitrostate_yjs_connections', connections.length)
  metrics.set('nitrostate_yjs_editors', sum(connections.map(({ editors }) => editors.size)))
  metrics.set('nitrostate_yjs_documents', copies.size)
  metrics.set('nitrostate_yjs_documents_bytes', sum([...copies.values()].map(({ sizeBytes }) => sizeBytes)))
  metrics.set('nitrostate_yjs_threads', threads.documents.count + threads.folds.count)
}
