/**
 * The WebSocket transport: links at `/v1/link`. The same port takes plain HTTP/1 requests and HTTP/2 connections; the first bytes of a
 * connection tell which of the two it speaks.
 *
 * Requests that carry an `Origin` header come from web pages and are refused, so that no page a user visits can talk
 * to a node on the loopback address. Pages that the operator lists may open WebSockets, and links to nodes.
 */
import type { IncomingMessage, Server } from 'node:http'
import { connect, createServer as createSocketServer } from 'node:net'
import type { Server as SocketServer, Socket } from 'node:net'
import type { ServerOptions } from 'ws'
import {
  NitroError,
  OptionRules,
  messageOf,
  systemClock,
  systemScheduler,
  type Clock,
  type Logger,
  type Scheduler,
} from '../../base/index.ts'
import { formatAddress } from '../link/address.ts'
import { Admission } from './admission.ts'
import { bind, mustBeSafe, socketAddressOf } from './bind.ts'
import { noteSecurity, securityOf } from '../link/encryption.ts'
import type { Encryption, HandshakeCounts } from '../link/encryption.ts'
import { isUrl, linkPath, readEndpoint } from '../link/endpoint.ts'
import { Arena } from './outbox.ts'
import { needsPace, ParseBudget, PacedSocket } from './paced-socket.ts'
import { parseProxiedPath } from '../link/proxied-link.ts'
import { detectProtocol } from './detect-protocol.ts'
import {
  defaultLinkLimits,
  dialRules,
  listenRules,
  type Link,
  type ListenOptions,
  type Listener,
  type Transport,
} from '../link/transport.ts'
import { notFound, offersWebSocket, refuse, requestServer, withAdmission, type HttpHandler } from './ws-requests.ts'
import type { TlsDialer, TlsListener } from './tls.ts'
import type { TextSocketHandler } from './text-socket.ts'
import { upgradeRefusal } from '../link/cross-origin.ts'
import { dial } from './ws-dial.ts'
import { textSocket } from './ws-texts.ts'
import { isWsLoaded, loadWs, loadedWs } from './ws-loader.ts'
import { WsLink } from './wslink.ts'
import { closeTimeoutMs, type LinkSettings, plainRefused } from './wslink-options.ts'

const transportRules = new OptionRules<WsTransportOptions>({
  scheduler: 'any',
  insecure: 'truthy',
  encryption: 'any',
  clock: 'any',
  http: 'any',
  webSocket: 'any',
  upgrade: 'any',
  opened: 'any',
  allowOrigins: 'any',
  linksPages: 'truthy',
  http2: 'any',
  prefersHttp2: 'boolean',
  maxFrameBytes: 'numeric',
  maxBufferedBytes: 'numeric',
  maxConnections: 'numeric',
  takesProvisionalLinks: 'truthy',
  connectionRefused: 'function',
  admitConnection: 'function',
  logger: 'any',
  keepaliveMs: 'numeric',
  headersTimeoutMs: 'numeric',
})

/** Takes over a connection that speaks HTTP/2, from its first byte. When the listener closes, the connection ends in any case. */
export type Http2Handler = (socket: Socket) => void

/**
 * Handles a WebSocket upgrade, and must check its origin. It either keeps the connection or calls `next` to pass it to
 * `webSocket`.
 */
export type UpgradeHandler = (request: IncomingMessage, socket: Socket, head: Buffer, next: () => void) => void

/** A port that is listened on. */
export interface OpenPort {
  connections(): number
  /** Releases the port. Existing connections stay open until the listener closes. */
  stopAccepting(): void
}

