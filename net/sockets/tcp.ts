/**
 * The raw TCP transport, for `tcp:host:port` addresses. The dialer starts with a ping; the pong confirms that the port
 * speaks this protocol.
 */
import { connect, createServer } from 'node:net'
import type { Socket } from 'node:net'
import { messageOf, NitroError, type Scheduler, systemClock, text } from '../../base/index.ts'
import { formatAddress, parseAddress } from '../link/address.ts'
import { dialRules, listenRules } from '../link/transport.ts'
import { Admission } from './admission.ts'
import { bind, mustBeSafe } from './bind.ts'
import type { Encryption, HandshakeCounts, LinkSecurity } from '../link/encryption.ts'
import { securityOf } from '../link/encryption.ts'
import { detectProtocol } from './detect-protocol.ts'
import { dialTimer } from './dial-timer.ts'
import { parseReason } from '../link/close-reasons.ts'
import { lookup } from './system-names.ts'
import { controlWord, reasonBytesMax, TcpLink, wordBytes, wordKinds } from './tcp-link.ts'
import type { TlsListener } from './tls.ts'
import type { DialOptions, Link, Listener, ListenOptions, Transport } from '../link/transport.ts'
import type { LinkSettings } from './wslink-options.ts'
import { linkSettings, loadTls, type WsTransportOptions } from './ws.ts'

export const tcpPrefix = 'tcp:'
const closeTimeoutMs = 1_000

/** Creates the transport. It serves no HTTP requests, so it ignores the options that concern them. */
export function tcpTransport(options: WsTransportOptions): Transport {
  const settings = linkSettings(options)
  return {
    listen: (address, accept, listenOptions) => listen(address, accept, options, settings, listenOptions),
    async dial(address, dialOptions) {
      dialRules.check(dialOptions, 'dial')
      const bare = bareOf(address)
      const { encryption } = options
      const plain = encryption?.dials(bare) ?? 'only'
      const connected = (): Socket => connect({ ...parseAddress(bare), lookup, noDelay: true })
      if (encryption === undefined || plain === 'only') return dial(address, dialOptions, settings, connected)
      const { TlsDialer } = await loadTls(encryption)
      const secured = await TlsDialer.of(encryption).dial(bare, dialOptions, settings.scheduler)
      if (secured !== undefined) return dial(address, dialOptions, settings, () => secured.socket, secured.security)
      if (plain === 'also') return dial(address, dialOptions, settings, connected)
      throw unreachable(address, 'it does not speak TLS')
    },
  }
}

function bareOf(address: string): string {
  const bare = address.startsWith(tcpPrefix) ? address.slice(tcpPrefix.length) : ''
  parseAddress(bare)
  return bare
}

async function listen(
  address: string,
  accept: (link: Link) => void,
  options: WsTransportOptions,
  settings: LinkSettings,
  listenOptions: ListenOptions | undefined,
): Promise<Listener> {
  listenRules.check(listenOptions, 'listen')
  const target = parseAddress(bareOf(address))
  const { scheduler } = settings
  const { encryption } = options
  mustBeSafe(target, address, options)
  const timeoutMs = options.headersTimeoutMs ?? 10_000
  const admission = new Admission({ ...options, scheduler })
  const { sockets } = admission
  const plainSockets = new Set<Socket>()
  const links = new Set<Link>()
  let tls: Promise<TlsListener> | undefined
  let handshakes: HandshakeCounts = { done: 0, waiting: 0 }
  const secure = async (by: Encryption, socket: Socket, first: Buffer): Promise<void> => {
    tls ??= loadTls(by).then(({ TlsListener }) => {
      const clock = options.clock ?? systemClock
      const made = new TlsListener({ encryption: by, clock, scheduler, timeoutMs, secured: greet })
      handshakes = made
      return made
    })
    ;(await tls).take(socket, first)
  }
  const greet = (socket: Socket): void =>
    firstWord(socket, scheduler, timeoutMs, (word) => {
      if (word !== wordKinds.ping)
        return refuse(socket, new NitroError('MalformedFrame', 'this port takes links alone'))
      const tooMany = admission.provisionalOf(socket)?.refuse()
      if (tooMany !== undefined) return refuse(socket, tooMany)
      socket.write(controlWord(wordKinds.pong))
      const remote = formatAddress(socket.remoteAddress ?? '?', socket.remotePort ?? 0)
      const link = new TcpLink(socket, { ...settings, remote, security: securityOf(socket) })
      links.add(link)
      socket.once('close', () => links.delete(link))
      accept(link)
    })
  const server = createServer({ noDelay: true }, (socket) => {
    if (!admission.accept(socket)) return
    const plain = (): void => {
      if (encryption?.accepts() === 'never')
        return refuse(socket, new NitroError('EncryptionRequired', 'this port takes no plain text'))
      plainSockets.add(socket)
      socket.once('close', () => plainSockets.delete(socket))
      greet(socket)
    }
    const takesTls = encryption !== undefined && encryption.accepts() !== 'only'
    const begin = (first: Buffer): void =>
      void secure(encryption as Encryption, socket, first).catch((error: unknown) => {
        options.logger?.warn(
          { reason: messageOf(error) },
          'an encrypted connection is refused, because TLS could not be set up',
        )
        tls = undefined
        socket.destroy()
      })
    detectProtocol(socket, { scheduler, timeoutMs, http1: plain, http2: plain, tls: takesTls ? begin : undefined })
  })
  const bound = await bind(server, target, address, listenOptions)
  encryption?.listening?.({
    plainConnections: () => plainSockets.size,
    endPlain: () => plainSockets.forEach((socket) => socket.destroy()),
    handshakes: () => handshakes,
  })
  return {
    address: tcpPrefix + bound,
    close: () =>
      new Promise((resolve) => {
        const force = scheduler.after(closeTimeoutMs, () => sockets.forEach((socket) => socket.destroy()))
        server.close(() => {
          force.cancel()
          resolve()
        })
        for (const link of links) link.close(new NitroError('ConnectionClosed', 'the other side shut down'))
      }),
  }
}

