/**
 * The listener of the Yjs gateway. It accepts y-websocket connections and puts each editor into the room for its token
 * and document.
 */
import type { IncomingMessage } from 'node:http'
import { WebSocketServer } from 'ws'
import type { WebSocket } from 'ws'
import { judgePage, securityOf } from '../../../../net/index.ts'
import { wsTransport } from '../../../../net/node.ts'
import type { HttpHandler, OpenPort, UpgradeHandler } from '../../../../net/node.ts'
import { refuse } from '../../../../net/sockets/ws-requests.ts'
import { atMost } from '../../../waiting/index.ts'
import type { GatewayOptions } from '../http/index.ts'
import { encryptionOf, listenOn, requireSecureAddress } from '../http/listening.ts'
import { closeWith } from './closing.ts'
import type { GatewayContext, Limits } from './context.ts'
import { Editor } from './editor.ts'
import { Logins } from './login.ts'
import { documentNameOf, pageRulesOf, tokenOf } from './requests.ts'

const defaultLimits: Limits = {
  connectionsMax: 10_000,
  documentsBytesMax: 64 << 20,
  messageBytesMax: 4 << 20,
  unsentBytesMax: 4 << 20,
}
const tickMs = 5_000
/** The close code of a server that shuts down. */
const goingAway = 1001

/** The options that mean the same as for the HTTP gateway. */
type CommonOptions = Pick<
  GatewayOptions,
  | 'listen'
  | 'ifInUse'
  | 'names'
  | 'allowOrigin'
  | 'certificate'
  | 'isBehindProxy'
  | 'signal'
  | 'clock'
  | 'scheduler'
  | 'logger'
>

export interface YjsGatewayOptions extends CommonOptions, Pick<GatewayContext, 'cluster' | 'hasIdentity'> {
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

  const limits = { ...defaultLimits, ...options.limits }
  const context: GatewayContext = { cluster, hasIdentity, copies: new Map(), limits, logger, scheduler }
  const logins = new Logins(context)
  const sockets = new WebSocketServer({ noServer: true, maxPayload: limits.messageBytesMax })
  const upgrade = upgradeHandler(options, sockets, (socket, request) => admit(context, logins, socket, request))

  let port: OpenPort | undefined
  const transport = wsTransport({
    scheduler,
    clock,
    logger,
    http: answerPlainRequest,
    upgrade,
    insecure: true,
    maxConnections: limits.connectionsMax,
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
    for (const editor of logins.editors()) editor.tick()
  }
  let timer = scheduler.after(tickMs, tick)

  const close = async (graceMs: number): Promise<void> => {
    timer.cancel()
    port?.stopAccepting()
    for (const socket of sockets.clients) socket.close(goingAway, 'the gateway stops')
    if (!logins.isEmpty) await atMost(scheduler, graceMs, logins.emptied())
    await listener.close()
  }
  return { address: listener.address, close }
}

const answerPlainRequest: HttpHandler = (_request, response) => {
  response.end('a gateway for y-websocket\n')
}

/** Refuses web pages that may not connect, and completes the WebSocket handshake for all other requests. */
function upgradeHandler(
  options: YjsGatewayOptions,
  sockets: WebSocketServer,
  onConnection: (socket: WebSocket, request: IncomingMessage) => void,
): UpgradeHandler {
  const pageRules = pageRulesOf(options)
  return (request, socket, head) => {
    const header = (name: string): string | undefined => request.headers[name]?.toString()
    const verdict = judgePage(pageRules, { header, isEncrypted: securityOf(socket) !== undefined })
    if (verdict.passes) sockets.handleUpgrade(request, socket, head, onConnection)
    else refuse(socket, 403, `${verdict.message}\n`)
  }
}

function admit(context: GatewayContext, logins: Logins, socket: WebSocket, request: IncomingMessage): void {
  // After a malformed frame, `ws` closes the WebSocket by itself.
  socket.on('error', () => undefined)
  try {
    const name = documentNameOf(request)
    const room = logins.loginOf(tokenOf(request)).roomOf(name)
    room.enter(new Editor(context, socket, room))
  } catch (error) {
    closeWith(socket, error)
  }
}
