/** The options of `connect`, with their validation and defaults. */
import {
  NitroError,
  OptionRules,
  bindContext,
  capabilities,
  checkList,
  checkObject,
  silentLogger,
  systemClock,
  systemRandom,
  systemScheduler,
  timerMsMax,
} from '../../base/index.ts'
import type { BasicLogger, Clock, DeviceKeys, Logger, Random, Scheduler } from '../../base/index.ts'
import type { Program } from '../../execution/index.ts'
import { isLoopback, normalEndpoint, parseAddress, withRoute } from '../../net/index.ts'
import type { Encryption, Transport } from '../../net/index.ts'
import type { RelayConnection } from '../../net/gossip/codec.ts'
import type { DocumentWarning } from '../api/index.ts'
import type { DocumentStorage } from '../documents/index.ts'
import { holderMs } from '../store/index.ts'
import type { HolderMs } from '../store/index.ts'
import { Reporter, guardedLogger } from '../waiting/index.ts'
import type { OwnerProof, RoutedProof } from '../wire/index.ts'
import type { DialName } from './dialing.ts'
import type { Identity } from './login/identity.ts'
import type { Credentials } from './login/login.ts'
import { TokenSource } from './login/token-source.ts'
import type { OpenStorage, Platform, Verification } from './platform.ts'
import { checkVerify, misplacedVerifyOptions } from './verify-options.ts'
import type { VerifyOptions, VerifySettings } from './verify-options.ts'

/** The clock, scheduler, random source and transport that a client uses. */
export interface ClientPorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly transport: Transport
  /** Returns the IP addresses of a host name. A client that encrypts tries each of them. Default: the system's look-up. */
  readonly resolve?: ((host: string) => Promise<readonly string[]>) | undefined
  /**
   * Converts a duration on the cluster's clock to a safe lower bound on the local clock. The default allows for a clock
   * drift of 1%.
   */
  readonly holderMs: HolderMs
  /** Opens the local document storage for {@link ConnectOptions.storage}. */
  readonly openStorage?: OpenStorage | undefined
  /** The code behind {@link ConnectOptions.verify}. By default it is imported when needed, which virtual time cannot wait for. */
  readonly verification?: Verification | undefined
}

/** Internal: the part of a mesh with an identity that learns of revocations from a client. */
export interface RevocationSink {
  /** Fetches the cluster's revocation lists through `ask`, which is given the digest of the known ones. */
  refresh(ask: (known: Uint8Array) => Promise<unknown>): Promise<void>
}

/** Options of `connect`. */
export interface ConnectOptions<
  List extends readonly Program[] = readonly Program[],
  Log extends BasicLogger = Logger,