/** Connects, and waits for the pong that confirms the protocol. */
function dial(
  address: string,
  options: DialOptions,
  settings: LinkSettings,
  connected: () => Socket,
  security?: LinkSecurity,
): Promise<Link> {
  return new Promise((resolve, reject) => {
    const cancelled = (): NitroError => new NitroError('Cancelled', `dialing ${address} was cancelled`)
    const { timeoutMs, acceptedTimeoutMs = 0, signal } = options
    const socket = connected()
    const giveUp = (error: NitroError): void => {
      settle()
      socket.on('error', () => undefined)
      socket.destroy()
      reject(error)
    }
    const fail = (error: Error): void => giveUp(unreachable(address, messageOf(error), error))
    const ended = (): void => giveUp(unreachable(address, 'it hung up'))
    const abort = (): void => giveUp(cancelled())
    const timer = dialTimer(
      settings.scheduler,
      options,
      () => socket,
      (why) => giveUp(unreachable(address, why)),
    )
    const settle = (): void => {
      timer.cancel()
      signal?.removeEventListener('abort', abort)
      socket.off('error', fail).off('close', ended)
    }
    socket.on('error', fail).on('close', ended)
    if (signal?.aborted === true) return abort()
    signal?.addEventListener('abort', abort, { once: true })
    socket.write(controlWord(wordKinds.ping))
    firstWord(socket, settings.scheduler, Math.max(timeoutMs, acceptedTimeoutMs), (word) => {
      if (word !== wordKinds.pong) return giveUp(refusal(address, socket, word))
      settle()
      resolve(new TcpLink(socket, { ...settings, remote: address, security }))
    })
  })
}

/** Hands over the first word of a connection, and leaves all that follows in the socket. Ends a connection that is silent for too long. */
function firstWord(socket: Socket, scheduler: Scheduler, timeoutMs: number, take: (word: number) => void): void {
  const destroy = (): void => void socket.destroy()
  const timer = scheduler.after(timeoutMs, destroy)
  const closed = (): void => timer.cancel()
  const look = (): void => {
    const bytes = socket.read(wordBytes) as Buffer | null
    if (bytes === null || bytes.length < wordBytes) return
    timer.cancel()
    socket.off('readable', look)
    // On the next tick the stream starts flowing if it has `data` listeners, even if it was paused. So they must be
    // added after that tick.
    scheduler.endOfTurn(() => {
      socket.off('error', destroy).off('close', closed)
      if (!socket.destroyed) take(bytes.readUInt32LE())
    })
  }
  socket.on('readable', look).on('error', destroy).on('close', closed)
}

/** Sends a close reason on a connection that has not become a link, and closes it. */
function refuse(socket: Socket, error: NitroError): void {
  socket.on('error', () => undefined)
  socket.end(controlWord(wordKinds.close, `${error.code}: ${error.message}`), () => socket.destroy())
}

/** Returns the error for a server that answered the first ping with something other than a pong. */
function refusal(address: string, socket: Socket, word: number): NitroError {
  const length = word >>> 2
  const said =
    (word & 3) === wordKinds.close && length <= reasonBytesMax ? (socket.read(length) as Buffer | null) : null
  const reason = said === null ? undefined : parseReason(text(said))
  if (reason?.code === 'EncryptionRequired')
    return new NitroError(reason.code, `${address} takes no plain text`, { details: { address } })
  return unreachable(address, reason?.message ?? 'it takes no links of this kind')
}

function unreachable(address: string, why: string, cause?: Error): NitroError {
  return new NitroError('Unavailable', `cannot reach ${address}: ${why}`, { details: { address }, cause })
}
