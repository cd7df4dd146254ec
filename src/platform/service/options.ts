/** Validates the options of `createApp`, and fills in missing ones from environment variables and defaults. */
import { NitroError, OptionRules, checkObject, nearestName, readOrigin, refuseRounding } from '../../../base/index.ts'
import type { BasicLogger, Logger } from '../../../base/index.ts'
import { canonicalName, wrongOption } from '../../messages/codec.ts'
import type { Node } from '../../node/index.ts'
import { guardedLogger, guardedMetrics } from '../../waiting/index.ts'
import { chooseAdapter } from './adapters/choice.ts'
import type { Choice } from './adapters/choice.ts'
import type { AppOptions, Plugin, ServiceLimits } from './api.ts'
import type { BroadcastAdapter } from './broadcast/adapter.ts'
import { broadcastsKind } from './broadcast/schemes.ts'
import type { Codec } from './codecs/codec.ts'
import type { Discovery } from './discovery/discovery.ts'
import { discoveryKind } from './discovery/schemes.ts'
import type { Environment, Host } from './host.ts'
import { addressesOf } from './listen-address.ts'
import { recordsKind } from './records/schemes.ts'
import type { RecordStore } from './records/store.ts'
import type { StreamAdapter } from './streams/adapter.ts'
import { streamsKind } from './streams/schemes.ts'

export const defaultLimits: ServiceLimits = {
  callsMax: 1_000,
  messageBytesMax: 4 << 20,
  creditBytes: 256 << 10,
}

/** The string options, and the environment variable that each falls back to. */
const texts = {
  name: 'NITROSTATE_APP_NAME',
  version: 'NITROSTATE_APP_VERSION',
  namespace: 'NITROSTATE_APP_NAMESPACE',
  identity: 'NITROSTATE_APP_IDENTITY',
  advertise: 'NITROSTATE_APP_ADVERTISE',
} as const

const appRules = new OptionRules<AppOptions>(
  {
    name: 'any',
    version: 'any',
    namespace: 'any',
    identity: 'any',
    advertise: 'any',
    cluster: 'any',
    listen: 'any',
    discovery: 'any',
    metadata: 'any',
    timeoutMs: 'any',
    drainMs: 'any',
    codecs: 'any',
    largeIntegers: 'any',
    plugins: 'any',
    allowOrigin: 'any',
    limits: 'any',
    logger: 'any',
    metrics: 'any',
    ports: 'any',
    records: 'any',
    broadcasts: 'any',
    streams: 'any',
  },
  { strict: true },
)

const prefix = 'NITROSTATE_APP_'
/** All variables, without their prefix. */
const variables = [
  ...Object.values(texts).map((name) => name.slice(prefix.length)),
  'LISTEN',
  'ENDPOINTS',
  'INSTANCE',
  'DISCOVERY',
  'BROADCASTS',
  'STREAMS',
  'RECORDS',
]

const textMax = 256

/** The resolved options. A field is undefined only if it was not set and has no default. */
export interface AppSettings {
  readonly timeoutMs: number
  readonly drainMs: number
  readonly codecs: readonly Codec[]
  readonly plugins: readonly Plugin[]
  readonly logger: Logger
  readonly metadata: Readonly<Record<string, string>>
  readonly name: string | undefined
  readonly version: string
  readonly namespace: string | undefined
  readonly identity: string | undefined
  readonly advertise: string | undefined
  /** The id that a runner gave this process start. The runner uses it to find the app's registry entries. */
  readonly startId: string | undefined
  readonly cluster: AppOptions['cluster']
  readonly listen: AppOptions['listen']
  readonly discovery: Choice<Discovery> | undefined
  readonly records: Choice<RecordStore> | undefined
  readonly broadcasts: Choice<BroadcastAdapter> | undefined
  readonly streams: Choice<StreamAdapter> | undefined
  readonly allowOrigins: ReadonlySet<string>
  readonly limits: ServiceLimits
  readonly metrics: AppOptions['metrics']
  readonly ports: NonNullable<AppOptions['ports']>
}

/** Throws `InvalidArgument`, which names the option or the variable. */
export function readOptions(
  options: AppOptions<BasicLogger>,
  { environment, logger: defaultLogger }: Pick<Host, 'environment' | 'logger'>,
): AppSettings {
  checkObject(options, 'what createApp is given', "{ name: 'greeter' }")
  appRules.check(options, 'createApp')
  const text = (name: keyof typeof texts): string | undefined => {
    const variable = texts[name]
    const given = options[name]
    if (given !== undefined) return checkText(given, name)
    const found = textIn(environment, variable)
    return found === undefined ? undefined : checkText(found, variable)
  }
  const logger = guardedLogger(
    options.logger ?? (options.cluster as Partial<Node> | undefined)?.logger ?? defaultLogger,
  )
  refuseMistyped(environment)
  const namespace = text('namespace')
  const listen = options.listen ?? textIn(environment, 'NITROSTATE_APP_LISTEN')
  if (listen !== undefined) addressesOf(checkListen(listen))
  refuseRounding(options.largeIntegers, environment)
  return {
    name: text('name'),
    version: text('version') ?? '0.0.0',
    namespace: namespace === undefined ? undefined : canonicalName(namespace, 'namespace'),
    identity: text('identity'),
    advertise: text('advertise'),
    startId: /\/([\da-f]{1,32})$/.exec(textIn(environment, 'NITROSTATE_APP_INSTANCE') ?? '')?.[1],
    cluster: checkCluster(options.cluster ?? endpointsOf(environment)),
    listen,
    discovery: chooseAdapter(discoveryKind, options.discovery, environment),
    records: chooseAdapter(recordsKind, options.records, environment),
    broadcasts: chooseAdapter(broadcastsKind, options.broadcasts, environment),
    streams: chooseAdapter(streamsKind, options.streams, environment),
    metadata: checkMetadata(options.metadata ?? {}),
    timeoutMs: checkMs(options.timeoutMs ?? 10_000, 'timeoutMs', 1),
    drainMs: checkMs(options.drainMs ?? 10_000, 'drainMs', 0),
    codecs: checkEach<Codec>(
      options.codecs ?? [],
      'codecs',
      'protobuf(source)',
      (one) => typeof one.encode === 'function',
    ),
    plugins: checkEach(options.plugins ?? [], 'plugins', "{ name: 'audit' }", ({ name }) => typeof name === 'string'),
    allowOrigins: new Set(
      checkEach(
        options.allowOrigin ?? [],
        'allowOrigin',
        "'https://app.example'",
        (one) => typeof one === 'string',
      ).map((one) => readOrigin(one as string, 'allowOrigin')),
    ),
    limits: checkLimits(options.limits ?? {}),
    logger,
    metrics: options.metrics ? guardedMetrics(options.metrics) : metricsOf(options.cluster),
    ports: options.ports ?? {},
  }
}

