/** TLS under links, requests and HTTP/2. It is loaded only by transports that encrypt. */
import type { Socket } from 'node:net'
import { connect, createSecureContext, createServer } from 'node:tls'
import type { SecureContext, SecureContextOptions, Server, TLSSocket } from 'node:tls'
import { NitroError, messageOf } from '../../base/index.ts'
import type { Clock, Scheduler } from '../../base/index.ts'
import { parseAddress } from '../link/address.ts'
import { noteSecurity } from '../link/encryption.ts'
import type { Credentials, Encryption, LinkSecurity, ListenerCredentials } from '../link/encryption.ts'
import { HandshakeTurns } from './handshake-turns.ts'
import type { DialOptions } from '../link/transport.ts'

/** RFC 8446: the versions before it show certificates to everybody on the way. */
const minVersion = 'TLSv1.3'
/** No hello is longer, and whoever connects says nothing else before it has an answer. */
const helloBytesMax = 64 * 1024
const bindingLabel = 'EXPORTER-nitrostate'
const bindingBytes = 32
/** Equal on all listeners, or they would not resume each other's sessions. */
const sessionIdContext = 'nitrostate'
/** How long a session can go on. Clients resume when their node has ended, which may be long after their handshake. */
const sessionTimeout = 24 * 3_600
/** What members offer beside HTTP/1.1. It is readable in the first packet, so a listener can let them go first. */
const memberProtocol = 'nitrostate-member'
/** Behind the heads of record and message, the version, and the random bytes of a hello (RFC 8446, 4.1.2). */
const sessionIdAt = 5 + 4 + 2 + 32
/** What TLS says of bytes that are not TLS. */
const plainAnswer = /wrong version number|packet length too long/i
/** Without a list, Node takes the authorities of the web, and reads them for each context. They have no say here. */
const noAuthorities = { ca: [] }

/** What a connection tells once its handshake is done. */
function facts(socket: TLSSocket): LinkSecurity {
  const certificates: Uint8Array[] = []
  // The last certificate of a chain names itself as its issuer.
  let next = socket.getPeerX509Certificate()
  while (next !== undefined && !certificates.some((one) => next?.raw.equals(one) === true)) {
    certificates.push(next.raw)
    next = next.issuerCertificate
  }
  return {
    binding: socket.exportKeyingMaterial(bindingBytes, bindingLabel, Buffer.alloc(0)),
    certificates,
    isIssued: socket.authorized,
  }
}

/**
 * Whether a hello is that of Chromium or Safari, which begin their ciphers with one that does not exist (RFC 8701). Chromium gives a
 * WebSocket up if it is asked for a certificate, and may ask its user for one otherwise.
 */
export function isOfBrowser(hello: Buffer): boolean {
  const cipherAt = sessionIdAt + 1 + (hello[sessionIdAt] ?? 0) + 2
  const [high = 0, low] = hello.subarray(cipherAt, cipherAt + 2)
  return high === low && (high & 0x0f) === 0x0a
}

export interface TlsListenerOptions {
  readonly encryption: Encryption
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly scheduler: Scheduler
  readonly timeoutMs: number
  /** Takes a connection whose handshake is done. */
  readonly secured: (socket: TLSSocket) => void
}

/** The server side. It does not listen itself: it gets connections whose first byte says TLS, with that byte still in them. */
export class TlsListener {
  private readonly options: TlsListenerOptions
  /** By whether they ask for a certificate, each with what it shows. */
  private readonly servers = new Map<boolean, { readonly server: Server; shown?: ListenerCredentials }>()
  private readonly turns: HandshakeTurns
  private readonly contexts = new WeakMap<ListenerCredentials, SecureContext>()
  /** How many handshakes are done. */
  done = 0

  constructor(options: TlsListenerOptions) {
    this.options = options
    this.turns = new HandshakeTurns(options)
  }

  private makeServer(requestCert: boolean): Server {
    const { options } = this
    const { named } = options.encryption
    const server = createServer({
      minVersion,
      requestCert,
      rejectUnauthorized: false,
      sessionIdContext,
      ...noAuthorities,
      handshakeTimeout: options.timeoutMs,
      // Clients of gRPC offer `h2` alone or beside names of their own; curl and browsers offer HTTP/1.1 too, which knows all our routes.
      ALPNCallback: ({ protocols }) => ['http/1.1', 'h2'].find((one) => protocols.includes(one)),
      SNICallback: named === undefined ? undefined : (host, done) => done(null, this.contextOf(named(host))),
    })
    server.on('secureConnection', (socket) => {
      this.done++
      noteSecurity(socket, facts(socket))
      options.secured(socket)
    })
    // Whoever it was gave up, speaks no TLS 1.3, or has not said enough in time: Node leaves the connection open then.
    return server.on('tlsClientError', (_error, socket) => socket.destroy())
  }

  /** How many connections wait for their handshake. */
  get waiting(): number {
    return this.turns.waiting
  }

