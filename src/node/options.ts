/** The options of `openNode`, and their validation. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { NitroError, OptionRules, checkList, checkObject, checkOverrides } from '../../base/index.ts'
import type { BasicLogger, Logger, Metrics } from '../../base/index.ts'
import { checkedChanges } from '../../execution/index.ts'
import type { MachineLimits, Program, SettingChanges } from '../../execution/index.ts'
import type { TextSocketHandler } from '../../net/node.ts'
import type { OidcProvider } from '../identity/index.ts'
import { defaultSizes, optionTypes, resolveMemberOptions } from '../replica/index.ts'
import type {
  CodeLoaders,
  Consensus,
  DiscoverySettings,
  MemberOptions,
  MemoryMode,
  ReplicaPorts,
  ReplicaSizes,
} from '../replica/index.ts'
import type { BackupOptions } from './backups/options.ts'
import type { TlsMode } from './trust/encryption.ts'

/** Options of `openNode`. Without any option, the node is a single node in memory. */
export interface NodeOptions<
  List extends readonly Program[] = readonly Program[],
  Log extends BasicLogger = Logger,
> extends DiscoverySettings {
  /**
   * This member's name. Default `node`. With `discover` the default is the host name, and eight random digits are added.
   *
   * A name has 1 to 63 letters, digits, dots, underscores or dashes.
   */
  readonly name?: string | undefined
  /**
   * The directory for log and state. Default: none; everything is in memory and lost when the process ends.
   *
   * If the option is present, it must not be undefined or empty. A node refuses to found a cluster here if a folder in this directory,
   * or the directory above it, holds the data of another node.
   *
   * Once the directory belongs to a member, `join` and `invite` are ignored.
   */
  readonly dataDir?: string | undefined
  /**
   * The `host:port` to listen on for peers and clients. Default: no port is opened. A member of a cluster needs a port.
   *
   * Port 0 takes a free port. Workers of `node:cluster` cannot share a port.
   */
  readonly listen?: string | undefined
  /** The address at which others reach this node, if it differs from `listen`. */
  readonly advertise?: string | undefined
  /** The addresses of all members by name, this one included: of the founders, or of a cluster whose members have moved. */
  readonly peers?: Readonly<Record<string, string>> | undefined
  /** Addresses of members of a running cluster that this node is to join. */
  readonly join?: readonly string[] | undefined
  /** Join as a learner that is not promoted automatically. */
  readonly learner?: boolean | undefined
  /**
   * `on`: TLS only. `both`: also plain text, while a cluster changes from one to the other. `off`: plain text. Default: `off` on loopback
   * addresses and with `insecure`, else `on`.
   */
  readonly tls?: TlsMode | undefined
  /**
   * For bootstrapping a cluster of several members over TLS: the same secret on each, with at least 32 characters. It
   * is used only until the cluster has formed.
   */
  readonly foundingSecret?: string | undefined
  /** A member invite. This node joins the cluster that issued it. */
  readonly invite?: string | undefined
  /** No certificate is issued for longer than this, in milliseconds. Default: members 30 days, services 7 days, people a year. */
  readonly certificateTtlMs?: number | undefined
  /**
   * PEM file with a certificate that browsers trust. It is presented to clients that request one of its host names
   * (SNI). The file is reloaded every 10 s; an invalid certificate does not replace the current one.
   */
  readonly certFile?: string | undefined
  /** PEM file with the private key of `certFile`. By default the key is read from `certFile`. */
  readonly keyFile?: string | undefined
  /**
   * PEM file with certificate authorities to trust in addition to the cluster's, reloaded every 10 s. The common name
   * of a certificate that they issued is its user, which may not be `root` or a service.
   */
  readonly trustedCaFile?: string | undefined
  /** The user of every certificate that `trustedCaFile` has issued, in place of its common name. It may be `root`. Needs `tls`. */
  readonly trustedCaUser?: string | undefined
  /**
   * Whether clients other than NitroState's get `certFile` when they dial an IP address. With `auto` they do
   * if it names that address and an authority of `trustedCaFile` has issued it. Default: `auto`.
   */
  readonly certByAddress?: 'auto' | 'always' | 'never' | undefined
  /** Allow plain text beyond loopback addresses. */
  readonly insecure?: boolean | undefined
  /** Programs in addition to the built-in programs, each in any number of versions. Only versions that all members have are run. */
  readonly programs?: List | undefined
  /**
   * Start even if replaying the log gives calls of programs other outcomes than they had, instead of stopping with `ReplayRefused`.
   * Answers that were given before the crash may then no longer hold, so set it for one start only. Default false.
   */
  readonly acceptChangedResults?: boolean | undefined
  /**
   * Run every method twice, and refuse it with `NonDeterministic` when the two runs differ. For tests: each method costs a second
   * run, and all members must have the same setting. Default false.
   *
   * It also refuses `process.cwd` and common functions of `node:fs` and `node:child_process`. It cannot find
   * differences between machines, such as `process.env` or the time zone.
   */
  readonly checkPrograms?: boolean | undefined
  /**
   * The consensus protocol. With `bft`, four members tolerate one Byzantine member, and seven tolerate two. All members
   * must have the same setting, and it cannot be changed later. Default `raft`.
   */
  readonly consensus?: Consensus | undefined
  /**
   * The public key of the operator who may change the members of a BFT cluster, as printed by `nitrostate trust
   * operator-key`. It must be the same on all members, and is needed to found a cluster that has a `dataDir`.
   */
  readonly operator?: string | undefined
  /** Limits of the state machine that differ from the defaults. Members with different limits refuse each other. */
  readonly limits?: Partial<MachineLimits> | undefined
  /**
   * The first values of the cluster's settings, such as `quotaBytes`. A setting that has been set before keeps its value, which
   * only `admin.configure` changes.
   */
  readonly initialSettings?: SettingChanges | undefined
  /**
   * Offer no flag (feature gate) above this number, which is at least 26. A flag becomes active only if all members offer it, and after that no
   * member can be downgraded to a release that lacks it. Setting this on one member therefore keeps a downgrade
   * possible for as long as you want. Default: all flags that this release knows.
   */
  readonly flagsUpTo?: number | undefined
  /**
   * With `false`, this node runs no WebAssembly, so no programs can be deployed while it is a member. That keeps the cluster open to
   * members that cannot run it. Once all members have offered it, the cluster refuses such a node. Default: true, if the process can.
   */
  readonly webAssembly?: boolean | undefined
  /** Gets what deployed programs print, as each call runs on this node; for tests, `console.log` will do. Default: it is dropped. */
  readonly print?: ((text: string, program: string) => void) | undefined
  /**
   * Gets the log of the node; `console` will do. Default: warnings and errors go to standard error.
   *
   * `console` gets no debug lines. To see them, pass `{ ...console }`.
   */
  readonly logger?: Log | undefined
  /** Receives the node's measurements. For Prometheus, give `prometheusMetrics()` of `nitrostate/monitoring`. */
  readonly metrics?: Metrics | undefined
  /** Answers plain HTTP requests on the same port. */
  readonly http?: ((request: IncomingMessage, response: ServerResponse) => void) | undefined
  /** Takes WebSockets on the same port, by the path of their request. The WebSockets end with the node. */
  readonly webSocket?: TextSocketHandler | undefined
  /**
   * Origins of web pages that may connect as clients and open these WebSockets, such as `https://app.example`. Requests of pages reach
   * `http` in any case, which has to refuse them by their `Origin` header. Default: none.
   */
  readonly allowOrigin?: readonly string[] | undefined
  /** An OpenID Connect provider whose tokens are also accepted. Default: none. */
  readonly companyLogins?: OidcProvider | undefined
  /** Takes HTTP/2 connections on the same port. The connections end with the node. */
  readonly http2?: ((socket: Socket) => void) | undefined
  /** Heartbeat interval in milliseconds. Default 50. A lower value gives faster failover and more load. */
  readonly tickMs?: number | undefined
  /** Shortest election timeout in milliseconds, rounded to ticks. Default 500. If it is too low, pauses cause elections. */
  readonly electionTimeoutMs?: number | undefined
  /** Deadline of requests on this node that give no `timeoutMs`. Default 10,000 ms. */
  readonly timeoutMs?: number | undefined
  /** A method or query of a program in code is interrupted after this time; 0 for never. Default 30,000 ms. */
  readonly callTimeoutMs?: number | undefined
  /** How long a user's token is valid, in milliseconds. Default: one hour. */
  readonly authTokenTtlMs?: number | undefined
  /** With less free room than this, the disk is short and growth is refused. Default: 480 MiB, less on disks below 5 GB. */
  readonly minFreeDiskBytes?: number | undefined
  /** Scheduled backups, such as `{ dir: 'backups', everyMs: 3_600_000 }`. Default: this member makes none. */
  readonly backup?: BackupOptions | undefined
  /** The time in which the data directory is read once in the background, to find and repair damage; 0 for never. Default: a day. */
  readonly scrubIntervalMs?: number | undefined
  /** Bounds of memory and disk. */
  readonly sizes?: Partial<ReplicaSizes> | undefined
  /**
   * When this node counts as short of memory. `shared` is for a process that also runs an application: only if the state, without its
   * values, takes enough memory to be a cause. `dedicated` leaves more room, as a server does. `off`: never. Default `shared`.
   */
  readonly watchMemory?: MemoryMode | undefined
  /**
   * Run the node in a worker thread, so that an application that blocks its event loop causes no election. `programs` is
   * then the URL of a module, and `http`, `http2`, `webSocket` and `ports` are refused. Default false.
   */
  readonly thread?: boolean | undefined
  /** Replacements for clock, disk, network and the like. The simulator and tests provide their own. */
  readonly ports?: Partial<ReplicaPorts & CodeLoaders> | undefined
}

