/** The port of the gateway: who gets in, and into which room. */
import type { IncomingMessage } from 'node:http'
import { WebSocketServer } from 'ws'
import type { WebSocket } from 'ws'
import { NitroError, readOrigin } from '../../../base/index.ts'
import { judgePage, securityOf } from '../../../net/index.ts'
import type { PageRules } from '../../../net/index.ts'
import { wsTransport } from '../../../net/node.ts'
import type { HttpHandler, OpenPort, UpgradeHandler } from '../../../net/node.ts'
import { refuse } from '../../../net/sockets/ws-requests.ts'
import { atMost } from '../../waiting/index.ts'
import type { GatewayOptions } from '../http/index.ts'
import { encryptionOf, listenOn, mustBeGuarded } from '../http/listening.ts'
import { Editor, closeWith } from './editor.ts'
import { Login } from './login.ts'
import type { House } from './room.ts'

const usualLimits = {
  connectionsMax: 10_000,
  documentsBytesMax: 64 << 20,
  messageBytesMax: 4 << 20,
  unsentBytesMax: 4 << 20,
}
const tickMs = 5_000

type AsHttp = 'listen' | 'ifInUse' | 'names' | 'allowOrigin' | 'certificate' | 'isBehindProxy' | 'signal'

export interface YjsGatewayOptions
  extends Pick<GatewayOptions, AsHttp | 'clock' | 'scheduler' | 'logger'>, Pick<House, 'cluster' | 'hasIdentity'> {
  readonly limits?: Partial<typeof usualLimits> | undefined
}

export interface YjsGateway {
  readonly address: string
  /** Sends the editors away, and takes at most `graceMs` to write what they have sent. */
  close(graceMs: number): Promise<void>
}

/** Resolves when the gateway listens. Throws `InvalidArgument`, `InsecureAddress`, `AddressInUse`. */
export async function startYjsGateway(options: YjsGatewayOptions): Promise<YjsGateway> {
  const { listen: address, cluster, certificate, hasIdentity, scheduler, clock, logger, ifInUse = 'fail' } = options
  const isEncrypted = certificate !== undefined || options.isBehindProxy === true
  mustBeGuarded(address, { isEncrypted, hasIdentity }, 'change every document')
  const [limits, pages] = [{ ...usualLimits, ...options.limits }, pageRulesOf(options)]
  const house: House = { cluster, hasIdentity, copies: new Map(), limits, logger, scheduler }
  const logins = new Map<string | undefined, Login>()
  const sockets = new WebSocketServer({ noServer: true, maxPayload: limits.messageBytesMax })
  let [port, emptied]: [OpenPort?, (() => void)?] = []

  const loginOf = (token: string | undefined): Login => {
    const login = new Login(house, token, () => {
      logins.delete(token)
      if (logins.size === 0) emptied?.()
    })
    logins.set(token, login)
    return login
  }
  const admit = (socket: WebSocket, request: IncomingMessage): void => {
    // After a malformed frame, `ws` ends the WebSocket by itself.
    socket.on('error', () => undefined)
    try {
      const [, token] = /^Bearer *, *([^ ,]+)$/.exec(request.headers['sec-websocket-protocol'] ?? '') ?? []
      const name = nameIn(request.url ?? '')
      const room = (logins.get(token) ?? loginOf(token)).roomOf(name)
      room.enter(new Editor(socket, room, limits.unsentBytesMax))
    } catch (error) {
      closeWith(socket, error)
    }
  }
  const upgrade: UpgradeHandler = (request, socket, head) => {
    const header = (name: string): string | undefined => request.headers[name]?.toString()
    const verdict = judgePage(pages, { header, isEncrypted: securityOf(socket) !== undefined })
    if (verdict.passes) sockets.handleUpgrade(request, socket, head, admit)
    else refuse(socket, 403, `${verdict.message}\n`)
  }
  const transport = wsTransport({
    scheduler,
    clock,
    http,
    upgrade,
    insecure: true,
    maxConnections: limits.connectionsMax,
    encryption: certificate && encryptionOf(address, certificate),
    opened: (one) => void (port = one),
  })
  const listener = await listenOn(options, transport, {
    address,
    ifInUse,
    signal: options.signal ?? new AbortController().signal,
  })
  let timer = scheduler.after(tickMs, function tick() {
    timer = scheduler.after(tickMs, tick)
    void cluster.review()
    for (const { rooms } of logins.values())
      for (const room of rooms.values()) for (const one of room.editors) one.tick()
  })
  const close = async (graceMs: number): Promise<void> => {
    timer.cancel()
    port?.stopAccepting()
    for (const socket of sockets.clients) socket.close(1001, 'the gateway stops')
    if (logins.size > 0) await atMost(scheduler, graceMs, new Promise<void>((resolve) => (emptied = resolve)))
    await listener.close()
  }
  return { address: listener.address, close }
}

const http: HttpHandler = (_request, response) => void response.end('a gateway for y-websocket\n')

function pageRulesOf({ names = [], allowOrigin = [], certificate, isBehindProxy }: YjsGatewayOptions): PageRules {
  const has = (host: string): boolean =>
    names.some((name) => name.toLowerCase() === host) || certificate?.().covers(host) === true
  const origins = new Set(allowOrigin.map((origin) => readOrigin(origin, '--allow-origin')))
  return { allowOrigin: origins, isBehindProxy, hosts: { has }, option: '--allow-origin', hostsOption: '--server-name' }
}

function nameIn(url: string): string {
  const path = url.slice(1).replace(/\?.*/, '')
  if (path === '') throw new NitroError('InvalidArgument', 'the path names no document: give y-websocket a room name')
  try {
    return decodeURIComponent(path)
  } catch {
    throw new NitroError('InvalidArgument', "the path is the document's name, in which % is written as %25")
  }
}