/** Options of {@link wsTransport}. */
export interface WsTransportOptions {
  /** Default: the system's timers. */
  readonly scheduler?: Scheduler | undefined
  /** Allows listening beyond loopback without encryption. */
  readonly insecure?: boolean | undefined
  /** How connections are encrypted. Default: they are plain. */
  readonly encryption?: Encryption | undefined
  /** Default: the system's clock. */
  readonly clock?: Pick<Clock, 'monotonicMs'> | undefined
  /** Answers plain requests. Without it every plain request is answered 404. */
  readonly http?: HttpHandler | undefined
  /** Takes WebSockets that are not links. Without it they are refused. */
  readonly webSocket?: TextSocketHandler | undefined
  /** Runs before `webSocket`. If it is set, the port serves no links and `allowOrigins` is ignored. */
  readonly upgrade?: UpgradeHandler | undefined
  /** Gets each port that is opened. */
  readonly opened?: ((port: OpenPort) => void) | undefined
  /** Origins of web pages that may open these WebSockets. Default: none. */
  readonly allowOrigins?: ReadonlySet<string> | undefined
  /**
   * Whether these pages may open links, and gateways may proxy links. The code that accepts a link must then check
   * `Link.page` and `Link.passed`.
   */
  readonly linksPages?: boolean | undefined
  /** Takes connections that begin as HTTP/2. Without it they are closed. */
  readonly http2?: Http2Handler | undefined
  /** Whether a program that offers both in TLS gets HTTP/2, which gRPC needs, instead of HTTP/1.1. Default false. */
  readonly prefersHttp2?: boolean | undefined
  /** Default 8 MiB. */
  readonly maxFrameBytes?: number
  /** Default 32 MiB. */
  readonly maxBufferedBytes?: number
  /**
   * The most connections of one listener, links included; further connections are closed at once. Without it, a listener
   * is full at 16,384. It is also full when file descriptors run short. A full listener answers only probes.
   */
  readonly maxConnections?: number
  /** Whether a full listener still accepts WebSocket links. The code that accepts a link must then check `Link.provisional`. */
  readonly takesProvisionalLinks?: boolean | undefined
  /** Called for each connection that is refused because there are too many. */
  readonly connectionRefused?: (() => void) | undefined
  /** Gets each new connection before anything is read from it. If it returns false, the connection is closed. */
  readonly admitConnection?: ((socket: Socket) => boolean) | undefined
  /** Gets a warning, at most once a minute, while connections are refused. */
  readonly logger?: Pick<Logger, 'warn'> | undefined
  /** After this much silence a ping is sent; after three times this the link ends. Default 5,000. */
  readonly keepaliveMs?: number
  /** Time a connection has to send its whole request head. Default 10,000. */
  readonly headersTimeoutMs?: number
}

/** All links of a process write to the same memory, because it is then mostly still in the processor's cache. */
const arena = new Arena()

/** Returns the link settings for these options, with defaults filled in. */
export function linkSettings(options: WsTransportOptions): LinkSettings {
  return {
    limits: {
      maxFrameBytes: options.maxFrameBytes ?? defaultLinkLimits.maxFrameBytes,
      maxBufferedBytes: options.maxBufferedBytes ?? defaultLinkLimits.maxBufferedBytes,
    },
    scheduler: options.scheduler ?? systemScheduler,
    arena,
    keepaliveMs: options.keepaliveMs ?? 5_000,
  }
}