/**
 * Options of `openNode` for a node in a worker thread.
 *
 * Such a node differs from others in these ways:
 * - `status()` returns a copy that is renewed every 100 ms. `admin.status()` is always fresh.
 * - `auth.callerOf` is refused. `auth.requireRoot`, `auth.loginKeys` and `auth.devices.challenge` block until the
 *   thread answers.
 * - `logger`, `print` and `metrics` run on the application's thread. While it is blocked, up to 4 MiB of output and
 *   16,384 samples of histograms are kept.
 * - If the thread dies, `stopped` resolves with an `Internal` error. A call of a program has no memory limit, so it can
 *   fill the heap and end the node. One allocation that far exceeds the heap makes Node abort the whole process.
 * - The thread inherits Node's options, and `--max-old-space-size` applies to each thread.
 */
export interface ThreadNodeOptions<Log extends BasicLogger = Logger> extends Omit<
  NodeOptions<readonly Program[], Log>,
  'programs' | 'http' | 'http2' | 'webSocket' | 'ports'
> {
  readonly thread: true
  /** The file URL or path of a module whose default export is an array of programs. */
  readonly programs?: URL | string | undefined
}

const nodeRules = new OptionRules<NodeOptions>(optionTypes, { strict: true })

/** The options as they are now. A node reads them while it opens, and keeps some. */
export function copyOptions<Options extends NodeOptions | ThreadNodeOptions>(options: Options): Options {
  const copy = nodeRules.copy(options, [
    'peers',
    'join',
    'discover',
    'limits',
    'initialSettings',
    'allowOrigin',
    'companyLogins',
    'backup',
    'sizes',
  ])
  // The programs themselves are code.
  return Array.isArray(copy?.programs) ? { ...copy, programs: copy.programs.slice() } : copy
}

