/**
 * The server and client sides of TLS 1.3, for links, HTTP/1 and HTTP/2. Loaded on demand, only by transports that
 * encrypt.
 */
import { isIP } from 'node:net'
import type { Socket } from 'node:net'
import { connect, createSecureContext, createServer } from 'node:tls'
import type { SecureContext, SecureContextOptions, Server, TLSSocket } from 'node:tls'
import { NitroError, messageOf, systemRandom } from '../../base/index.ts'
import type { Clock, Scheduler } from '../../base/index.ts'
import { parseAddress } from '../link/address.ts'
import { noteSecurity } from '../link/encryption.ts'
import type { Credentials, Encryption, LinkSecurity, ListenerCredentials } from '../link/encryption.ts'
import { readClientHello } from './client-hello.ts'
import type { ClientHello } from './client-hello.ts'
import { dialTimer } from './dial-timer.ts'
import { HandshakeLimiter } from './handshake-limiter.ts'
import { lookup } from './system-names.ts'
import type { DialOptions } from '../link/transport.ts'

/** Versions before TLS 1.3 (RFC 8446) send certificates unencrypted. */
const minVersion = 'TLSv1.3'
/** An upper bound for a ClientHello. A client sends nothing else until the server has answered. */
const helloBytesMax = 64 * 1024
const bindingLabel = 'EXPORTER-nitrostate'
const bindingBytes = 32
/** Equal on all listeners, or they would not resume each other's sessions. */
const sessionIdContext = 'nitrostate'
/**
 * How long a TLS session can be resumed, in seconds. Clients resume when their node goes down, which may be long after
 * their handshake.
 */
const sessionTimeout = 24 * 3_600
/**
 * The ALPN name that members offer in addition to HTTP/1.1. It is visible in the first packet, so a listener can
 * prioritize them.
 */
const memberProtocol = 'nitrostate-member'
/** The same for our clients, which must always get the default certificate. */
const clientProtocol = 'nitrostate-client'
/**
 * The offset of the session id in a ClientHello: after the record header, message header, version and random (RFC 8446,
 * 4.1.2).
 */
const sessionIdAt = 5 + 4 + 2 + 32
/** OpenSSL's errors for a peer that answers in plaintext. */
const plainAnswer = /wrong version number|packet length too long/i
/** Without a list, Node loads the public root CAs for each context. They must not be trusted here. */
const noAuthorities = { ca: [] }

/** Collects the TLS details of a connection whose handshake has completed. */
function readSecurity(socket: TLSSocket): LinkSecurity {
  const certificates: Uint8Array[] = []
  // The last certificate of a chain names itself as its issuer.
  let next = socket.getPeerX509Certificate()
  while (next !== undefined && !certificates.some((one) => next?.raw.equals(one) === true)) {
    certificates.push(next.raw)
    next = next.issuerCertificate
  }
  return {
    // Deno has no exporter. Only the proofs of members and owners need it, and with random bytes these fail.
    binding:
      socket.exportKeyingMaterial?.(bindingBytes, bindingLabel, Buffer.alloc(0)) ?? systemRandom.bytes(bindingBytes),
    certificates,
    isIssued: socket.authorized,
  }
}

/**
 * Whether a ClientHello comes from Chromium or Safari, whose cipher lists start with a GREASE value (RFC 8701).
 * Browsers must not be asked for a client certificate: Chromium then aborts a WebSocket, and may prompt the user on
 * other requests.
 */
export function isBrowserHello(hello: Buffer): boolean {
  const cipherAt = sessionIdAt + 1 + (hello[sessionIdAt] ?? 0) + 2
  const [high = 0, low] = hello.subarray(cipherAt, cipherAt + 2)
  return high === low && (high & 0x0f) === 0x0a
}

export interface TlsListenerOptions {
  readonly encryption: Encryption
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly scheduler: Scheduler
  readonly timeoutMs: number
  readonly prefersHttp2?: boolean | undefined
  /** Takes a connection whose handshake is done. */
  readonly secured: (socket: TLSSocket) => void
}

/**
 * The server side. It does not listen itself, but is given connections that were detected as TLS, with their first
 * bytes still readable.
 */
export class TlsListener {
  private readonly options: TlsListenerOptions
  /**
   * A server for each of the credentials, for browsers and for other clients. Node's `SNICallback` is no
   * alternative: some versions keep the default certificate if the other one has a different kind of key.
   */
  private readonly servers = new WeakMap<object, Map<boolean, Server>>()
  private readonly limiter: HandshakeLimiter
  /** How many handshakes are done. */
  done = 0

