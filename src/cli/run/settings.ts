/**
 * Parses the deployment settings of a service (instances, variables, memory limit and so on) from the flags of
 * `nitrostate run` and `service update`, and from `nitrostate.json`. Both sources use the same parsers.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { NitroError } from '../../../base/index.ts'
import { runLimits } from '../../platform/runner/codec.ts'
import type { Change } from '../../platform/runner/deploy/index.ts'
import { readConfigFile, bytesOf } from '../../server/index.ts'
import { oneOf } from '../arguments.ts'
import { mebibyte } from '../measures.ts'
import { namespaceName } from '../namespace.ts'

/** A change, and the name of the service if one is given. */
export type Settings = Change & { readonly name?: string | undefined }

type Pairs = Readonly<Record<string, string>>

/** The flags as commander parses them. */
export interface SettingFlags extends Pick<
  Settings,
  'name' | 'instances' | 'single' | 'kind' | 'sticky' | 'crossSite' | 'autoRollback' | 'restartHung'
> {
  readonly env?: Pairs
  readonly installEnv?: Pairs
  readonly unset?: readonly string[]
  readonly on?: Pairs
  readonly anywhere?: true
  readonly memory?: number
  readonly health?: string | false
  readonly liveness?: string | false
  readonly domain?: string | false
}

const kinds = ['app', 'port', 'worker'] as const
const fileName = 'nitrostate.json'
/** Node does not start with less. */
const memoryMbMin = 32

/** Adds the flags that `run` and `service update` share. */
export function addSettingOptions(command: Command): Command {
  return command
    .option('--instances <count>', 'how many run, or "each" for one on each host (default: 1)', instances)
    .option(
      '--env <name=value>',
      'set a variable; the value config:PATH is read from the settings; repeat for more',
      pairs,
    )
    .option('--install-env <name=value>', 'like --env, but for installing packages, such as a registry token', pairs)
    .option('--unset <name>', 'remove a variable; repeat for more', names)
    .option('--single', 'never run it twice, not even during an update')
    .option('--no-single', 'allow more than one again')
    .option('--on <label=value>', 'only on hosts with this label; repeat for more', pairs)
    .addOption(new Option('--anywhere', 'on any host again').conflicts('on'))
    .option('--memory <size>', 'restart an instance that grows beyond, such as 512M or 2G; 0 for no limit', memory)
    .addOption(oneOf(new Option('--kind <kind>', 'an app, a program that listens on PORT, or a worker'), kinds))
    .option('--health <path>', 'it is ready when this path answers 2xx')
    .option('--no-health', 'remove the health check')
    .option(
      '--liveness <path>',
      'restart it when this path stops answering 2xx; roll back a new release that keeps failing',
    )
    .option('--no-liveness', 'remove the liveness check')
    .option('--auto-rollback', 'roll back a release that keeps crashing in its first ten minutes')
    .option('--no-auto-rollback', 'only restart such a release')
    .option('--restart-hung', 'restart an app whose event loop is blocked for about 30 s')
    .option('--no-restart-hung', 'only show such an app as hung')
    .option('--domain <name>', 'a name under which the gateway serves a program that listens on PORT')
    .option('--no-domain', 'remove the domain')
    .option('--cross-site', 'let the pages of other sites send requests to its domain')
    .option('--no-cross-site', 'let other sites only link to it again')
    .option('--sticky', 'send all requests of a visitor to the same instance')
    .option('--no-sticky', 'balance each request again')
    .option('--no-wait', 'end when the change is written, not when it has taken effect')
}

function instances(value: string): Settings['instances'] {
  if (/^each(?:[ -]host)?$/i.test(value)) return 'each host'
  if (/^\d+$/.test(value) && Number(value) <= runLimits.instancesMax) return Number(value)
  throw new InvalidArgumentError(`Expected a whole number from 0 to ${runLimits.instancesMax}, or "each".`)
}

function memory(value: string): number {
  if (value === '0') return 0
  const mb = Math.round(bytesOf(value) / mebibyte)
  if (mb >= memoryMbMin) return mb
  throw new InvalidArgumentError(`Expected a size with its unit, such as 512M or 2G, and ${memoryMbMin}M at least.`)
}

function names(value: string, before: readonly string[] = []): readonly string[] {
  return [...before, value]
}

function pairs(value: string, before: Pairs = {}): Pairs {
  const at = value.indexOf('=')
  if (at < 1) throw new InvalidArgumentError('Expected a name and its value, as in NAME=value.')
  return { ...before, [value.slice(0, at)]: value.slice(at + 1) }
}

