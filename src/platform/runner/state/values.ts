/**
 * Encodes and validates the JSON values of the deployment state. Any user who may deploy can write arbitrary bytes, so
 * readers validate each value. Unknown properties are ignored, for compatibility with later versions.
 */
import { NitroError, utf8 } from '../../../../base/index.ts'
import type { Host, Placement, Progress, Release, Report, DesiredState } from './model.ts'

/** Limits on deployed services. */
export const runLimits = {
  /** Per namespace. */
  servicesMax: 1_000,
  /** Across all services. */
  instancesMax: 5_000,
  releasesKept: 5,
  /** The size of a packed folder. */
  folderBytesMax: 8 << 20,
  /** The unpacked size of a release's code without its packages, for any kind of source. */
  unpackedBytesMax: 256 << 20,
  filesMax: 50_000,
  /** The size of a release's record: its command, variables and so on. */
  releaseBytesMax: 64 << 10,
} as const

type Check = (value: unknown) => boolean
type Shape = Readonly<Record<string, Check>>

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
const text: Check = (value) => typeof value === 'string' && !value.includes('\0')
const truth: Check = (value) => typeof value === 'boolean'
const count: Check = (value) => Number.isSafeInteger(value) && (value as number) >= 0
const time: Check = Number.isFinite
const texts: Check = (value) => Array.isArray(value) && value.every((one) => typeof one === 'string')
const byName: Check = (value) => isObject(value) && Object.entries(value).flat().every(text)
const like =
  (pattern: RegExp): Check =>
  (value) =>
    typeof value === 'string' && pattern.test(value)
const oneOf =
  (...words: readonly unknown[]): Check =>
  (value) =>
    words.includes(value)
const either =
  (...checks: readonly Check[]): Check =>
  (value) =>
    checks.some((check) => check(value))
const optional = (check: Check): Check => either(oneOf(undefined), check)
const shaped =
  (shape: Shape): Check =>
  (value) =>
    isObject(value) && wrongMember(shape, value) === undefined

function wrongMember(shape: Shape, value: Readonly<Record<string, unknown>>): string | undefined {
  return Object.entries(shape).find(([name, check]) => !check(value[name]))?.[0]
}

/** Makes a function that reads one kind of value. It throws `InvalidArgument`, which names the member that is wrong. */
function reader<T>(what: string, shape: Readonly<Record<keyof T, Check>>): (bytes: Uint8Array) => T {
  return (bytes) => {
    let value: unknown
    try {
      value = JSON.parse(new TextDecoder().decode(bytes))
    } catch (error) {
      throw new NitroError('InvalidArgument', `${what} is no JSON`, { cause: error })
    }
    if (!isObject(value)) throw new NitroError('InvalidArgument', `${what} is no object`)
    const wrong = wrongMember(shape, value)
    if (wrong !== undefined) throw new NitroError('InvalidArgument', `"${wrong}" of ${what} is missing or wrong`)
    return value as T
  }
}

export const readWanted = reader<DesiredState>('what is wanted', {
  release: count,
  running: truth,
  single: truth,
  on: byName,
  memoryMb: count,
  domain: optional(text),
  sticky: optional(truth),
  crossSite: optional(truth),
  autoRollback: optional(truth),
  restartHung: optional(truth),
  fromFile: optional(texts),
  instances: either(oneOf('each host'), (value) => count(value) && (value as number) <= runLimits.instancesMax),
})

const buildRules: Shape = {
  packageManager: optional(oneOf('pnpm', 'yarn')),
  requiresPackageManager: optional(truth),
  buildGetsEnv: optional(truth),
}

export const readRelease = reader<Release>('the release', {
  kind: oneOf('app', 'port', 'worker'),
  env: byName,
  health: optional(like(/^\/\S*$/)),
  liveness: optional(like(/^\/\S*$/)),
  installEnv: optional(byName),
  by: text,
  at: time,
  command: optional((value) => Array.isArray(value) && value.length > 0 && value.every(text)),
  source: either(
    shaped({ ...buildRules, folder: like(/^[\da-f]{64}$/) }),
    shaped({ ...buildRules, git: text, commit: like(/^[\da-f]{40}([\da-f]{24})?$/), path: text }),
    shaped({ ...buildRules, npm: text, integrity: text }),
  ),
})

export const readHost = reader<Host>('the host', {
  memoryMb: count,
  labels: byName,
  node: text,
  address: text,
  runner: optional(text),
})

export const readPlaced = reader<Placement>('the placement', {
  release: count,
  single: truth,
  memoryMb: count,
  at: time,
})

export const readReport = reader<Report>('the report', {
  state: oneOf('installing', 'unbuilt', 'waiting', 'starting', 'ready', 'crashing', 'ending'),
  since: time,
  release: count,
  pid: count,
  address: text,
  restarts: count,
  countedRestarts: optional(count),
  crashes: optional(count),
  isHung: optional(truth),
  drainMs: optional(count),
  adopted: truth,
  last: optional(
    shaped({
      code: either(oneOf(null), Number.isInteger),
      signal: either(oneOf(null), text),
      at: time,
      failedLiveness: optional(truth),
      wasHung: optional(truth),
    }),
  ),
  lines: optional(texts),
  placedAt: optional(time),
  hasLiveness: optional(truth),
  warning: optional(text),
})

export const readProgress = reader<Progress>('the progress', {
  revision: count,
  state: oneOf('moving', 'done', 'failed'),
  good: count,
  since: time,
  goodAs: optional(shaped({ single: truth, memoryMb: count })),
  previous: optional(shaped({ release: count, single: truth, memoryMb: count })),
  proven: optional(shaped({ release: count, single: truth, memoryMb: count })),
  failure: optional(shaped({ code: oneOf('BuildFailed', 'ReleaseFailed', 'NoRoom'), message: text, lines: texts })),
})

export function bytesOf(value: DesiredState | Release | Host | Placement | Report | Progress): Uint8Array {
  return utf8(JSON.stringify(value))
}