/** Makes the transport. It holds no resources until it listens or dials. */
export function wsTransport(options: WsTransportOptions = {}): Transport {
  transportRules.check(options, 'a transport')
  const settings = linkSettings(options)
  const { encryption } = options
  let tls: Promise<TlsDialer> | undefined
  return {
    listen: (address, accept, listenOptions) => listen(address, accept, options, settings, listenOptions),
    async dial(address, dialOptions) {
      dialRules.check(dialOptions, 'dial')
      const target = isUrl(address) ? readEndpoint(address) : socketAddressOf(address)
      if (!isWsLoaded()) await loadWs()
      if (!('host' in target)) return dial(address, dialOptions, settings, () => connect(target))
      const node = formatAddress(target.host, target.port)
      const plain = encryption?.dials(node) ?? 'only'
      if (encryption === undefined || plain === 'only') return dial(address, dialOptions, settings)
      const isSecure = 'isSecure' in target ? target.isSecure : undefined
      if (isSecure === false && plain === 'also') return dial(address, dialOptions, settings)
      if (isSecure === false) throw plainTextError(address)
      tls ??= loadTls(encryption).then(({ TlsDialer }) => TlsDialer.of(encryption))
      const secured = await (await tls).dial(node, dialOptions, settings.scheduler)
      if (secured !== undefined) return dial(address, dialOptions, settings, () => secured.socket, secured.security)
      if (plain === 'also' && isSecure === undefined) return dial(address, dialOptions, settings)
      throw new NitroError('Unavailable', `cannot reach ${address}: it does not speak TLS`, { details: { address } })
    },
  }
}

function plainTextError(address: string): NitroError {
  const message = `${address} asks for plain text, which this end does not speak: begin the address with wss://`
  return new NitroError('EncryptionRequired', message, { details: { address } })
}

async function listen(
  address: string,
  accept: (link: Link) => void,
  options: WsTransportOptions,
  settings: LinkSettings,
  listenOptions: ListenOptions | undefined,
): Promise<Listener> {
  listenRules.check(listenOptions, 'listen')
  const target = socketAddressOf(address)
  const { scheduler } = settings
  const { prefersHttp2 } = options
  // Bytes in a Unix socket never leave the machine.
  const encryption = 'path' in target ? undefined : options.encryption
  mustBeSafe(target, address, options)
  if (!isWsLoaded()) await loadWs()
  const timeoutMs = options.headersTimeoutMs ?? 10_000
  const admission = new Admission({ ...options, scheduler })
  const server = requestServer({ scheduler, http: withAdmission(admission, options.http ?? notFound), timeoutMs })
  const pace = new ParseBudget(scheduler)
  const { sockets } = admission
  /** Connections that were handed over to another protocol's code. */
  const handed = new Set<Socket>()
  const links = new Set<Link>()
  const hand = (socket: Socket): void => {
    handed.add(socket)
    socket.once('close', () => handed.delete(socket))
  }
  const http2 = options.http2 ?? ((socket) => socket.destroy())
  const plainSockets = new Set<Socket>()
  let tls: Promise<TlsListener | undefined> | undefined
  let hasWarned = false
  let handshakes: HandshakeCounts = { done: 0, waiting: 0 }
  const secure = async (by: Encryption, socket: Socket, first: Buffer): Promise<void> => {
    tls ??= loadTls(by).then(
      (loaded) => {
        const clock = options.clock ?? systemClock
        const secured = (one: Socket): void => take(one, true)
        const made = new loaded.TlsListener({ encryption: by, clock, scheduler, timeoutMs, secured, prefersHttp2 })
        handshakes = made
        return made
      },
      (error: unknown) => {
        // For example, the package was replaced under this process. That must not let a connection end the process.
        if (!hasWarned)
          options.logger?.warn(
            { reason: messageOf(error) },
            'encrypted connections are refused, because TLS could not be set up',
          )
        hasWarned = true
        tls = undefined
        return undefined
      },
    )
    const listener = await tls
    if (listener === undefined) socket.destroy()
    else listener.take(socket, first)
  }
  const take = (socket: Socket, isSecure: boolean): void => {
    const plain = encryption?.accepts() ?? 'only'
    const isRefused = plain === 'never' && !isSecure
    const isPlain = (): void => {
      if (isSecure || encryption === undefined) return
      plainSockets.add(socket)
      socket.once('close', () => plainSockets.delete(socket))
    }
    const http1 = (first: Buffer): void => {
      isPlain()
      if (isRefused) refuse(socket, plainRefused, 'this port takes no plain text: use https\n')
      else server.emit('connection', needsPace(first) ? paced(socket, pace) : socket)
    }
    const other = (): void => {
      // Only HTTP/1 still answers on a connection whose other end has stopped sending.
      socket.allowHalfOpen = false
      isPlain()
      hand(socket)
      const tooMany = admission.provisionalOf(socket)?.refuse()
      if (isRefused || tooMany !== undefined) socket.destroy()
      else http2(socket)
    }
    const begin = (first: Buffer): void => void secure(encryption as Encryption, socket, first)
    const takesTls = !isSecure && plain !== 'only'
    detectProtocol(socket, { scheduler, timeoutMs, http1, http2: other, tls: takesTls ? begin : undefined })
  }
  const socketServer = createSocketServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
    if (options.admitConnection?.(socket) === false) socket.destroy()
    else if (admission.accept(socket)) take(socket, false)
  })
  handleUpgrades(server, settings, {
    link: (link, socket) => {
      links.add(link)
      socket.once('close', () => links.delete(link))
      accept(link)
    },
    webSocket: options.webSocket,
    upgrade: options.upgrade,
    allowOrigins: options.allowOrigins,
    linksPages: options.linksPages,
    handed: hand,
    admission,
    takesProvisionalLinks: options.takesProvisionalLinks,
  })
  try {
    const bound = await bind(socketServer, target, address, listenOptions)
    options.opened?.({ connections: () => sockets.size, stopAccepting: () => void socketServer.close() })
    encryption?.listening?.({
      plainConnections: () => plainSockets.size,
      endPlain: () => plainSockets.forEach((socket) => socket.destroy()),
      handshakes: () => handshakes,
    })
    return { address: bound, close: () => shut(socketServer, server, { links, sockets, handed }, scheduler) }
  } catch (error) {
    server.close()
    throw error
  }
}