export const optionNames: readonly string[] = Object.keys(nodeRules.types)

/**
 * Returns the options that have a default. Throws `InvalidArgument`, also for an unknown name: a misspelt `dataDir` would open
 * a node in memory, and nobody would notice before the first restart.
 */
export function checkOptions(options: NodeOptions): MemberOptions {
  checkObject(options, 'what openNode is given', "{ dataDir: 'data/n1' }")
  nodeRules.check(options, 'openNode')
  checkOverrides(options.sizes, defaultSizes, 'sizes')
  const { peers, join, programs } = options
  for (const name of texts) checkText(options[name], name)
  checkFiles(options)
  checkUseOfFiles(options)
  if (options.companyLogins) checkOidcProvider(options.companyLogins)
  checkFoundingSecret(options.foundingSecret)
  if (options.tls !== undefined && !tlsModes.includes(options.tls)) {
    throw new NitroError('InvalidArgument', `tls is ${JSON.stringify(options.tls)}; it must be on, both or off`)
  }
  if (peers !== undefined) checkObject(peers, 'peers', "{ n1: '127.0.0.1:7401' }")
  if (join !== undefined) checkList(join, 'join', "['127.0.0.1:7401']")
  if (options.allowOrigin !== undefined) checkList(options.allowOrigin, 'allowOrigin', "['https://app.example']")
  if (programs !== undefined) checkList(programs, 'programs', '[defineProgram(...)]')
  checkedChanges(options.initialSettings ?? {})
  return resolveMemberOptions(options, options.dataDir === undefined)
}

