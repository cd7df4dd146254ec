/**
 * Validates a user's change to a deployed service, and computes the resulting release and desired state. Settings that
 * the change omits keep their values.
 */
import { NitroError, isServiceName } from '../../../../base/index.ts'
import { ownNamespace } from '../state/keys.ts'
import type { Release, ServiceId, Source, DesiredState } from '../state/model.ts'
import { bytesOf, readRelease, readWanted, runLimits } from '../state/values.ts'

export interface Change {
  readonly instances?: DesiredState['instances'] | undefined
  readonly running?: boolean | undefined
  readonly single?: boolean | undefined
  /** Replaces all labels. */
  readonly on?: DesiredState['on'] | undefined
  readonly memoryMb?: number | undefined
  /** An empty string removes the domain. */
  readonly domain?: string | undefined
  readonly sticky?: boolean | undefined
  readonly crossSite?: boolean | undefined
  readonly autoRollback?: boolean | undefined
  readonly restartHung?: boolean | undefined
  /** A retained release to roll back to. Any other changes to the release are applied on top of it. */
  readonly to?: number | undefined
  /** Creates a new release even if nothing differs, so that all instances are replaced. */
  readonly restart?: boolean | undefined
  readonly source?: Source | undefined
  readonly kind?: Release['kind'] | undefined
  /** An empty array restores the default command of the code. */
  readonly command?: readonly string[] | undefined
  /** Merged into the environment variables; null removes one. */
  readonly env?: Readonly<Record<string, string | null>> | undefined
  /** An empty string removes the health path. */
  readonly health?: string | undefined
  /** An empty string removes the liveness path. */
  readonly liveness?: string | undefined
  /** Merged into the variables of the installation, like `env`. */
  readonly installEnv?: Change['env']
  /**
   * The names of the settings that come from `nitrostate.json`, if the change comes with code. Settings that the file
   * had earlier, and that the change omits, then return to their defaults.
   */
  readonly fromFile?: DesiredState['fromFile']
  /** The revision of the desired state that the author has seen. At any other, the change throws `Conflict`. */
  readonly ifRevision?: number | undefined
}

/** A release without its author and time. */
export type ReleaseSpec = Omit<Release, 'by' | 'at'>

/** Reserved: the names of a namespace's roles, and the service name under which its topics are registered. */
const reservedNames = ['service', 'developer', 'topics']
const domain = /^(?=.{1,253}$)[a-z\d]([a-z\d-]*[a-z\d])?(\.[a-z\d]([a-z\d-]*[a-z\d])?)*$/
/** The runner sets these. */
const ownVariables = /^NITROSTATE_(?:IDENTITY|ENDPOINTS|APP_(?:NAME|NAMESPACE|IDENTITY|ENDPOINTS|INSTANCE))$/

function refuse(message: string): never {
  throw new NitroError('InvalidArgument', message)
}

/** Throws `InvalidArgument` unless a service of this name can be run. */
export function checkServiceId({ namespace, name }: ServiceId): void {
  if (namespace === ownNamespace) refuse(`the namespace ${ownNamespace} belongs to the product`)
  if (reservedNames.includes(name)) refuse(`"${name}" is a reserved word: give the service another name with --name`)
  if (isServiceName(`${namespace}/${name}`)) return
  refuse(`"${name}" is no name of a service, which has up to 63 letters, digits and dashes, and begins with a letter`)
}

/** Throws `InvalidArgument`, and `RequestTooLarge`. */
export function releaseSpecAfter(before: ReleaseSpec | undefined, change: Change): ReleaseSpec {
  const { source = before?.source, kind = before?.kind ?? 'app', command = before?.command } = change
  if (source === undefined) refuse('the release that this builds on is not kept: "nitrostate run" makes a new one')
  const env = variablesAfter(before?.env, change.env) ?? {}
  const installEnv = variablesAfter(before?.installEnv, change.installEnv)
  const health = probePathAfter('health', kind, before, change)
  const liveness = probePathAfter('liveness', kind, before, change)
  if (kind === 'port' && typeof change.env?.['PORT'] === 'string')
    refuse('PORT is set by the runner, since instances run side by side; a --kind worker may have a port of its own')
  if (command?.[0] === '') refuse('the command begins with an empty word')
  const recipe = {
    kind,
    source,
    command: command?.length === 0 ? undefined : command,
    env,
    health,
    liveness,
    installEnv,
  }
  const bytes = bytesOf({ ...recipe, by: '', at: 0 })
  readRelease(bytes)
  if (bytes.length <= runLimits.releaseBytesMax) return recipe
  const message = `variables and command have more than ${runLimits.releaseBytesMax >> 10} KiB: keep long values in the settings`
  throw new NitroError('RequestTooLarge', message)
}

