/** Options of the daemon. They come from flags, environment, file and defaults, in this order, and are validated once, here. */
import { NitroError } from '../../base/index.ts'
import { isLoopback, parseAddress as splitAddress } from '../../net/index.ts'
import { readBackupOptions, type ServerBackupOptions } from './backup-options.ts'
import { readDiscovery, type ServerDiscoveryOptions } from './discovery-options.ts'
import { readGatewayOptions, type ServerGatewayOptions } from './gateway-options.ts'
import { joinSecretVariable } from './join-secret.ts'
import { invalid, readAddress, readBoolean, type GivenSettings } from './setting-values.ts'
import { type SettingValues, flagName, settingNames, settings } from './settings.ts'

/** Validated options of {@link runServer}. */
export interface ServerOptions
  extends SettingValues, ServerDiscoveryOptions, ServerGatewayOptions, ServerBackupOptions {
  readonly dataDir: string
  readonly listen: string
  /** Which of name and address the operator has not chosen. */
  readonly unchosen: { readonly name: boolean; readonly listen: boolean }
  /** The address by which the cluster knows this member, once its data directory has been read. */
  readonly knownAs?: string | undefined
  /** A runner and a gateway run beside the node. */
  readonly services: boolean
  readonly servicesListen: string
  /** An address, or `off`. */
  readonly dashboardListen: string
  readonly dashboardReadOnly: boolean
  readonly shutdownGraceMs: number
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
  const values = readValues(given)
  const { advertise, dataDir, join, name, peers } = values
  checkName(name, given.name?.origin ?? '--name')
  if (dataDir === undefined) {
    throw new NitroError(
      'InvalidArgument',
      '--data-dir is required: the directory this node keeps its log and state in',
    )
  }
  const discovery = readDiscovery(given, sources.environment?.[joinSecretVariable])
  for (const peer of Object.keys(peers ?? {})) checkName(peer, given.peers?.origin ?? '--peers')
  checkMembership(given, name, peers, join)
  const listen = values.listen ?? peers?.[name] ?? defaultAddress
  if (advertise?.endsWith(':0')) throw invalid(given.advertise, 'port 0 is no address others can dial')
  checkOwnAddress(given, name, advertise ?? listen, peers)
  checkOidc(given)
  return {
    ...values,
    ...discovery,
    ...readServices(given),
    ...readGatewayOptions(given),
    ...readBackupOptions(given),
    dataDir,
    listen,
    tls: values.tls ?? (given.trustedCaUser && 'on'),
    unchosen: { name: given.name === undefined, listen: given.listen === undefined && peers === undefined },
    shutdownGraceMs: values.shutdownGraceMs ?? (discovery.discover === undefined ? 10_000 : replicaGraceMs),
    invocation: sources.invocation ?? 'nitrostate',
  }
}

function readValues(given: GivenSettings): SettingValues {
  const values: Record<string, unknown> = {}
  for (const name of settingNames) {
    const { read } = settings[name]
    if (read !== undefined) values[name] = read(given[name])
  }
  return values as SettingValues
}

function checkOidc({ oidcAudience, oidcIssuer, oidcRoles, oidcUser }: GivenSettings): void {
  const isWhole = oidcIssuer !== undefined && oidcAudience !== undefined
  const some = oidcIssuer ?? oidcAudience ?? oidcUser ?? oidcRoles
  if (some !== undefined && !isWhole) throw invalid(some, 'OIDC logins need both --oidc-issuer and --oidc-audience')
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
  if (String(given.consensus?.value).toLowerCase() === 'bft') {
    const why = `on BFT, a hostile member could deploy a service that reads this member's keys: leave it out, and run "nitrostate service runner" and "nitrostate gateway http" on other machines`
    throw invalid(given.services, why)
  }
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
