/**
 * One row for each option of `openNode`; `NodeOptions` has their documentation. A row with `resolve` has the option's bounds and
 * default, and its value reaches every part as `settings.NAME`. The other options make ports, or follow rules between options.
 */
import { NitroError, checkTimeout } from '../../../base/index.ts'
import type { OptionType } from '../../../base/index.ts'
import { lastBaselineFlag } from '../../../execution/index.ts'
import type { MachineLimits } from '../../../execution/index.ts'
import { bad } from './discovery-options.ts'
import { memoryModes } from './memory.ts'
import { defaultTiming } from './ports.ts'
import { protocols } from './protocols.ts'

export const defaultCallTimeoutMs = 30_000
export const defaultTimeoutMs = 10_000

/** Returns the value that is in force. Throws `InvalidArgument`. */
type Resolve<Given, Value = Given> = (given: Given | undefined, name: string, isInMemory: boolean) => Value

interface OptionRow {
  readonly type: OptionType
  readonly resolve?: Resolve<never, unknown>
}

const table = {
  name: { type: 'any' },
  dataDir: { type: 'any' },
  listen: { type: 'any' },
  advertise: { type: 'any' },
  peers: { type: 'any' },
  join: { type: 'any' },
  discover: { type: 'any' },
  joinSecret: { type: 'any' },
  voters: { type: 'number' },
  bootstrapExpect: { type: 'number' },
  foundUntil: { type: 'any' },
  onQuorumLoss: { type: 'string' },
  zone: { type: 'string' },
  removeAfterMs: { type: 'number' },
  learner: { type: 'boolean', resolve: isTrue },
  insecure: { type: 'truthy' },
  programs: { type: 'any' },
  acceptChangedResults: { type: 'boolean', resolve: isTrue },
  checkPrograms: { type: 'boolean', resolve: isTrue },
  consensus: { type: 'any', resolve: choice(protocols, 'raft', 'raft or bft') },
  operator: { type: 'any' },
  logger: { type: 'any' },
  metrics: { type: 'any' },
  http: { type: 'any' },
  http2: { type: 'any' },
  webSocket: { type: 'any' },
  tls: { type: 'any' },
  foundingSecret: { type: 'any' },
  invite: { type: 'any' },
  certificateTtlMs: { type: 'numeric', resolve: orDefault(Infinity) },
  certFile: { type: 'any' },
  keyFile: { type: 'any' },
  trustedCaFile: { type: 'any' },
  trustedCaUser: { type: 'string' },
  certByAddress: { type: 'string' },
  allowOrigin: { type: 'any' },
  companyLogins: { type: 'any' },
  print: { type: 'any' },
  tickMs: { type: 'numeric', resolve: orDefault(defaultTiming.tickMs) },
  electionTimeoutMs: { type: 'numeric' },
  timeoutMs: { type: 'number', resolve: (ms: number | undefined) => checkTimeout(ms ?? defaultTimeoutMs) },
  callTimeoutMs: {
    type: 'number',
    resolve: whole({
      min: 0,
      default: defaultCallTimeoutMs,
      must: 'a whole number of milliseconds, or 0 for no limit',
    }),
  },
  minFreeDiskBytes: {
    type: 'number',
    resolve: whole({ min: 0, default: undefined, must: 'a whole number of bytes, 0 or more' }),
  },
  backup: { type: 'any' },
  scrubIntervalMs: {
    type: 'number',
    resolve: whole({
      min: 1000,
      orZero: true,
      default: 24 * 3_600_000,
      inMemory: 0,
      must: 'a whole number of milliseconds from 1,000 on, or 0 for no scrubbing',
    }),
  },
  sizes: { type: 'any' },
  watchMemory: { type: 'string', resolve: choice(memoryModes, 'shared', 'dedicated, shared or off') },
  thread: { type: 'boolean' },
  ports: { type: 'any' },
  limits: { type: 'any', resolve: orDefault<Partial<MachineLimits>>({}) },
  initialSettings: { type: 'object' },
  authTokenTtlMs: { type: 'any', resolve: checked(isWholeFrom(1), 3_600_000, 'whole milliseconds from 1 on') },
  flagsUpTo: { type: 'any', resolve: lastOfferedFlag },
  webAssembly: { type: 'boolean' },
} as const satisfies Record<string, OptionRow>

