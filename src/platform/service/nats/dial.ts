/** Connects the official NATS client to the servers of an address, and explains why that fails. */
import { isIP } from 'node:net'
import { checkServerIdentity } from 'node:tls'
import type { ConnectionOptions } from 'node:tls'
import type * as Nats from '@nats-io/transport-node'
import { NitroError, isNitroError, messageOf, utf8 } from '../../../../base/index.ts'
import { hostAndPort, wrongAddress } from '../adapters/address.ts'
import type { AdapterAddress, AdapterContext } from '../adapters/api.ts'
import { importPackage } from '../adapters/packages.ts'
import { fileOf, secretFileOf, secretOf, tlsOf } from '../adapters/parameters.ts'
import type { TlsFiles } from '../adapters/parameters.ts'
import { unprotectedHost } from '../adapters/plain-text.ts'
import type { ClientSockets } from './sockets.ts'

export type NatsModule = typeof Nats

const defaultPort = 4222

/** Checks the address and its files, and imports the client. Throws `InvalidArgument`. */
export async function loadClient(address: AdapterAddress, context: AdapterContext): Promise<NatsModule> {
  if (address.hosts.length === 0) throw wrongAddress(address, 'it needs a host, as in nats://127.0.0.1:4222')
  if (address.path !== '') throw wrongAddress(address, 'it takes no path; to keep apps apart, use ?prefix=NAME')
  const nats = await importPackage<NatsModule>('@nats-io/transport-node', `nats:// in ${address.setting}`)
  await credentialsOf(nats, address, context)
  return nats
}

interface Credentials {
  readonly authenticator: Nats.Authenticator[]
  readonly tls: TlsFiles | undefined
}

/** Makes clients that don't reconnect. They would do so with the old files, and without telling why they are refused. */
export class Dialer {
  private readonly nats: NatsModule
  private readonly address: AdapterAddress
  private readonly context: AdapterContext
  private readonly sockets: ClientSockets
  private readonly named: readonly string[]
  /** What the last server has said of itself. */
  private known: Nats.ServerInfo | undefined
  /** The servers of its cluster, which not every greeting names. */
  private announced: readonly string[] = []
  private lastServer: string | undefined
  private credentials: Credentials | undefined

  constructor(nats: NatsModule, address: AdapterAddress, context: AdapterContext, sockets: ClientSockets) {
    this.nats = nats
    this.address = address
    this.context = context
    this.sockets = sockets
    this.named = address.hosts.map((host) => hostAndPort(host, defaultPort))
  }

  /** Remembers the other servers of the client's cluster. */
  learnFrom({ info }: Nats.NatsConnection): void {
    this.known = info ?? this.known
    this.announced = info?.connect_urls ?? this.announced
  }

  /** Reads the files again, and tries each server once. Throws `Unavailable`, `AuthFailed`, `CertificateInvalid`. */
  async dial(signal: AbortSignal): Promise<Nats.NatsConnection> {
    let unreadable: unknown
    // A file may be missing while it is replaced, and what it had may still be valid.
    const credentials = await credentialsOf(this.nats, this.address, this.context).catch((error: unknown) => {
      unreadable = error
      return this.credentials ?? Promise.reject(error)
    })
    this.credentials = credentials
    const failures: NitroError[] = []
    for (const server of this.servers()) {
      signal.throwIfAborted()
      try {
        return await this.connect(server, credentials)
      } catch (error) {
        this.sockets.discard()
        if (this.named.includes(server)) failures.push(dialError(this.address, error))
      }
    }
    const refusal = failures.find(({ retryable }) => !retryable)
    if (refusal !== undefined) throw isNitroError(unreadable) ? unreadable : refusal
    throw failures.find(({ details }) => 'name' in details) ?? failures[0]
  }

  /** In random order, but the one that was lost comes last, since it may hang. */
  private servers(): string[] {
    return [...new Set([...this.named, ...this.announced])]
      .map((server) => ({ server, rank: server === this.lastServer ? Infinity : this.context.random.u32() }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ server }) => server)
  }

  private async connect(server: string, { authenticator, tls: files }: Credentials): Promise<Nats.NatsConnection> {
    const tls = this.tlsFor(server, files)
    const options: Nats.ConnectionOptions = {
      servers: [server],
      name: 'nitrostate',
      authenticator,
      ...(tls && { tls }),
      timeout: 5_000,
      reconnect: false,
      // By default the client takes minutes to notice a silent server.
      pingInterval: 3_000,
    }
    const client = await this.sockets.during(() => connectToOne(this.nats, options))
    if (client.isClosed()) throw await client.closed()
    this.lastServer = server
    return client
  }

  /** A cluster announces its servers by IP address, and their certificates have a name of the app's address. */
  private tlsFor(server: string, files: TlsFiles | undefined): TlsFiles | undefined {
    const { address, known } = this
    if (files?.servername !== undefined) return files
    const servername = address.hosts.find(({ host }) => isIP(host) === 0)?.host
    const isAnnouncedIp = !this.named.includes(server) && /^(?:\[|[\d.]+:)/.test(server)
    const isEncrypted = files !== undefined || known?.tls_required === true || known?.tls_available === true
    if (isAnnouncedIp && isEncrypted)
      return { ...files, ...identityCheckOf(address), ...(servername && { servername }) }
    const hasIp = address.hosts.some(({ host }) => isIP(host) !== 0)
    return files && { ...files, ...(hasIp && identityCheckOf(address)) }
  }
}