> {
  /**
   * Where nodes are: `host:port`, or a URL like `wss://state.example` or `https://app.example/state/v1/link`, as of a proxy. One that
   * answers is enough.
   *
   * There may be up to 64. Only a client with an identity learns of new members, within 30 seconds. Other clients know
   * their endpoints and the leader.
   */
  readonly endpoints: readonly string[]
  /** Programs of `defineProgram`, for typed calls. The client uses only their names; the programs run on the nodes. */
  readonly programs?: List | undefined
  /** The user to log in as, with `password`. Default: no login, which is enough while authentication is disabled. */
  readonly user?: string | undefined
  readonly password?: string | undefined
  /**
   * A token of a user, in place of user and password. With a fixed token, the client stops when that expires. A function is
   * called for the first login, after half of a token's remaining time, and when a token is refused, at most once a second.
   * The client then keeps its locks, watches and documents.
   *
   * If the function throws or takes longer than `timeoutMs`, the client warns, keeps its token, and asks again. A token of
   * another user than the first one is refused with `AuthFailed`.
   */
  readonly token?: string | (() => string | Promise<string>) | undefined
  /**
   * Act as the owner of the cluster instead of as a user. Anyone who can read a member's data directory can get this
   * proof from `ownerOf(dataDir)`. It is valid only on that member's machine. Scripts need only `connect({ dataDir })`.
   */
  readonly owner?: OwnerProof | undefined
  /**
   * Log in as a device, with a key that never leaves it. In web pages the key is stored in IndexedDB next to the
   * database of this name; in Node, in the folder of this name. The first login also needs `invite`. Logins are renewed
   * automatically. A device that is unused for 30 days is removed: logins then fail with `AuthFailed`, and a new invite
   * enrols the same device again.
   */
  readonly device?: string | DeviceKeys | undefined
  /** With `device`: an invite for a person, as `nitrostate invite --user ada` prints it. */
  readonly invite?: string | undefined
  /**
   * An identity obtained from an invite. It encrypts connections, authenticates the client, and is renewed
   * automatically. If a user or token is also given, that takes precedence.
   */
  readonly identity?: Identity | undefined
  /**
   * Only for the gateway (the service identity `nitro/gateway`): act on behalf of this user at this IP address. Acting
   * as root is not allowed.
   */
  readonly as?: { readonly user: string; readonly address?: string | undefined } | undefined
  /** Encrypts the connections of a client without an identity. */
  readonly encryption?: Encryption | undefined
  /**
   * Enables offline use: documents are stored here, open without a network, and accept changes that are sent to the log
   * later. It is a folder in Node and a database name in browsers. `connect` then returns immediately, whether or not
   * an endpoint answers.
   */
  readonly storage?: string | undefined
  /**
   * With `storage` in a web page: whether to ask the browser never to evict the storage. Firefox passes that question on
   * to the user. Default true.
   */
  readonly persist?: boolean | undefined
  /**
   * With `storage`: called once with whether the storage is persistent. If it is not, the browser may delete it, including
   * unsent changes. A folder is always persistent.
   */
  readonly onPersistence?: ((isPersistent: boolean) => void) | undefined
  /**
   * Called when changes of a document are lost, at risk or held up, and no receipt or `refused` event says so. Default: a
   * warning through `logger`, or else a process warning.
   */
  readonly onWarning?: ((warning: DocumentWarning) => void) | undefined
  /**
   * A mesh of `openMesh`. Open documents and their presence are shared with all its members, who may read and change them whatever the
   * cluster allows. With `storage`, `endpoints` may be empty.
   */
  readonly mesh?: { readonly line: RelayConnection; readonly revocations?: RevocationSink | undefined } | undefined
  /** The client's name in the logs of the nodes. Default `client`. */
  readonly name?: string | undefined
  /** Deadline of requests that give no `timeoutMs`, in milliseconds. Default 10,000. */
  readonly timeoutMs?: number | undefined
  /** How long `connect` waits for the first endpoint to answer, in milliseconds. Default 5,000. */
  readonly connectTimeoutMs?: number | undefined
  /** Whether `connect` gives up as soon as each endpoint has failed once. Default false. */
  readonly failFast?: boolean | undefined
  /**
   * Whether to move to the leader when a node reports its address, and to leave a node that makes no progress while
   * another does. Default true, but false for an owner. With false, the client stays with its current node, and that node
   * answers. A client with a URL among its endpoints never moves to the leader's own address, since the proxy may be
   * the only way in.
   */
  readonly followLeader?: boolean | undefined
  /**
   * Do not trust any single member of a BFT cluster: accept an answer only when enough members have returned it that
   * one of them must be honest. `endpoints` must list one address for each member. Applies to commands and linearizable
   * reads; watches, `committed` reads and `admin` trust one member. Not available in web pages. Default false.
   */
  readonly agree?: boolean | undefined
  /**
   * Do not trust any member of a BFT cluster: sign every command and linearizable read with the key of `identity` or
   * `device`, and accept an answer only with a receipt that enough members have signed. Watches, `committed` reads and the
   * status calls of `admin` trust one member. Default false.
   */
  readonly verify?: boolean | VerifyOptions | undefined
  /** Gets log messages about lost connections and refusals. Default: problems that reach no caller are process warnings. */
  readonly logger?: Log | undefined
  /** Aborting this signal stops `connect`. After `connect` has resolved, the signal has no effect. */
  readonly signal?: AbortSignal | undefined
  /** Replaces the system's clock, scheduler, random source or transport, as the simulator does. */
  readonly ports?: Partial<ClientPorts> | undefined
}

