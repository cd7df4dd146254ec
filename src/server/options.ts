/** Options of the daemon. They come from flags, environment, file and defaults, in this order, and are validated once, here. */
import { NitroError, readOrigin } from '../../base/index.ts'
import { isLoopback, parseAddress as splitAddress } from '../../net/index.ts'
import { memoryModes, protocols, type Consensus, type MemoryMode } from '../replica/codec.ts'
import { readBackupOptions, type ServerBackupOptions } from './backup-options.ts'
import { homePath } from './config-file.ts'
import { readDiscovery, type ServerDiscoveryOptions } from './discovery-options.ts'
import { readGatewayOptions, type ServerGatewayOptions } from './gateway-options.ts'
import { joinSecretVariable } from './join-secret.ts'
import {
  invalid,
  parseAddress,
  readBoolean,
  readChoice,
  readCount,
  readInterval,
  readList,
  readMilliseconds,
  readPeers,
  readSize,
  readText,
  type GivenSettings,
  type SettingValue,
} from './setting-values.ts'
import { flagName, settingNames, settings } from './settings.ts'

/** The levels that a log line can have, and `silent` for no log. */
export const logLevels = ['debug', 'info', 'warn', 'error', 'silent'] as const
export const tlsModes = ['on', 'both', 'off'] as const
const certByAddressModes = ['auto', 'always', 'never'] as const
export const logFormats = ['auto', 'json', 'pretty'] as const

/** Validated options of {@link runServer}. */
export interface ServerOptions extends ServerDiscoveryOptions, ServerGatewayOptions, ServerBackupOptions {
  readonly name: string
  readonly dataDir: string
  readonly listen: string
  readonly advertise: string | undefined
  readonly peers: Readonly<Record<string, string>> | undefined
  readonly join: readonly string[] | undefined
  readonly learner: boolean
  /** As it was given: the text, or `@` and a path. */
  readonly invite: string | undefined
  readonly tls: (typeof tlsModes)[number] | undefined
  /** Path of the file. */
  readonly foundingSecret: string | undefined
  readonly certificateTtlMs: number | undefined
  /** Paths of PEM files. */
  readonly certFile: string | undefined
  readonly keyFile: string | undefined
  readonly trustedCaFile: string | undefined
  readonly trustedCaUser?: string | undefined
  readonly certByAddress?: (typeof certByAddressModes)[number] | undefined
  /** Which of name and address the operator has not chosen. */
  readonly unchosen: { readonly name: boolean; readonly listen: boolean }
  /** The address by which the cluster knows this member, once its data directory has been read. */
  readonly knownAs?: string | undefined
  readonly insecure: boolean
  /** Origins of web pages, as browsers send them. */
  readonly allowOrigin: readonly string[]
  readonly oidcIssuer: string | undefined
  readonly oidcAudience: string | undefined
  readonly oidcUser: string | undefined
  readonly oidcRoles: string | undefined
  /** Paths of program modules. */
  readonly programs: readonly string[]
  readonly acceptChangedResults?: boolean | undefined
  readonly consensus: Consensus | undefined
  readonly operator: string | undefined
  readonly watchMemory?: MemoryMode | undefined
  /** A runner and a gateway run beside the node. */
  readonly services: boolean
  readonly servicesListen: string
  /** An address, or `off`. */
  readonly dashboardListen: string
  readonly dashboardReadOnly: boolean
  /** The first values of the cluster's settings. */
  readonly quotaBytes: number | undefined
  readonly quotaKeys: number | undefined
  readonly historyRevisions: number | undefined
  readonly historyBytes: number | undefined
  readonly watchProgressMs?: number | undefined
  readonly flagsUpTo: number | undefined
  readonly tickMs: number | undefined
  readonly electionTimeoutMs: number | undefined
  readonly callTimeoutMs?: number | undefined
  readonly minFreeDiskBytes?: number | undefined
  /** In milliseconds; 0 for no scrubbing. */
  readonly scrubInterval?: number | undefined
  readonly logLevel: (typeof logLevels)[number]
  readonly logFormat: (typeof logFormats)[number]
  readonly shutdownGraceMs: number
  readonly exitWithParent: boolean
  /** Has no effect, because one process handles all HTTP/2 connections. */
  readonly grpcProcesses: number
  /** The command that a person types to run this program. It is used in advice about next steps. */
  readonly invocation: string
}

/** The sources of values. The first source that has a value wins. */
export interface ServerOptionSources {
  /** Values of command line flags by setting name. */
  readonly flags?: Readonly<Record<string, unknown>>
  readonly environment?: Readonly<Record<string, string | undefined>>
  /** The parsed configuration file and its path. */
  readonly file?: { readonly path: string; readonly content: unknown }
  readonly invocation?: string
}

const defaultAddress = '127.0.0.1:7401'
/** Longer than the handover of a replica's vote and of its share of the key of draws. */
const replicaGraceMs = 120_000

/**
 * Merges the sources and checks the result.
 * Throws `InvalidArgument`. The message names the flag, variable or file key that the invalid value came from.
 */