/**
 * A client that is refused goes on to the servers that the greeting names, and reports only the last failure. With
 * `ignoreClusterUpdates` it stays, but hides those servers. So that option is used only to repeat a refused attempt.
 */
async function connectToOne(nats: NatsModule, options: Nats.ConnectionOptions): Promise<Nats.NatsConnection> {
  let attempts = 0
  const reconnectToServer = (): null => {
    if (++attempts > 1) throw new Error('the server has refused the connection')
    return null
  }
  try {
    return await nats.connect({ ...options, reconnectToServer })
  } catch (error) {
    if (attempts === 1) throw error
    return nats.connect({ ...options, ignoreClusterUpdates: true })
  }
}

async function credentialsOf(nats: NatsModule, address: AdapterAddress, context: AdapterContext): Promise<Credentials> {
  const [authenticator, tls] = await Promise.all([authenticatorOf(nats, address, context), tlsOf(address, context)])
  // A server of NATS announces TLS, so an address need not name it. Beyond loopback, a server that does not is refused.
  return { authenticator, tls: tls ?? (unprotectedHost(address) === undefined ? undefined : {}) }
}

/** The client checks the certificate of a server that it knows only by its IP address against `localhost`. */
function identityCheckOf({ hosts }: AdapterAddress): Pick<ConnectionOptions, 'checkServerIdentity'> {
  return {
    checkServerIdentity(_, certificate) {
      const failures = hosts.map(({ host }) => checkServerIdentity(host, certificate))
      return failures.includes(undefined) ? undefined : failures[0]
    },
  }
}

async function authenticatorOf(
  nats: NatsModule,
  address: AdapterAddress,
  context: AdapterContext,
): Promise<Nats.Authenticator[]> {
  const { user } = address
  const [password, token, creds, seed] = await Promise.all([
    secretOf(address, 'password', context),
    secretOf(address, 'token', context),
    fileOf(address, 'creds', context),
    secretFileOf(address, 'nkey', 'key', context),
  ])
  if ([user ?? password, token, creds, seed].filter((one) => one !== undefined).length > 1)
    throw wrongAddress(address, 'it must have only one of a user, token, creds and nkey')
  if (password !== undefined && user === undefined) throw wrongAddress(address, 'it has a password, but no user')
  // As in the other clients of NATS, a name without a password is a token.
  if (user !== undefined)
    return [password === undefined ? nats.tokenAuthenticator(user) : nats.usernamePasswordAuthenticator(user, password)]
  if (token !== undefined) return [nats.tokenAuthenticator(token)]
  try {
    const keyed = [
      ...(creds === undefined ? [] : [nats.credsAuthenticator(utf8(creds))]),
      ...(seed === undefined ? [] : [nats.nkeyAuthenticator(utf8(seed))]),
    ]
    // The client parses them only when it logs in.
    for (const authenticate of keyed) await authenticate('check')
    return keyed
  } catch {
    throw wrongAddress(
      address,
      creds === undefined
        ? 'the file that nkey names has no seed of a user'
        : 'the file that creds names has no JWT and seed',
    )
  }
}

function dialError({ shown, setting }: AdapterAddress, error: unknown): NitroError {
  const { name, code } = Object(error) as { readonly name?: unknown; readonly code?: unknown }
  const reason = messageOf(error) || String(code)
  if (name === 'AuthorizationError' || name === 'UserAuthenticationExpiredError') {
    const advice = `check the user and password, token, creds or nkey in ${setting}`
    return new NitroError('AuthFailed', `${shown} has refused the login (${reason}): ${advice}`)
  }
  if (reason.includes("does not support 'tls'"))
    return new NitroError(
      'InvalidArgument',
      `${shown} does not offer TLS: turn it on there, or use tls=false in ${setting} if the network is private`,
    )
  // A full server may close the connection before its reason is read, or give it in plain text where TLS is expected.
  if (/maximum.*connections/i.test(reason) || /^(?:ECONNRESET|EPIPE)$|WRONG_VERSION|PACKET_LENGTH/.test(String(code))) {
    const advice =
      'check max_connections of the server and the account; broadcasts and streams take one connection each'
    const options = { cause: error, details: { name: 'max_connections' } }
    return new NitroError('Unavailable', `${shown} has ended the new connection (${reason}): ${advice}`, options)
  }
  if (/CERT|SIGNATURE|^ERR_(TLS|SSL|OSSL)/.test(String(code))) {
    const advice = `check ca, server-name, cert and key in ${setting}`
    return new NitroError('CertificateInvalid', `TLS with ${shown} has failed (${reason}): ${advice}`, { cause: error })
  }
  const advice = `check that NATS runs there, and the address in ${setting}`
  return new NitroError('Unavailable', `${shown} can't be reached (${reason}): ${advice}`, { cause: error })
}