  /** Begins a handshake when its turn has come. */
  take(socket: Socket, first: Buffer): void {
    const held: Buffer[] = []
    let heldBytes = 0
    const destroy = (): void => void socket.destroy()
    // Reading goes on meanwhile, or nobody would notice that the other end has left.
    const read = (): void => {
      const bytes = socket.read() as Buffer | null
      if (bytes === null) return
      held.push(bytes)
      heldBytes += bytes.length
      if (heldBytes > helloBytesMax) socket.destroy()
    }
    read()
    socket.on('readable', read).on('error', destroy).on('end', destroy)
    this.turns.take(() => {
      if (socket.destroyed) return false
      socket.off('readable', read).off('error', destroy).off('end', destroy)
      const hello = Buffer.concat(held)
      socket.unshift(hello)
      this.serverFor(this.options.encryption.isPublic !== true && !isOfBrowser(hello)).emit('connection', socket)
      return true
    }, first.includes(memberProtocol))
  }

  /** The server, with the credentials of this moment. */
  private serverFor(requestCert: boolean): Server {
    const kept = this.servers.get(requestCert) ?? { server: this.makeServer(requestCert) }
    this.servers.set(requestCert, kept)
    const shown = this.options.encryption.listener?.()
    if (shown === undefined || shown === kept.shown) return kept.server
    kept.shown = shown
    const { ticketKeys } = shown
    kept.server.setSecureContext({
      ...contextOptions(shown),
      ...(ticketKeys === undefined ? {} : { ticketKeys: Buffer.from(ticketKeys) }),
    })
    return kept.server
  }

  /** The context of credentials that only some are shown. Tickets are always those of the server itself. */
  private contextOf(shown: ListenerCredentials | undefined): SecureContext | undefined {
    if (shown === undefined) return undefined
    let context = this.contexts.get(shown)
    if (context === undefined) {
      context = createSecureContext(contextOptions(shown))
      this.contexts.set(shown, context)
    }
    return context
  }
}

function contextOptions({ key, certificates: cert, authorities }: ListenerCredentials): SecureContextOptions {
  // An empty list is given too: without one, everybody with a certificate of a public authority would count as certified.
  return { key, cert, ca: [...authorities], minVersion, sessionIdContext, sessionTimeout }
}

/** A session that can go on, with what the other end showed when it began. */
interface Resumable {
  readonly ticket: Buffer
  readonly own: Credentials | undefined
  readonly certificates: readonly Uint8Array[]
}

/** A dialed connection whose handshake is done. */
export interface Secured {
  readonly socket: TLSSocket
  readonly security: LinkSecurity
}

/**
 * Keys are agreed on so that no quantum computer opens a recording later. Node's own list does that, too, but makes keys of two kinds for
 * each connection, which is two fifths of the cost of a handshake. Releases of Node without this algorithm have a shorter list.
 */
const agreement = { ecdhCurve: 'X25519MLKEM768:X25519:P-256' }

function contextFor(own: Credentials | undefined): SecureContext {
  const options = { key: own?.key, cert: own?.certificates, minVersion, ...noAuthorities } as const
  try {
    return createSecureContext({ ...options, ...agreement })
  } catch {
    return createSecureContext(options)
  }
}

const dialers = new WeakMap<Encryption, TlsDialer>()

/** The dialing side. It remembers the last session, so that later handshakes are short. */
export class TlsDialer {
  private readonly encryption: Encryption
  private context: { readonly own: Credentials | undefined; readonly made: SecureContext } | undefined
  private session: Resumable | undefined

  private constructor(encryption: Encryption) {
    this.encryption = encryption
  }

  /** The dialer for an encryption. All who share the encryption share its sessions, too. */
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
  dial(address: string, { timeoutMs, signal }: DialOptions, scheduler: Scheduler): Promise<Secured | undefined> {
    return new Promise((resolve, reject) => {
      const cancelled = (): NitroError => new NitroError('Cancelled', `dialing ${address} was cancelled`)
      if (signal?.aborted === true) return reject(cancelled())
      const own = this.encryption.own?.()
      const resumable = this.session?.own === own ? this.session : undefined
      const socket = connect({
        ...parseAddress(address),
        rejectUnauthorized: false,
        secureContext: this.contextOf(own),
        ALPNProtocols: this.encryption.isMember === true ? [memberProtocol, 'http/1.1'] : ['http/1.1'],
        ...(resumable === undefined ? {} : { session: resumable.ticket }),
      })
      const give = (error: NitroError | undefined): void => {
        settle()
        socket.on('error', () => undefined)
        socket.destroy()
        if (error === undefined) resolve(undefined)
        else reject(error)
      }
      const timer = scheduler.after(timeoutMs, () => give(unreachable(address, `no answer within ${timeoutMs} ms`)))
      const abort = (): void => give(cancelled())
      const fail = (error: Error): void =>
        give(plainAnswer.test(error.message) ? undefined : unreachable(address, messageOf(error), error))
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
        const seen = facts(socket)
        // The other end shows no certificates when a session goes on; those of its beginning count.
        certificates = socket.isSessionReused() ? (resumable?.certificates ?? []) : seen.certificates
        const security = { ...seen, certificates }
        const wrong = this.encryption.judge?.(security)
        if (wrong !== undefined) return give(wrong)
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