  constructor(options: TlsListenerOptions) {
    this.options = options
    this.limiter = new HandshakeLimiter(options)
  }

  private makeServer(shown: ListenerCredentials | undefined, isBrowser: boolean): Server {
    const { options } = this
    // Browsers can't speak gRPC, and their WebSockets need HTTP/1.1.
    const preferred = options.prefersHttp2 === true && !isBrowser ? ['h2', 'http/1.1'] : ['http/1.1', 'h2']
    const server = createServer({
      minVersion,
      requestCert: options.encryption.isPublic !== true && !isBrowser,
      rejectUnauthorized: false,
      sessionIdContext,
      ...(shown === undefined ? noAuthorities : contextOptions(shown)),
      handshakeTimeout: options.timeoutMs,
      ALPNCallback: ({ protocols }) => preferred.find((one) => protocols.includes(one)),
    })
    server.on('secureConnection', (socket) => {
      this.done++
      noteSecurity(socket, readSecurity(socket))
      options.secured(socket)
    })
    // The peer gave up, lacks TLS 1.3 or timed out. Node would leave the connection open.
    return server.on('tlsClientError', (_error, socket) => socket.destroy())
  }

  /** How many connections wait for their handshake. */
  get waiting(): number {
    return this.limiter.waiting
  }

  /** Queues a connection for its handshake. If there is a choice of certificates, its hello must be complete first. */
  take(socket: Socket, first: Buffer): void {
    const { encryption, scheduler, timeoutMs } = this.options
    let held = Buffer.alloc(0)
    let hello: ClientHello | undefined
    const destroy = (): void => void socket.destroy()
    const timer = scheduler.after(timeoutMs, destroy)
    const begin = (): boolean => {
      if (socket.destroyed) return false
      socket.off('readable', read).off('error', destroy).off('end', destroy)
      socket.unshift(held)
      const shown = (hello && this.chosenFor(hello, socket)) ?? encryption.listener?.()
      // Firefox can log in with a client certificate, so it counts as a browser only where none is requested.
      const isBrowser = isBrowserHello(held) || (encryption.isPublic === true && hello?.isFirefox === true)
      this.serverFor(shown, isBrowser).emit('connection', socket)
      return true
    }
    let isQueued = false
    // Keep reading while queued, to notice if the peer disconnects.
    const read = (): void => {
      for (let bytes: unknown = socket.read(); bytes !== null; bytes = socket.read())
        held = Buffer.concat([held, bytes as Buffer])
      if (held.length > helloBytesMax) return destroy()
      if (isQueued) return
      hello = encryption.named && readClientHello(held)
      if (hello === undefined && encryption.named !== undefined) return
      isQueued = true
      timer.cancel()
      this.limiter.take(begin, first.includes(memberProtocol))
    }
    socket
      .on('readable', read)
      .on('error', destroy)
      .on('end', destroy)
      .once('close', () => timer.cancel())
    read()
  }

  private chosenFor({ host, protocols }: ClientHello, { localAddress = '' }: Socket): ListenerCredentials | undefined {
    const { named, addressed } = this.options.encryption
    // Some clients of gRPC send the address as a name.
    if (host !== undefined && isIP(host) === 0) return named?.(host)
    if (protocols.includes(memberProtocol) || protocols.includes(clientProtocol)) return undefined
    return addressed?.(host ?? localAddress.replace(/^::ffff:(?=\d+\.)/, ''), protocols.join() === 'http/1.1')
  }

  private serverFor(shown: ListenerCredentials | undefined, isBrowser: boolean): Server {
    const servers = this.servers.get(shown ?? this) ?? new Map<boolean, Server>()
    const server = servers.get(isBrowser) ?? this.makeServer(shown, isBrowser)
    this.servers.set(shown ?? this, servers.set(isBrowser, server))
    return server
  }
}

function contextOptions(credentials: ListenerCredentials): SecureContextOptions {
  const { key, certificates, alternative, authorities, ticketKeys } = credentials
  return {
    key: alternative === undefined ? key : [key, alternative.key],
    cert: alternative === undefined ? certificates : [certificates, alternative.certificates],
    // Pass the list even if it is empty. Otherwise any certificate from a public CA would be accepted.
    ca: [...authorities],
    minVersion,
    sessionIdContext,
    sessionTimeout,
    ticketKeys: ticketKeys && Buffer.from(ticketKeys),
  }
}