export function resolveServerOptions(sources: ServerOptionSources): ServerOptions {
  const given = gather(sources)
  const name = readText(given.name) ?? 'n1'
  checkName(name, given.name?.origin ?? '--name')
  const dataDir = readText(given.dataDir)
  if (dataDir === undefined) {
    throw new NitroError(
      'InvalidArgument',
      '--data-dir is required: the directory this node keeps its log and state in',
    )
  }
  const discovery = readDiscovery(given, sources.environment?.[joinSecretVariable])
  const peers = readPeers(given.peers)
  for (const peer of Object.keys(peers ?? {})) checkName(peer, given.peers?.origin ?? '--peers')
  const join = readAddresses(given.join)
  checkMembership(given, name, peers, join)
  const listen = readAddress(given.listen) ?? peers?.[name] ?? defaultAddress
  const advertise = readAddress(given.advertise)
  if (advertise?.endsWith(':0')) throw invalid(given.advertise, 'port 0 is no address others can dial')
  checkOwnAddress(given, name, advertise ?? listen, peers)
  return {
    name,
    dataDir: homePath(dataDir),
    listen,
    advertise,
    peers,
    join,
    learner: readBoolean(given.learner) ?? false,
    invite: readText(given.invite),
    tls: readChoice(given.tls, tlsModes) ?? (given.trustedCaUser && 'on'),
    foundingSecret: homePathOf(readText(given.foundingSecret)),
    ...discovery,
    certificateTtlMs: readMilliseconds(given.certificateTtlMs, 1_000, Number.MAX_SAFE_INTEGER),
    certFile: homePathOf(readText(given.certFile)),
    keyFile: homePathOf(readText(given.keyFile)),
    trustedCaFile: homePathOf(readText(given.trustedCaFile)),
    trustedCaUser: readText(given.trustedCaUser),
    certByAddress: readChoice(given.certByAddress, certByAddressModes),
    unchosen: { name: given.name === undefined, listen: given.listen === undefined && peers === undefined },
    insecure: readBoolean(given.insecure) ?? false,
    allowOrigin: (readList(given.allowOrigin) ?? []).map((one) => readOrigin(one, given.allowOrigin?.origin)),
    ...readOidc(given),
    programs: (readList(given.programs) ?? []).map(homePath),
    acceptChangedResults: readBoolean(given.acceptChangedResults),
    consensus: readChoice(given.consensus, protocols),
    operator: readText(given.operator),
    watchMemory: readChoice(given.watchMemory, memoryModes),
    ...readServices(given),
    ...readGatewayOptions(given),
    quotaBytes: readSize(given.quotaBytes),
    quotaKeys: readCount(given.quotaKeys, Number.MAX_SAFE_INTEGER),
    historyRevisions: readCount(given.historyRevisions, Number.MAX_SAFE_INTEGER),
    historyBytes: readSize(given.historyBytes),
    ...readBackupOptions(given),
    watchProgressMs: readMilliseconds(given.watchProgressMs, 100, 86_400_000),
    flagsUpTo: readCount(given.flagsUpTo, 255),
    tickMs: readMilliseconds(given.tickMs, 1, 60_000),
    electionTimeoutMs: readMilliseconds(given.electionTimeoutMs, 3, 600_000),
    callTimeoutMs: readMilliseconds(given.callTimeoutMs, 0, 3_600_000),
    minFreeDiskBytes: readSize(given.minFreeDiskBytes),
    scrubInterval: readInterval(given.scrubInterval),
    logLevel: readChoice(given.logLevel, logLevels) ?? 'info',
    logFormat: readChoice(given.logFormat, logFormats) ?? 'auto',
    shutdownGraceMs:
      readMilliseconds(given.shutdownGraceMs, 1, 600_000) ??
      (discovery.discover === undefined ? 10_000 : replicaGraceMs),
    exitWithParent: readBoolean(given.exitWithParent) ?? false,
    grpcProcesses: readCount(given.grpcProcesses, 64) ?? 0,
    invocation: sources.invocation ?? 'nitrostate',
  }
}

function readOidc(given: GivenSettings): Pick<ServerOptions, 'oidcIssuer' | 'oidcAudience' | 'oidcUser' | 'oidcRoles'> {
  const oidcIssuer = readText(given.oidcIssuer)
  const oidcAudience = readText(given.oidcAudience)
  const oidcUser = readText(given.oidcUser)
  const oidcRoles = readText(given.oidcRoles)
  const isWhole = oidcIssuer !== undefined && oidcAudience !== undefined
  const some = given.oidcIssuer ?? given.oidcAudience ?? given.oidcUser ?? given.oidcRoles
  if (some !== undefined && !isWhole) throw invalid(some, 'OIDC logins need both --oidc-issuer and --oidc-audience')
  return { oidcIssuer, oidcAudience, oidcUser, oidcRoles }
}

type ServicesOptions = Pick<ServerOptions, 'services' | 'servicesListen' | 'dashboardListen' | 'dashboardReadOnly'>