/** Only the metrics of `nitrostate/monitoring` are shared: an application's own may not expect the names of apps. */
function metricsOf(cluster: unknown): AppOptions['metrics'] {
  return (cluster as { metrics?: { forApp?(): AppOptions['metrics'] } } | undefined)?.metrics?.forApp?.()
}

/** Returns a variable without the surrounding whitespace that env files leave, or undefined if it is blank. */
function textIn(environment: Environment, variable: string): string | undefined {
  return environment[variable]?.trim() || undefined
}

function checkText(value: unknown, name: string): string {
  if (typeof value === 'string' && value !== '' && value.length <= textMax) return value
  throw wrongOption(name, value, `a text of 1 to ${textMax} characters`)
}

/**
 * Refuses only near misses. Kubernetes sets other variables with this prefix if a service is named
 * `nitrostate-app`.
 */
function refuseMistyped(environment: Environment): void {
  for (const name of Object.keys(environment)) {
    if (!name.startsWith(prefix)) continue
    const rest = name.slice(prefix.length)
    const nearest = variables.includes(rest) ? undefined : nearestName(rest, variables)
    if (nearest !== undefined)
      throw new NitroError('InvalidArgument', `${name} is no variable of apps; did you mean ${prefix}${nearest}?`)
  }
}

function checkListen(value: unknown): number | string {
  if (typeof value === 'number' || typeof value === 'string') return value
  throw wrongOption('listen', value, 'a port or an address, such as 8080')
}

function endpointsOf(environment: Environment): readonly string[] | undefined {
  const list = (environment['NITROSTATE_APP_ENDPOINTS'] ?? '').split(',').map((one) => one.trim())
  const endpoints = list.filter((one) => one !== '')
  return endpoints.length === 0 ? undefined : endpoints
}

function checkCluster(cluster: AppOptions['cluster']): AppOptions['cluster'] {
  if (cluster === undefined) return undefined
  if (Array.isArray(cluster)) {
    if (cluster.length > 0 && cluster.every((one) => typeof one === 'string' && one !== ''))
      return cluster as readonly string[]
    throw wrongOption('cluster', cluster, "a list of addresses such as ['127.0.0.1:7401']")
  }
  if (typeof cluster === 'object' && cluster !== null && 'store' in cluster) return cluster
  throw wrongOption('cluster', cluster, "a node, a client, or a list of addresses such as ['127.0.0.1:7401']")
}

function checkMetadata(metadata: unknown): Readonly<Record<string, string>> {
  const entries = typeof metadata === 'object' && metadata !== null ? Object.entries(metadata) : undefined
  if (entries !== undefined && entries.length <= 64 && entries.every(([, value]) => typeof value === 'string')) {
    return Object.fromEntries(entries) as Record<string, string>
  }
  throw wrongOption('metadata', metadata, "an object of at most 64 texts, such as { zone: 'a' }")
}

/** The longest delay that timers support. */
const msMax = 0x7fff_ffff

function checkMs(value: unknown, name: string, min: number): number {
  if (typeof value === 'number' && value >= min && value <= msMax) return value
  throw wrongOption(name, value, `a number of milliseconds from ${min} to ${msMax}`)
}

function checkEach<T>(list: unknown, name: string, example: string, isRight: (one: T) => boolean): readonly T[] {
  if (Array.isArray(list) && list.every((one: unknown) => one !== null && one !== undefined && isRight(one as T))) {
    return list as readonly T[]
  }
  throw wrongOption(name, list, `a list such as [${example}]`)
}

function checkLimits(given: unknown): ServiceLimits {
  checkObject(given, 'limits', '{ callsMax: 100 }')
  const limits: Record<string, number> = { ...defaultLimits }
  for (const [name, value] of Object.entries(given as object)) {
    if (!Object.hasOwn(defaultLimits, name)) {
      throw new NitroError(
        'InvalidArgument',
        `limits.${name}: there is no such limit; known are ${Object.keys(limits).join(', ')}`,
      )
    }
    if (value === undefined) continue
    if (!Number.isInteger(value) || value < 1 || value > 1 << 30)
      throw wrongOption(`limits.${name}`, value, 'a whole number above 0')
    limits[name] = value as number
  }
  return limits as unknown as ServiceLimits
}
