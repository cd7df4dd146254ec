/** The options of `openMesh`, with their validation and defaults. */
import {
  NitroError,
  OptionRules,
  checkList,
  checkObject,
  readOrigin,
  silentLogger,
  silentMetrics,
  systemClock,
  systemRandom,
  systemScheduler,
} from '../../../base/index.ts'
import type { BasicLogger, Clock, Logger, Metrics, Random, Scheduler } from '../../../base/index.ts'
import { checkName, defineGossip, meshLimits } from '../../../net/gossip/index.ts'
import type { GossipProtocol } from '../../../net/gossip/index.ts'
import { normalEndpoint, parseAddress } from '../../../net/index.ts'
import type { Transport } from '../../../net/index.ts'
import { guardedLogger } from '../../waiting/index.ts'

/** The clock, timers, randomness and network that a mesh uses. */
export interface MeshPorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly transport: Transport
}

/** Options of `openMesh`. */
export interface MeshOptions<Log extends BasicLogger = Logger> {
  /** The name of the mesh. A peer with a different name is refused. It is not a secret. */
  readonly name: string
  /**
   * The `host:port` on which to accept peers; port 0 picks a free one. By default, and in web pages, the process only
   * dials.
   */
  readonly listen?: string | undefined
  /** The address that others dial. Default: the one of `listen`; none if that is `0.0.0.0` or `[::]`. */
  readonly advertise?: string | undefined
  /**
   * Addresses of members, retried for as long as the mesh is open. One reachable member is enough. The list may include
   * this process's own address.
   */
  readonly join?: readonly string[] | undefined
  /** A display name for this process in the list of members. */
  readonly label?: string | undefined
  /** Protocols of `defineGossip`. */
  readonly protocols?: readonly GossipProtocol<unknown, unknown>[] | undefined
  /**
   * The path of an identity file. Links are encrypted, and both ends prove who they are. Not in web pages. The file is
   * read again every 5 s, and revocations are stored beside it in `FILE.revoked`.
   */
  readonly identity?: string | undefined
  /**
   * With `identity`: the users to admit besides the identity's own. `shop/` matches all services of a namespace, `*`
   * all users of the cluster.
   */
  readonly users?: readonly string[] | undefined
  /** Allows plain text beyond loopback: whoever reaches a member may then read and change everything in the mesh. */
  readonly insecure?: boolean | undefined
  /** The origins of web pages that may link with this process. Default: none. */
  readonly allowOrigin?: readonly string[] | undefined
  /** Logs refused links and errors thrown by handlers. Without a logger, those errors become unhandled rejections. */
  readonly logger?: Log | undefined
  /** Gets the metrics `nitrostate_mesh_*`. */
  readonly metrics?: Metrics | undefined
  /** Replaces the system's clock, scheduler, random source or transport, as the simulator does. */
  readonly ports?: Partial<MeshPorts> | undefined
}

export interface MeshSettings extends Omit<MeshPorts, 'transport'>, Pick<MeshOptions, 'name' | 'listen' | 'advertise'> {
  readonly join: readonly string[]
  readonly label: string
  readonly protocols: readonly GossipProtocol<unknown, unknown>[]
  readonly users: readonly string[]
  readonly allowOrigins: ReadonlySet<string>
  readonly logger: Logger
  readonly metrics: Metrics
}

const meshRules = new OptionRules<MeshOptions>(
  {
    name: 'any',
    listen: 'any',
    advertise: 'any',
    join: 'any',
    label: 'any',
    protocols: 'any',
    identity: 'any',
    users: 'any',
    insecure: 'truthy',
    allowOrigin: 'any',
    logger: 'any',
    metrics: 'any',
    ports: 'any',
  },
  { strict: true },
)
const joinMax = 64

/** Throws `InvalidArgument`. */
export function checkMeshOptions(options: MeshOptions<BasicLogger>): MeshSettings {
  checkObject(options, 'what openMesh is given', "{ name: 'shed', listen: '127.0.0.1:7500' }")
  meshRules.check(options, 'openMesh')
  const { name, listen, advertise, identity, label = '', ports } = options
  checkName(name, 'the name of a mesh')
  if (label !== '') checkName(label, 'label')
  for (const address of [listen, advertise]) {
    if (address !== undefined && parseAddress(address).host.length > 255)
      throw invalid('a host name has at most 255 characters')
  }
  if (advertise !== undefined && listen === undefined) throw invalid('advertise needs listen')
  if (identity !== undefined && typeof identity !== 'string')
    throw invalid('identity must be the path of an identity file')
  if (options.users !== undefined && identity === undefined)
    throw invalid('users needs identity, by which they are known')
  const join = [...new Set(texts(options.join, 'join', "['127.0.0.1:7501']").map(normalEndpoint))]
  if (join.length > joinMax) throw invalid(`join has ${join.length} addresses; at most ${joinMax} are allowed`)
  return {
    name,
    listen,
    advertise,
    label,
    join,
    protocols: protocolsOf(options),
    users: texts(options.users, 'users', "['ann', 'shop/']"),
    allowOrigins: new Set(
      texts(options.allowOrigin, 'allowOrigin', "['https://app.example']").map((one) => readOrigin(one)),
    ),
    logger: guardedLogger(checkMethods(options.logger ?? silentLogger, 'logger', ['debug', 'warn', 'error'])),
    metrics: checkMethods(options.metrics ?? silentMetrics, 'metrics', ['add', 'set']),
    clock: ports?.clock ?? systemClock,
    scheduler: ports?.scheduler ?? systemScheduler,
    random: ports?.random ?? systemRandom,
  }
}

function checkMethods<T>(given: T, what: string, methods: readonly (keyof T & string)[]): T {
  if (methods.every((method) => typeof given[method] === 'function')) return given
  throw invalid(`${what} must be an object with the methods ${methods.join(', ')}`)
}

function texts(given: readonly string[] | undefined, what: string, example: string): readonly string[] {
  if (given === undefined) return []
  checkList(given, what, example)
  if (given.every((one) => typeof one === 'string')) return given
  throw invalid(`${what} must be a list of texts such as ${example}`)
}

function protocolsOf({ protocols = [] }: MeshOptions<BasicLogger>): MeshSettings['protocols'] {
  checkList(protocols, 'protocols', '[defineGossip(...)]')
  if (protocols.length > meshLimits.protocols) throw invalid(`at most ${meshLimits.protocols} protocols are allowed`)
  for (const [at, { name, version }] of protocols.map(defineGossip).entries()) {
    if (protocols.slice(0, at).some((one) => one.name === name && one.version === version))
      throw invalid(`version ${version} of the protocol ${name} is given twice`)
  }
  return protocols
}

export function invalid(message: string): NitroError {
  return new NitroError('InvalidArgument', message)
}