/** The handlers for upgraded connections. */
export interface UpgradeHandlers {
  readonly link: (link: Link, socket: Socket) => void
  readonly webSocket?: TextSocketHandler | undefined
  readonly upgrade?: UpgradeHandler | undefined
  readonly allowOrigins?: ReadonlySet<string> | undefined
  readonly linksPages?: boolean | undefined
  /** What links call the other end of a Unix socket. */
  readonly remote?: string
  /** Gets each connection that `webSocket` takes. */
  readonly handed?: (socket: Socket) => void
  readonly admission?: Admission
  readonly takesProvisionalLinks?: boolean | undefined
}

function paced(socket: Socket, pace: ParseBudget): PacedSocket {
  const one = new PacedSocket(socket, pace)
  const security = securityOf(socket)
  if (security !== undefined) noteSecurity(one, security)
  return one
}

/** Loads the TLS module and prepares the credentials. Called for the first encrypted connection. */
export async function loadTls(encryption: Encryption): Promise<typeof import('./tls.ts')> {
  const [loaded] = await Promise.all([import('./tls.ts'), encryption.prepare?.()])
  return loaded
}

const noOrigins: ReadonlySet<string> = new Set()

/** Accepts a server's requests for WebSockets: makes links of them, or WebSockets for `webSocket`. */
export function handleUpgrades(server: Server, settings: LinkSettings, handlers: UpgradeHandlers): void {
  const { link, webSocket, upgrade, allowOrigins = noOrigins, linksPages = false, handed } = handlers
  // `ws` has the option `closeTimeout`, but its type declarations lack it.
  const wsOptions: ServerOptions & { closeTimeout: number } = {
    noServer: true,
    clientTracking: false,
    perMessageDeflate: false,
    maxPayload: settings.limits.maxFrameBytes,
    closeTimeout: closeTimeoutMs,
  }
  const { WebSocketServer } = loadedWs()
  const wsServer = new WebSocketServer(wsOptions)
  wsServer.on('wsClientError', (_error, socket) => refuse(socket, 400))
  server.on('upgrade', (request, duplex, head) => {
    const socket = duplex instanceof PacedSocket ? duplex.release() : (duplex as Socket)
    if (!offersWebSocket(request)) {
      server.emit('connection', asPlain(request, socket, head))
      socket.resume()
      return
    }
    // Until `ws` takes the socket over, a reset must not become an uncaught error.
    const ignore = (): void => {}
    socket.on('error', ignore)
    const provisional = handlers.admission?.provisionalOf(socket)
    if (provisional !== undefined && !(handlers.takesProvisionalLinks && request.url === linkPath)) {
      return refuse(socket, 503, `${provisional.refuse().message}\n`)
    }
    if (upgrade !== undefined) {
      handed?.(socket)
      return upgrade(request, socket, head, () => {
        const taker = webSocket?.(request)
        if (taker === undefined) refuse(socket, 404)
        else wsServer.handleUpgrade(request, socket, head, (ws) => taker(textSocket(ws, socket)))
      })
    }
    const passed = linksPages ? parseProxiedPath(request.url ?? '') : undefined
    const isLink = request.url === linkPath || passed !== undefined
    const take = isLink ? undefined : webSocket?.(request)
    if (!isLink && take === undefined) return refuse(socket, 404)
    const security = securityOf(socket)
    const header = (name: string): string | undefined => request.headers[name]?.toString()
    const origins = take === undefined && !linksPages ? noOrigins : allowOrigins
    const refusal = upgradeRefusal(origins, { header, isEncrypted: security !== undefined })
    if (refusal !== undefined) return refuse(socket, 403, `${refusal}\n`)
    wsServer.handleUpgrade(request, socket, head, (ws) => {
      socket.off('error', ignore)
      const { remoteAddress, remotePort = 0 } = socket
      const remote =
        remoteAddress === undefined ? (handlers.remote ?? 'this machine') : formatAddress(remoteAddress, remotePort)
      if (take === undefined) {
        const page = header('origin') ?? (passed && 'behind a gateway')
        return link(
          new WsLink(ws, socket, { ...settings, masked: false, remote, security, page, passed, provisional }),
          socket,
        )
      }
      handed?.(socket)
      take(textSocket(ws, socket))
    })
  })
}