/** A resumable TLS session, with the certificates that the server presented in the full handshake. */
interface ResumableSession {
  readonly ticket: Buffer
  readonly own: Credentials | undefined
  readonly certificates: readonly Uint8Array[]
}

/** A dialed connection whose handshake is done. */
export interface SecureConnection {
  readonly socket: TLSSocket
  readonly security: LinkSecurity
}

/**
 * Post-quantum key exchange protects recorded traffic. Node's default list has it too, but generates two key shares per
 * connection, which is 40% of the cost of a handshake. Node releases without this algorithm fall back to their default
 * list.
 */
const keyExchange = { ecdhCurve: 'X25519MLKEM768:X25519:P-256' }

function contextFor(own: Credentials | undefined): SecureContext {
  const options = { key: own?.key, cert: own?.certificates, minVersion, ...noAuthorities } as const
  try {
    return createSecureContext({ ...options, ...keyExchange })
  } catch {
    return createSecureContext(options)
  }
}

const dialers = new WeakMap<Encryption, TlsDialer>()

/** The client side. It caches the last TLS session, so that later handshakes can resume it. */
export class TlsDialer {
  private readonly encryption: Encryption
  private context: { readonly own: Credentials | undefined; readonly made: SecureContext } | undefined
  private session: ResumableSession | undefined

  private constructor(encryption: Encryption) {
    this.encryption = encryption
  }

  /** Returns the dialer of an `Encryption` object. Transports that share the object also share TLS sessions. */
  static of(encryption: Encryption): TlsDialer {
    let dialer = dialers.get(encryption)
    if (dialer === undefined) {
      dialer = new TlsDialer(encryption)
      dialers.set(encryption, dialer)
    }
    return dialer
  }

  /**
   * Connects to `host:port`. Resolves with undefined if the other end answered in plain text. Throws `Unavailable`, `Cancelled` or what
   * `judge` returns.
   */
  dial(address: string, options: DialOptions, scheduler: Scheduler): Promise<SecureConnection | undefined> {
    const { signal } = options
    return new Promise((resolve, reject) => {
      const cancelled = (): NitroError => new NitroError('Cancelled', `dialing ${address} was cancelled`)
      if (signal?.aborted === true) return reject(cancelled())
      const own = this.encryption.own?.()
      const resumable = this.session?.own === own ? this.session : undefined
      const socket = connect({
        ...parseAddress(address),
        lookup,
        rejectUnauthorized: false,
        secureContext: this.contextOf(own),
        ALPNProtocols: [this.encryption.isMember === true ? memberProtocol : clientProtocol, 'http/1.1'],
        ...(resumable === undefined ? {} : { session: resumable.ticket }),
      })
      const giveUp = (error: NitroError | undefined): void => {
        settle()
        socket.on('error', () => undefined)
        socket.destroy()
        if (error === undefined) resolve(undefined)
        else reject(error)
      }
      const timer = dialTimer(
        scheduler,
        options,
        () => socket,
        (why) => giveUp(unreachable(address, why)),
      )
      const abort = (): void => giveUp(cancelled())
      const fail = (error: Error): void =>
        giveUp(plainAnswer.test(error.message) ? undefined : unreachable(address, messageOf(error), error))
      const settle = (): void => {
        timer.cancel()
        signal?.removeEventListener('abort', abort)
        socket.off('error', fail)
      }
      signal?.addEventListener('abort', abort, { once: true })
      socket.on('error', fail)
      socket.setNoDelay(true)
      let certificates: readonly Uint8Array[] = []
      socket.on('session', (ticket) => (this.session = { ticket, own, certificates }))
      socket.once('secureConnect', () => {
        const seen = readSecurity(socket)
        // The server sends no certificates on resumption, so use those of the original handshake.
        certificates = socket.isSessionReused() ? (resumable?.certificates ?? []) : seen.certificates
        const security = { ...seen, certificates }
        const wrong = this.encryption.judge?.(security)
        if (wrong !== undefined) return giveUp(wrong)
        settle()
        resolve({ socket, security })
      })
    })
  }

  private contextOf(own: Credentials | undefined): SecureContext {
    if (this.context === undefined || this.context.own !== own) this.context = { own, made: contextFor(own) }
    return this.context.made
  }
}

function unreachable(address: string, why: string, cause?: Error): NitroError {
  return new NitroError('Unavailable', `cannot reach ${address}: ${why}`, { details: { address }, cause })
}
