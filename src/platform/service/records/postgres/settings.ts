/** Reads a `postgres://` address. What it leaves out, `pg` takes from variables such as `PGUSER` and `PGPASSWORD`. */
import { wrongAddress } from '../../adapters/address.ts'
import type { AdapterAddress, AdapterContext, AdapterHost } from '../../adapters/api.ts'
import { numberOf, secretOf, switchOf, tlsOf, tlsParameters } from '../../adapters/parameters.ts'
import type { TlsFiles } from '../../adapters/parameters.ts'
import { requireTlsChoice } from '../../adapters/plain-text.ts'
import { aliases } from './parameter-names.ts'

/** How much longer than the server the client waits, so that the server's own timeout comes first. */
const answerMarginMs = 5_000

const sslModes = ['disable', 'allow', 'prefer', 'no-verify', 'require', 'verify-ca', 'verify-full'] as const

/** What `pg` takes the values of `PGSSLMODE` for. It ignores all others. */
const modesOfVariable: ReadonlyMap<string | undefined, (typeof sslModes)[number]> = new Map([
  ['disable', 'disable'],
  ['no-verify', 'no-verify'],
  ['prefer', 'verify-full'],
  ['require', 'verify-full'],
  ['verify-ca', 'verify-full'],
  ['verify-full', 'verify-full'],
])

export interface TlsSettings {
  /** The files as they were at the start. */
  readonly files: TlsFiles
  readonly readFiles: () => Promise<TlsFiles | undefined>
  /** `name` includes the authority. */
  readonly verifies: 'name' | 'authority' | 'nothing'
  /** Whether a server without TLS is used in plain text, if it is on this machine. */
  readonly isOptional: boolean
}

export interface PostgresSettings {
  readonly hosts: readonly AdapterHost[]
  readonly schema: string | undefined
  readonly tls: TlsSettings | undefined
  readonly needsChannelBinding: boolean
  /** Options of a `Pool` of `pg`. */
  readonly pool: object
}

/** Throws `InvalidArgument`. */
export async function settingsOf(given: AdapterAddress, context: AdapterContext): Promise<PostgresSettings> {
  const address = withOwnNames(given)
  const { hosts, parameters } = address
  if (hosts.length === 0)
    throw wrongAddress(address, 'it needs a host, as in postgres://user:password@host:5432/database')
  choiceOf(address, 'target_session_attrs', ['any', 'read-write', 'primary'])
  choiceOf(address, 'gssencmode', ['disable', 'prefer'])
  const binding = choiceOf(address, 'channel_binding', ['disable', 'prefer', 'require']) ?? 'disable'
  const timeoutMs = numberOf(address, 'timeout-ms', 1, 3_600_000) ?? 10_000
  const sendsTimeout = switchOf(address, 'statement-timeout') ?? switchOf(address, 'pgbouncer') !== true
  const password = (): Promise<string | undefined> => secretOf(address, 'password', context)
  const tls = await tlsSettingsOf(address, context)
  const pool = {
    user: address.user,
    password: (await password()) === undefined ? undefined : password,
    database: address.path === '' ? undefined : address.path,
    // `driverPool` replaces this for TLS. Without it, `pg` would read `PGSSLMODE`.
    ssl: false,
    sslnegotiation: choiceOf(address, 'sslnegotiation', ['postgres', 'direct']),
    enableChannelBinding: binding !== 'disable',
    // `URLSearchParams` writes a space as a plus sign.
    options: parameters.get('options')?.replaceAll(/(?<=-c)\+|\+(?=-)/g, ' '),
    max: numberOf(address, 'pool-size', 1, 1_000) ?? 10,
    connectionTimeoutMillis: 1_000 * (numberOf(address, 'connect_timeout', 0, 3_600) ?? 0) || timeoutMs,
    statement_timeout: sendsTimeout ? timeoutMs : undefined,
    query_timeout: timeoutMs + answerMarginMs,
    application_name: parameters.get('application_name'),
    fallback_application_name: 'nitrostate',
    allowExitOnIdle: true,
  }
  return {
    hosts,
    schema: parameters.get('schema'),
    tls,
    needsChannelBinding: binding === 'require',
    pool,
  }
}