type Table = typeof table
type ResolvedName = { [Name in keyof Table]: 'resolve' extends keyof Table[Name] ? Name : never }[keyof Table]
type GivenOptions = { readonly [Name in ResolvedName]?: Parameters<Table[Name]['resolve']>[0] }

/** The values of the rows with `resolve`. */
export type MemberOptions = { readonly [Name in ResolvedName]: ReturnType<Table[Name]['resolve']> }

const rows = Object.entries<OptionRow>(table)

export const optionTypes = Object.fromEntries(rows.map(([name, { type }]) => [name, type])) as Readonly<
  Record<keyof Table, OptionType>
>

/** Checks bounds, and fills in defaults. Inherited options count. Throws `InvalidArgument`. */
export function resolveMemberOptions(given: GivenOptions, isInMemory: boolean): MemberOptions {
  const values: Record<string, unknown> = {}
  for (const [name, { resolve }] of rows) {
    if (resolve !== undefined) values[name] = resolve(Reflect.get(given, name) as never, name, isInMemory)
  }
  return values as MemberOptions
}

/** Throws `InvalidArgument` for a limit that would hold a flag of the baseline back. */
export function lastOfferedFlag(given: number | undefined, name: string): number | undefined {
  const flag = checked(isWholeFrom(0), undefined, 'the number of a flag')(given, name, false)
  if (flag === undefined || flag >= lastBaselineFlag) return flag
  const message =
    `${name} is ${flag}, but this release needs the flags up to ${lastBaselineFlag}: remove it (--flags-up-to), which ends the way back to 0.4.0, ` +
    `or set ${lastBaselineFlag} to keep the way back to 0.5.0. To do without WebAssembly, set webAssembly: false (--web-assembly false)`
  throw new NitroError('InvalidArgument', message)
}

function isTrue(given: boolean | undefined): boolean {
  return given === true
}

function orDefault<T>(value: T): Resolve<T> {
  return (given) => given ?? value
}

interface WholeNumber<Default> {
  readonly min: number
  /** Whether 0 is allowed besides. */
  readonly orZero?: true
  readonly default: Default
  /** The default without `dataDir`, if that is another. */
  readonly inMemory?: number
  /** Completes "must be" in the refusal. */
  readonly must: string
}

function whole<Default>(bounds: WholeNumber<Default>): Resolve<number, number | Default> {
  return (given, name, isInMemory) => {
    if (given === undefined) return (isInMemory ? bounds.inMemory : undefined) ?? bounds.default
    const isValid = isWholeFrom(bounds.min)(given) || (bounds.orZero === true && given === 0)
    return isValid ? given : bad(name, `must be ${bounds.must}`)
  }
}

function isWholeFrom(min: number): (value: number) => boolean {
  return (value) => Number.isSafeInteger(value) && value >= min
}

/** Unlike {@link whole}, it shows the value in its refusal. */
function checked<T, Default>(
  passes: (value: T) => boolean,
  byDefault: Default,
  must: string,
  show: (value: T) => string = String,
): Resolve<T, T | Default> {
  return (given, name) => {
    if (given === undefined) return byDefault
    if (passes(given)) return given
    throw new NitroError('InvalidArgument', `${name} is ${show(given)}; it must be ${must}`)
  }
}

function choice<T>(choices: readonly T[], byDefault: NoInfer<T>, must: string): Resolve<T> {
  return checked((value: T) => choices.includes(value), byDefault, must, JSON.stringify)
}