function readServices(given: GivenSettings): ServicesOptions {
  const services = readBoolean(given.services) ?? false
  const servicesListen = readAddress(given.servicesListen) ?? '127.0.0.1:8080'
  const isOff = given.dashboardListen?.value === 'off'
  const dashboardListen = isOff ? 'off' : (readAddress(given.dashboardListen) ?? '127.0.0.1:8082')
  const dashboardReadOnly = !isOff && readBoolean(given.dashboardReadOnly) === true
  const read = { services, servicesListen, dashboardListen, dashboardReadOnly }
  const stray = given.servicesListen ?? given.dashboardListen ?? given.dashboardReadOnly
  if (stray !== undefined && given.services === undefined) {
    throw invalid(stray, 'only a server with --services has a gateway')
  }
  if (!services) return read
  if (!isOff && isSamePort(servicesListen, dashboardListen)) {
    const why = 'calls and the dashboard need a port each: give --dashboard-listen another one, or off'
    throw invalid(given.dashboardListen ?? given.servicesListen, why)
  }
  if ((given.certFile ?? given.servicesCertDir) !== undefined || readBoolean(given.insecure) === true) return read
  for (const name of ['servicesListen', 'dashboardListen'] as const) {
    if (read[name] === 'off' || isLoopback(splitAddress(read[name]).host)) continue
    throw invalid(
      given[name],
      'beyond loopback the gateway needs --cert-file or --services-cert-dir, or --insecure behind a proxy that encrypts',
    )
  }
  return read
}

function isSamePort(one: string, other: string): boolean {
  const { port } = splitAddress(one)
  return port !== 0 && port === splitAddress(other).port
}

function homePathOf(path: string | undefined): string | undefined {
  return path === undefined ? undefined : homePath(path)
}

function gather(sources: ServerOptionSources): GivenSettings {
  const file = fileContent(sources.file)
  const given: GivenSettings = {}
  for (const name of settingNames) {
    const { environment: variable } = settings[name]
    const flag = sources.flags?.[name]
    const environment = sources.environment?.[variable]
    if (flag !== undefined) given[name] = { value: flag, origin: flagName(settings[name]) }
    else if (environment !== undefined && environment !== '') given[name] = { value: environment, origin: variable }
    else if (file[name] !== undefined)
      given[name] = { value: file[name], origin: `"${name}" in ${sources.file?.path ?? ''}` }
  }
  return given
}

function fileContent(file: ServerOptionSources['file']): Readonly<Record<string, unknown>> {
  if (file === undefined) return {}
  const { content, path } = file
  if (typeof content !== 'object' || content === null || Array.isArray(content)) {
    throw new NitroError('InvalidArgument', `the configuration file ${path} must hold one JSON object`)
  }
  for (const key of Object.keys(content)) {
    if (!Object.hasOwn(settings, key)) {
      throw new NitroError('InvalidArgument', `unknown key "${key}" in ${path}; known are ${settingNames.join(', ')}`)
    }
  }
  return content as Readonly<Record<string, unknown>>
}

function checkName(name: string, origin: string): void {
  if (!/^[A-Za-z0-9._-]{1,63}$/.test(name)) {
    throw new NitroError(
      'InvalidArgument',
      `${origin}: a node's name is 1 to 63 letters, digits, ".", "_" or "-", not "${name}"`,
    )
  }
}

function checkMembership(
  given: GivenSettings,
  name: string,
  peers: Readonly<Record<string, string>> | undefined,
  join: readonly string[] | undefined,
): void {
  if (peers !== undefined && join !== undefined) {
    throw invalid(given.join, 'give either --peers (a new cluster) or --join (a running one), not both')
  }
  if (peers !== undefined && !Object.hasOwn(peers, name)) {
    throw invalid(
      given.peers,
      `the list has no "${name}", the name of this node; it has ${Object.keys(peers).join(', ')}`,
    )
  }
  if (given.invite !== undefined && (peers !== undefined || join !== undefined)) {
    throw invalid(given.invite, 'an invite says which cluster to join: leave --peers and --join out')
  }
  if (readBoolean(given.learner) === true && join === undefined) {
    throw invalid(given.learner, 'only a node that joins a running cluster (--join) can be a learner')
  }
}

/**
 * Rejects a node whose address belongs to another name in `--peers`, which happens when a command line is copied
 * without changing `--name`. Its data directory would be bound to the wrong member permanently.
 */
function checkOwnAddress(
  given: GivenSettings,
  name: string,
  address: string,
  peers: ServerOptions['peers'] = {},
): void {
  const [other] = Object.entries(peers).find(([, at]) => at === address) ?? []
  if (other === undefined || peers[name] === address) return
  throw invalid(
    given.advertise ?? given.listen,
    `${address} is the address of "${other}" in the list of peers, but this node is called "${name}"; ` +
      `give each node its own --name, such as --name ${other} here, and its own --data-dir`,
  )
}

function readAddress(given: SettingValue | undefined): string | undefined {
  const value = readText(given)
  if (value !== undefined && given !== undefined) parseAddress(value, given.origin)
  return value
}

function readAddresses(given: SettingValue | undefined): readonly string[] | undefined {
  const values = readList(given)
  if (given !== undefined) for (const value of values ?? []) parseAddress(value, given.origin)
  return values
}