/**
 * Some requests offer to switch to another protocol: curl and Java offer HTTP/2. A server that does not know it must ignore the offer. So
 * the connection starts again, with the same request without the offer. Only for releases of Node that can't ignore offers by themselves.
 */
function asPlain(request: IncomingMessage, socket: Socket, head: Buffer): Socket {
  const { method, url, httpVersion, rawHeaders, headers } = request
  const lines = [`${method} ${url} HTTP/${httpVersion}`]
  if (/\bclose\b/i.test(headers.connection ?? '')) lines.push('connection: close')
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const name = rawHeaders[at] as string
    if (!/^(?:upgrade|connection|http2-settings)$/i.test(name)) lines.push(`${name}: ${rawHeaders[at + 1]}`)
  }
  socket.unshift(Buffer.concat([Buffer.from(`${lines.join('\r\n')}\r\n\r\n`, 'latin1'), head]))
  return socket
}

/** Says goodbye to every link, waits for the sockets to end, and destroys what is left. */
function shut(
  socketServer: SocketServer,
  server: Server,
  { links, sockets, handed }: { links: Set<Link>; sockets: Set<Socket>; handed: Set<Socket> },
  scheduler: Scheduler,
): Promise<void> {
  return new Promise((resolve) => {
    const force = scheduler.after(closeTimeoutMs, () => {
      for (const socket of sockets) socket.destroy()
    })
    socketServer.close(() => {
      force.cancel()
      resolve()
    })
    // This stops the checks of timeouts. It reports an error, because the server never listened; that error is expected.
    server.close(() => undefined)
    for (const socket of handed) socket.destroy()
    for (const link of links) link.close(new NitroError('ConnectionClosed', 'the other side shut down'))
    server.closeAllConnections()
  })
}