function choiceOf<const Value extends string>(
  address: AdapterAddress,
  name: string,
  values: readonly Value[],
): Value | undefined {
  const value = values.find((one) => one === address.parameters.get(name))
  if (value !== undefined || !address.parameters.has(name)) return value
  throw wrongAddress(address, `${name} must be one of ${values.join(', ')}`)
}

/** As in libpq, parameters such as `host` replace the parts before them. */
function withOwnNames(address: AdapterAddress): AdapterAddress {
  const parameters = new Map(address.parameters)
  // To Prisma, `sslcert` is the authority.
  const isAuthority = !['sslkey', 'key', 'sslrootcert', 'ca'].some((name) => parameters.has(name))
  for (const [alias, name] of Object.entries(isAuthority ? { ...aliases, sslcert: 'ca' } : aliases)) {
    const value = parameters.get(alias)
    if (value === undefined || (alias === 'sslrootcert' && value === 'system')) continue
    if (parameters.has(name)) throw wrongAddress(address, `it has both ${name} and ${alias}; leave out one`)
    parameters.set(name, alias === 'ssl' ? value.replace(/^(?:1|require)$/, 'true').replace(/^0$/, 'false') : value)
  }
  const port = numberOf(address, 'port', 1, 0xffff)
  const named = parameters
    .get('host')
    ?.split(',')
    .filter((host) => host !== '')
  const hosts = named?.map((host) => ({ host, port: address.hosts[0]?.port })) ?? address.hosts
  return {
    ...address,
    parameters,
    hosts: hosts.map((one) => ({ host: one.host, port: port ?? one.port })),
    user: parameters.get('user') ?? address.user,
    password: parameters.get('password') ?? address.password,
    path: parameters.get('dbname') ?? address.path,
  }
}

/** Undefined for plain text. `PGSSLMODE` counts only if the address says nothing about TLS. */
async function tlsSettingsOf(address: AdapterAddress, context: AdapterContext): Promise<TlsSettings | undefined> {
  const parameters = new Map(address.parameters)
  const isImplied =
    parameters.get('channel_binding') === 'require' ||
    [...tlsParameters, 'sslrootcert', 'sslaccept'].some((name) => parameters.has(name))
  const modeOfVariable = isImplied ? undefined : modesOfVariable.get(context.environment['PGSSLMODE'])
  const mode = choiceOf(address, 'sslmode', sslModes) ?? modeOfVariable
  const isOn = String(mode !== 'disable')
  if (mode !== undefined && (parameters.get('tls') ?? isOn) !== isOn)
    throw wrongAddress(address, 'it has both tls and sslmode; leave out one')
  if (mode === undefined && !isImplied) {
    requireTlsChoice(address, ['sslmode=require', 'sslmode=disable'])
    return undefined
  }
  if (!parameters.has('tls')) parameters.set('tls', isOn)
  const readFiles = (): Promise<TlsFiles | undefined> => tlsOf({ ...address, parameters }, context)
  const files = await readFiles()
  if (files === undefined) return undefined
  const isOptional = (mode === 'allow' || mode === 'prefer') && !isImplied
  return { files, readFiles, isOptional, verifies: isOptional ? 'nothing' : verificationOf(address, mode) }
}

/** As in `pg`, and unlike in libpq, `require` verifies the certificate. */
function verificationOf(address: AdapterAddress, mode: string | undefined): TlsSettings['verifies'] {
  const { parameters } = address
  const accepted = choiceOf(address, 'sslaccept', ['strict', 'accept_invalid_certs'])
  if (mode === 'verify-full' || accepted === 'strict' || parameters.get('sslrootcert') === 'system') return 'name'
  // Anybody can get a certificate from a public authority, so there only the name proves something.
  if (mode === 'verify-ca') return parameters.has('ca') ? 'authority' : 'name'
  if (mode === 'no-verify' || accepted === 'accept_invalid_certs') return 'nothing'
  if (mode === undefined || switchOf(address, 'uselibpqcompat') !== true) return 'name'
  return parameters.has('ca') ? 'authority' : 'nothing'
}