const texts = [
  ...(['name', 'dataDir', 'listen', 'advertise', 'invite', 'operator'] as const),
  ...(['certFile', 'keyFile', 'trustedCaFile'] as const),
]

function checkFiles({ certFile, keyFile, trustedCaFile, tls }: NodeOptions): void {
  if (keyFile !== undefined && certFile === undefined) {
    throw new NitroError('InvalidArgument', 'keyFile: certFile is missing, the file with the certificate of this key')
  }
  if (tls !== 'off' || (certFile === undefined && trustedCaFile === undefined)) return
  const name = certFile === undefined ? 'trustedCaFile' : 'certFile'
  throw new NitroError('InvalidArgument', `${name} has no use with tls off: leave one of them out`)
}

function checkUseOfFiles({ certByAddress, certFile, discover, tls, trustedCaFile, trustedCaUser }: NodeOptions): void {
  const refuse = (message: string): never => {
    throw new NitroError('InvalidArgument', message)
  }
  if (![undefined, 'auto', 'always', 'never'].includes(certByAddress)) {
    refuse(`certByAddress is ${JSON.stringify(certByAddress)}; it must be auto, always or never`)
  }
  if (certByAddress === 'always' && certFile === undefined) refuse('certByAddress: certFile is missing (--cert-file)')
  if (trustedCaUser === undefined) return
  if (trustedCaFile === undefined)
    refuse('trustedCaUser: trustedCaFile is missing, the file with the authority (--trusted-ca-file)')
  if (trustedCaUser === '' || trustedCaUser.includes('/')) refuse('trustedCaUser must name a user, and no service')
  if ((tls ?? discover) === undefined)
    refuse("trustedCaUser needs tls: 'on', or clients without a certificate would get in too")
}

const oidcRules = new OptionRules<OidcProvider>({
  issuer: 'string',
  audience: 'any',
  user: 'string',
  roles: 'string',
})

function checkOidcProvider(service: OidcProvider): void {
  oidcRules.check(service, 'companyLogins')
  if (typeof service.audience === 'string' || Array.isArray(service.audience)) return
  throw new NitroError(
    'InvalidArgument',
    'companyLogins needs audience, or tokens for any other application would be accepted',
  )
}

function checkText(value: unknown, name: string): void {
  if (value === undefined || typeof value === 'string') return
  throw new NitroError('InvalidArgument', `${name} must be a string, not ${typeof value}`)
}

const tlsModes: readonly string[] = ['on', 'both', 'off'] satisfies TlsMode[]
const foundingSecretMin = 32

function checkFoundingSecret(secret: string | undefined): void {
  checkText(secret, 'foundingSecret')
  if (secret === undefined || secret.length >= foundingSecretMin) return
  const message = `foundingSecret has ${secret.length} characters; it needs ${foundingSecretMin}, drawn at random`
  throw new NitroError('InvalidArgument', message)
}