function probePathAfter(
  probe: 'health' | 'liveness',
  kind: Release['kind'],
  before: ReleaseSpec | undefined,
  change: Change,
): string | undefined {
  const path = change[probe] ?? (kind === 'port' ? before?.[probe] : undefined)
  if (path === undefined || path === '') return undefined
  if (!/^\/[!-~]*$/.test(path)) refuse(`${probe} is a path such as /healthz, not "${path}"`)
  if (kind === 'worker') refuse(`a worker has no port, so its ${probe} can not be asked for`)
  if (kind === 'app') refuse(`an app is ready when it has registered; a ${probe} path needs --kind port`)
  return path
}

const sortedEntries = (variables: Change['env'] = {}): [string, string | null][] =>
  Object.entries(variables).sort(([a], [b]) => (a < b ? -1 : 1))

/** Returns undefined if no variable is left. */
function variablesAfter(before: Release['env'] | undefined, change: Change['env'] = {}): Release['env'] | undefined {
  for (const [name, value] of Object.entries(change)) if (value !== null) checkVariable(name, value)
  const left = sortedEntries({ ...before, ...change }).filter((one): one is [string, string] => one[1] !== null)
  return left.length === 0 ? undefined : Object.fromEntries(left)
}

function checkVariable(name: string, value: string): void {
  if (!/^[a-z_]\w*$/i.test(name)) refuse(`"${name}" is no name of a variable: it has letters, digits and underscores`)
  if (ownVariables.test(name)) refuse(`${name} is set by the runner`)
  if (value.includes('\0')) refuse(`the value of ${name} has a zero byte`)
  if (value === 'config:') refuse(`${name} refers to no setting: write its path, as in config:db.url`)
}

export function isSameReleaseSpec(one: ReleaseSpec, other: ReleaseSpec): boolean {
  const textOf = ({ kind, source, command, env, health, liveness, installEnv }: ReleaseSpec): string =>
    JSON.stringify([kind, source, command, health, liveness, sortedEntries(env), sortedEntries(installEnv)])
  return textOf(one) === textOf(other)
}

/** Throws `InvalidArgument`. */
export function wantedAfter(
  before: DesiredState | undefined,
  change: Change,
  release: number,
  kind: Release['kind'],
): DesiredState {
  const { single = before?.single ?? false, running = before?.running ?? true } = change
  const { on = before?.on ?? {}, memoryMb = before?.memoryMb ?? 0 } = change
  const { instances = single ? 1 : (before?.instances ?? 1) } = change
  if (single && instances !== 1) refuse('a single service has one instance; --no-single allows more')
  const autoRollback = (change.autoRollback ?? before?.autoRollback) || undefined
  const restartHung = (change.restartHung ?? (kind === 'app' && before?.restartHung)) || undefined
  if (restartHung && kind !== 'app') refuse('--restart-hung is for apps; a program that listens on PORT has --liveness')
  const fromFile = change.fromFile?.length === 0 ? undefined : change.fromFile
  const settings = { instances, running, single, on, memoryMb, autoRollback, restartHung, fromFile }
  const wanted = { ...before, release, ...settings, ...routingAfter(before, change, kind) }
  readWanted(bytesOf(wanted))
  return wanted
}

/** The settings for the gateway. An earlier one is dropped with the kind or the domain that it needs. */
function routingAfter(
  before: DesiredState | undefined,
  change: Change,
  kind: Release['kind'],
): Pick<DesiredState, 'domain' | 'sticky' | 'crossSite'> {
  const name = (change.domain ?? (kind === 'port' ? before?.domain : ''))?.toLowerCase() || undefined
  if (name !== undefined && !domain.test(name)) refuse(`the domain is a name such as shop.example, not "${name}"`)
  if (change.domain !== undefined && /^(?:localhost|[\d.]+)$/.test(name ?? ''))
    refuse(`${name} is an address of the gateway itself: the domain is a name such as shop.example or shop.localhost`)
  if (name !== undefined && kind !== 'port') refuse('only a program that listens on PORT has a domain: see --kind')
  const sticky = (change.sticky ?? (kind === 'port' && before?.sticky)) || undefined
  if (sticky && kind !== 'port') refuse('only a program that listens on PORT can be --sticky: see --kind')
  const crossSite = (change.crossSite ?? (name !== undefined && before?.crossSite)) || undefined
  if (crossSite && name === undefined)
    refuse('--cross-site needs --domain: without one, a website shares its origin with all other services')
  return { domain: name, sticky, crossSite }
}