/** Merges the flags over the file's settings. The result has only the settings that one of them specifies. */
export function settingsOf(flags: SettingFlags, file: Settings = {}): Settings {
  const { name, instances, single, kind, sticky, crossSite, memory: memoryMb, unset = [] } = flags
  const variables = (which: 'env' | 'installEnv'): Change['env'] => {
    const merged = { ...file[which], ...Object.fromEntries(unset.map((one) => [one, null])), ...flags[which] }
    return Object.keys(merged).length === 0 ? undefined : merged
  }
  const orNone = (value: string | false | undefined): string | undefined => (value === false ? '' : value)
  const given = {
    name,
    instances,
    single,
    kind,
    memoryMb,
    health: orNone(flags.health),
    liveness: orNone(flags.liveness),
    domain: orNone(flags.domain),
    autoRollback: flags.autoRollback,
    restartHung: flags.restartHung,
    sticky,
    crossSite: crossSite ?? (flags.domain === false ? false : undefined),
    on: flags.anywhere === true ? {} : flags.on,
    env: variables('env'),
    installEnv: variables('installEnv'),
  }
  return { ...file, ...Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined)) }
}

/** Makes a service's name from that of its package or folder. Throws `InvalidArgument`. */
export function serviceNameFrom(codeName: string): string {
  const name = codeName
    .toLowerCase()
    .replaceAll(/[^a-z\d]+/g, '-')
    .replaceAll(/^-|-$/g, '')
  if (/^[a-z]/.test(name)) return name
  throw new NitroError('InvalidArgument', `"${codeName}" is no name of a service: give one with --name`)
}

function expected(what: string): never {
  throw new InvalidArgumentError(`Expected ${what}.`)
}

const isObject = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
const isPlain = (value: unknown): boolean => ['string', 'number', 'boolean'].includes(typeof value)
const text = (value: unknown): string => (isPlain(value) ? String(value) : expected('a text'))
const truth = (value: unknown): boolean => (typeof value === 'boolean' ? value : expected('true or false'))

function texts(value: unknown): Pairs {
  if (!isObject(value) || !Object.values(value).every(isPlain))
    expected('an object of texts, such as { "NAME": "value" }')
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, String(one)]))
}

function words(value: unknown): readonly string[] {
  if (Array.isArray(value) && value.every((one) => typeof one === 'string')) return value
  if (typeof value === 'string' && /^[\w@%+=:,./ -]*$/.test(value)) return value.split(' ').filter(Boolean)
  return expected('a list of words, such as ["node", "server.js"]; no shell reads it')
}

const members: Readonly<Record<string, (value: unknown) => Settings>> = {
  name: (value) => ({ name: namespaceName(text(value)) }),
  kind: (value) => ({ kind: kinds.find((one) => one === value) ?? expected(`one of ${kinds.join(', ')}`) }),
  command: (value) => ({ command: words(value) }),
  instances: (value) => ({ instances: instances(text(value)) }),
  env: (value) => ({ env: texts(value) }),
  installEnv: (value) => ({ installEnv: texts(value) }),
  single: (value) => ({ single: truth(value) }),
  on: (value) => ({ on: texts(value) }),
  memory: (value) => ({ memoryMb: memory(text(value)) }),
  health: (value) => ({ health: value === false ? '' : text(value) }),
  liveness: (value) => ({ liveness: value === false ? '' : text(value) }),
  autoRollback: (value) => ({ autoRollback: truth(value) }),
  restartHung: (value) => ({ restartHung: truth(value) }),
  domain: (value) => ({ domain: value === false ? '' : text(value) }),
  crossSite: (value) => ({ crossSite: truth(value) }),
  sticky: (value) => ({ sticky: truth(value) }),
}

/**
 * Reads `nitrostate.json` in a directory, or returns no settings if it is missing. Throws `InvalidArgument`, which
 * names the bad key.
 */
export async function readSettings(directory: string): Promise<Settings> {
  const path = join(directory, fileName)
  if (!existsSync(path)) return {}
  const { content } = await readConfigFile(path)
  if (!isObject(content)) throw new NitroError('InvalidArgument', `${fileName} is no JSON object`)
  const read = Object.entries(content).map(([name, value]) => {
    const member = Object.hasOwn(members, name) ? members[name] : undefined
    try {
      if (member !== undefined) return value === null ? {} : member(value)
    } catch (error) {
      if (!(error instanceof InvalidArgumentError)) throw error
      throw new NitroError('InvalidArgument', `"${name}" of ${fileName} is wrong. ${error.message}`)
    }
    const message = `${fileName} has the unknown key "${name}"; known are ${Object.keys(members).join(', ')}`
    throw new NitroError('InvalidArgument', message)
  })
  return Object.assign({}, ...read) as Settings
}