/** Checked options. */
export interface ClientSettings {
  readonly endpoints: readonly string[]
  readonly name: string
  readonly timeoutMs: number
  readonly connectTimeoutMs: number
  readonly failFast: boolean
  readonly followLeader: boolean
  readonly agree: boolean
  readonly verify: VerifySettings | undefined
  /** With `verify`, once the signer is known: the only cluster whose nodes are accepted. */
  readonly verifiedClusterId?: Uint8Array | undefined
  /** The capabilities that the client announces in its hello. */
  readonly capabilities: readonly number[]
  readonly logger: Logger
  readonly signal: AbortSignal | undefined
  readonly credentials: Credentials | undefined
  readonly identity: Identity | undefined
  /** Opens the local document storage. */
  readonly storage: (() => Promise<DocumentStorage>) | undefined
  readonly onWarning?: ConnectOptions['onWarning']
  readonly mesh: RelayConnection | undefined
  readonly revocations?: RevocationSink | undefined
  readonly dialName?: DialName | undefined
  readonly ports: ClientPorts
}

type AnyConnectOptions = ConnectOptions<readonly Program[], BasicLogger>

const connectRules = new OptionRules<AnyConnectOptions>(
  {
    endpoints: 'any',
    programs: 'any',
    user: 'string',
    password: 'string',
    token: 'string',
    owner: 'object',
    device: 'any',
    invite: 'string',
    identity: 'any',
    as: 'any',
    encryption: 'object',
    storage: 'any',
    persist: 'boolean',
    onPersistence: 'function',
    onWarning: 'function',
    mesh: 'object',
    name: 'string',
    timeoutMs: 'numeric',
    connectTimeoutMs: 'numeric',
    failFast: 'boolean',
    followLeader: 'truthy',
    agree: 'boolean',
    verify: 'any',
    logger: 'object',
    signal: 'signal',
    ports: 'object',
  },
  {
    unsupported: [
      ...misplacedVerifyOptions,
      { names: ['verified'], type: 'boolean', advice: 'did you mean verify?' },
      { names: ['dataDir'], advice: "only the connect of 'nitrostate' in Node reads a data directory" },
    ],
  },
)

export const endpointsMax = 64
/** A node that hangs on an open connection is given up after three of these intervals, well before a request's deadline. */
const clientKeepaliveMs = 1_000
const nameMax = 128

/** Checks options and fills in the defaults. Throws `InvalidArgument`. */
export function checkOptions(options: AnyConnectOptions, platform: Platform): ClientSettings {
  checkObject(options, 'what connect is given', "{ endpoints: ['127.0.0.1:7401'] }")
  connectRules.check(typeof options.token === 'function' ? { ...options, token: undefined } : options, 'connect')
  checkList(options.endpoints, 'endpoints', "['127.0.0.1:7401']")
  if (options.programs !== undefined) checkList(options.programs, 'programs', '[defineProgram(...)]')
  const endpoints = [...new Set(options.endpoints.map(normalEndpoint))]
  const mesh = options.mesh?.line
  if (options.mesh !== undefined) checkObject(mesh, 'mesh', 'await openMesh(...)')
  if (endpoints.length === 0 && (mesh === undefined || options.storage === undefined))
    throw invalid('endpoints is empty; give at least one address like 127.0.0.1:7401, or mesh and storage')
  if (endpoints.length > endpointsMax)
    throw invalid(`${endpoints.length} endpoints; at most ${endpointsMax} are allowed`)
  const name = options.name ?? 'client'
  if (name.length === 0 || name.length > nameMax)
    throw invalid(`name has ${name.length} characters, not 1 to ${nameMax}`)
  if (options.agree === true && platform.agree === undefined) throw invalid('agree does not work in web pages')
  const scheduler = options.ports?.scheduler ?? systemScheduler
  return {
    endpoints,
    name,
    timeoutMs: checkMs(options.timeoutMs ?? 10_000, 'timeoutMs'),
    connectTimeoutMs: checkMs(options.connectTimeoutMs ?? 5_000, 'connectTimeoutMs'),
    failFast: options.failFast === true,
    followLeader: options.followLeader ?? options.owner === undefined,
    agree: options.agree === true,
    verify: checkVerify(options),
    capabilities: [capabilities.errorMessages],
    logger: guardedLogger(options.logger ?? silentLogger),
    signal: options.signal,
    credentials: credentialsOf(options, platform),
    identity: options.identity,
    storage: storageOf(options, platform),
    onWarning: options.onWarning && bindContext(options.onWarning),
    mesh,
    revocations: options.mesh?.revocations,
    dialName: platform.nameDialer?.(options as ConnectOptions),
    ports: {
      clock: options.ports?.clock ?? systemClock,
      scheduler,
      random: options.ports?.random ?? systemRandom,
      transport: givenTransport(options) ?? transportOf(options, scheduler, platform),
      holderMs: options.ports?.holderMs ?? holderMs,
      verification: options.ports?.verification,
    },
  }
}

function storageOf(options: AnyConnectOptions, platform: Platform): ClientSettings['storage'] {
  const { storage, persist = true, onPersistence, ports } = options
  if (storage === undefined) return undefined
  if (typeof storage !== 'string' || storage === '') throw invalid("storage must be like 'notes'")
  const open = ports?.openStorage ?? platform.openStorage
  if (open === undefined) throw invalid('there is no storage for documents here')
  return async () => {
    const opened = await open(storage)
    // Documents do not wait for the answer, because a user may never give one.
    const told = (opened.isPersistent?.(persist) ?? Promise.resolve(true)).then(onPersistence)
    new Reporter(options.logger).ifRejected(told, 'onPersistence has failed')
    return opened
  }
}

function givenTransport({ identity, ports }: AnyConnectOptions): Transport | undefined {
  const given = ports?.transport
  return identity === undefined ? given : (given?.encrypted?.(identity.encryption) ?? given)
}

function transportOf(
  { identity, owner, encryption: given }: AnyConnectOptions,
  scheduler: Scheduler,
  platform: Platform,
): Transport {
  const encryption = identity?.encryption ?? given ?? (owner === undefined ? undefined : ownerEncryption)
  const routed: RoutedProof | undefined = owner
  return withRoute(platform.transport({ scheduler, keepaliveMs: clientKeepaliveMs, encryption }), routed?.route)
}

/**
 * An owner does not know whether its cluster uses TLS. Plaintext is acceptable on loopback; the member is authenticated
 * by its keys.
 */
const ownerEncryption: Encryption = {
  accepts: () => 'never',
  dials: (address) => (isLoopback(parseAddress(address).host) ? 'also' : 'never'),
}

function credentialsOf(options: AnyConnectOptions, platform: Platform): Credentials | undefined {
  const { user, password, token, owner, identity, as, device, invite } = options
  if (device !== undefined) {
    if ([user, password, token, owner, identity, as].some((one) => one !== undefined)) {
      throw invalid('device is given beside another login; one of them is enough')
    }
    return { device: { keys: deviceKeysOf(device, platform), invite } }
  }
  if (invite !== undefined)
    throw invalid("an invite lets a device in, which needs a name to keep its key: device: 'notes'")
  if (as !== undefined) {
    if (typeof as.user !== 'string' || as.user === '') throw invalid("as must be like { user: 'ada' }")
    if (identity === undefined) throw invalid('as needs the identity of the gateway')
    if ([user, password, token, owner].every((one) => one === undefined))
      return { as: { user: as.user, address: as.address } }
    throw invalid('as is given beside a user, token or owner; one of them is enough')
  }
  if (owner !== undefined) {
    if (typeof (owner as Partial<OwnerProof>).sign !== 'function') {
      throw invalid('owner is not what ownerOf(dataDir) resolves with; is an await missing?')
    }
    if (user === undefined && password === undefined && token === undefined) return { owner }
    throw invalid('owner is given beside a user or token; one of them is enough')
  }
  if (user === undefined && password === undefined) {
    if (typeof token === 'function') return { tokens: new TokenSource(token) }
    if (token !== undefined) return { token }
    return identity === undefined ? undefined : { identity: true }
  }
  if (token !== undefined) throw invalid('token is given beside user or password; one of them is enough')
  if (typeof user !== 'string' || user === '' || typeof password !== 'string') {
    throw invalid('user and password belong together')
  }
  return { user, password }
}

function deviceKeysOf(device: string | DeviceKeys, { deviceKeys }: Platform): DeviceKeys {
  if (typeof device === 'object' && typeof device.key === 'function') return device
  if (typeof device !== 'string' || device === '') throw invalid("device must be a name like 'notes'")
  if (deviceKeys !== undefined) return deviceKeys(device)
  throw invalid("the entry nitrostate/client keeps no keys in Node: import connect from 'nitrostate'")
}

function checkMs(given: number | string, what: string): number {
  const value = Number(given)
  if (value > 0 && value <= timerMsMax) return value
  throw invalid(`${what} is ${value}; it must be above 0 and at most ${timerMsMax}`)
}

function invalid(message: string): NitroError {
  return new NitroError('InvalidArgument', message)
}
