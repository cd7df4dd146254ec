/**
 * Parses and validates individual server settings. A value is either text (from a flag or the environment) or already
 * typed (from the configuration file).
 */
import { NitroError, readOrigin } from '../../base/index.ts'
import { homePath } from './config-file.ts'
import { millisecondsOf, timeUnits } from './durations.ts'
import type { SettingName } from './settings.ts'
import { bareSizeMin, bytesOf } from './sizes.ts'

/** A value, and its origin for error messages. */
export interface SettingValue {
  readonly value: unknown
  readonly origin: string
}

export type GivenSettings = Partial<Record<SettingName, SettingValue>>

/** Parses a setting, which is undefined if no source has it. Throws `InvalidArgument`. */
export type Reader<T> = (given: SettingValue | undefined) => T

export function orElse<T>(read: Reader<T | undefined>, byDefault: NoInfer<T>): Reader<T> {
  return (given) => read(given) ?? byDefault
}

export function milliseconds(min: number, max = Number.MAX_SAFE_INTEGER): Reader<number | undefined> {
  return (given) => readMilliseconds(given, min, max)
}

export function count(max = Number.MAX_SAFE_INTEGER): Reader<number | undefined> {
  return (given) => readCount(given, max)
}

export function choice<const Choices extends readonly string[]>(
  ...choices: Choices
): Reader<Choices[number] | undefined> {
  return (given) => readChoice(given, choices)
}

function refuse(given: SettingValue, wanted: string): NitroError {
  return new NitroError('InvalidArgument', `${given.origin}: expected ${wanted}, not ${JSON.stringify(given.value)}`)
}

/** A non-empty text. Throws `InvalidArgument`. */
export function readText(given: SettingValue | undefined): string | undefined {
  if (given === undefined) return undefined
  if (typeof given.value !== 'string' || given.value.trim() === '') throw refuse(given, 'a text')
  return given.value.trim()
}

/** A point in time, which `openNode` parses. A variable without a value leaves it empty. Throws `InvalidArgument`. */
export function readTime(given: SettingValue | undefined): string | undefined {
  return given?.value === '' ? undefined : readText(given)
}

/** One of `choices`, in any case. Throws `InvalidArgument`. */
function readChoice<T extends string>(given: SettingValue | undefined, choices: readonly T[]): T | undefined {
  const value = readText(given)
  if (value === undefined) return undefined
  const choice = choices.find((one) => one === value.toLowerCase())
  if (choice === undefined) throw invalid(given, `must be one of ${choices.join(', ')}, not "${value}"`)
  return choice
}

/** An error that names where the setting came from. */
export function invalid(given: Pick<SettingValue, 'origin'> | undefined, why: string): NitroError {
  return new NitroError('InvalidArgument', `${given?.origin ?? 'options'}: ${why}`)
}

/** A boolean: true, false, 1, 0, yes, no. Throws `InvalidArgument`. */
export function readBoolean(given: SettingValue | undefined): boolean | undefined {
  if (given === undefined) return undefined
  if (typeof given.value === 'boolean') return given.value
  const word = String(given.value).toLowerCase()
  if (['1', 'true', 'yes', 'on'].includes(word)) return true
  if (['0', 'false', 'no', 'off'].includes(word)) return false
  throw refuse(given, 'true or false')
}

/** A whole number of milliseconds in [min, max]. Throws `InvalidArgument`. */
export function readMilliseconds(given: SettingValue | undefined, min: number, max: number): number | undefined {
  return readWhole(given, { min, max, what: 'a whole number of milliseconds' })
}

/** A whole number in [0, max]. Throws `InvalidArgument`. */
export function readCount(given: SettingValue | undefined, max: number): number | undefined {
  return readWhole(given, { min: 0, max, what: 'a whole number' })
}

/** A whole number of bytes, or a size with its unit. Throws `InvalidArgument`. */
export function readSize(given: SettingValue | undefined): number | undefined {
  if (given === undefined) return undefined
  const text = typeof given.value === 'string' ? given.value.trim() : JSON.stringify(given.value)
  const isBare = /^\d+$/.test(text)
  const bytes = bytesOf(isBare ? `${text}B` : text)
  if (bytes >= (isBare ? bareSizeMin : 1) || text === '0') return bytes
  throw refuse(given, 'a size such as 64M or 2G, or 0 for no limit')
}

/** An interval of at least a second with its unit, in milliseconds; 0 for `off`. Throws `InvalidArgument`. */
export function readInterval(given: SettingValue | undefined): number | undefined {
  if (given === undefined) return undefined
  const text = typeof given.value === 'string' ? given.value.trim() : JSON.stringify(given.value)
  if (text === 'off' || text === '0') return 0
  const ms = millisecondsOf(text)
  if (Number.isSafeInteger(ms) && ms >= 1000) return ms
  throw refuse(given, 'a time of at least a second with its unit, such as 12h or 7d, or off')
}

/** A time of at least a second, in milliseconds. A bare number is seconds, as in etcd. Throws `InvalidArgument`. */
export function readLifetime(given: SettingValue | undefined): number | undefined {
  if (given === undefined) return undefined
  const text = typeof given.value === 'string' ? given.value.trim() : JSON.stringify(given.value)
  const ms = millisecondsOf(/^\d+$/.test(text) ? `${text}s` : text)
  if (ms >= timeUnits.s && ms <= 36_500 * timeUnits.d) return ms
  throw refuse(given, 'a time from a second to 100 years, such as 300 (seconds), 30m or 12h')
}

/** A time with its unit that a timer can wait, in milliseconds. Throws `InvalidArgument`. */
export function readTimeout(given: SettingValue | undefined): number | undefined {
  if (given === undefined) return undefined
  const ms = typeof given.value === 'string' ? millisecondsOf(given.value.trim()) : Number.NaN
  if (ms >= timeUnits.s && ms <= 24 * timeUnits.d) return ms
  throw refuse(given, 'a time from a second to 24 days with its unit, such as 90s or 10m')
}

function readWhole(
  given: SettingValue | undefined,
  { min, max, what }: { readonly min: number; readonly max: number; readonly what: string },
): number | undefined {
  if (given === undefined) return undefined
  const { value } = given
  const number = typeof value === 'string' && /^\d+$/.test(value.trim()) ? Number(value) : value
  if (typeof number !== 'number' || !Number.isInteger(number) || number < min || number > max) {
    throw refuse(given, `${what} from ${min} to ${max}`)
  }
  return number
}

/** A list, which is comma-separated text or an array of strings, and never empty. Throws `InvalidArgument`. */
export function readList(given: SettingValue | undefined): readonly string[] | undefined {
  if (given === undefined) return undefined
  const parts = typeof given.value === 'string' ? given.value.split(',') : given.value
  if (!Array.isArray(parts)) throw refuse(given, 'a list')
  const list: string[] = []
  for (const part of parts as readonly unknown[]) {
    if (typeof part !== 'string' || part.trim() === '') throw refuse(given, 'a list without empty items')
    list.push(part.trim())
  }
  if (list.length === 0) throw refuse(given, 'a list with at least one item')
  return list
}

/** Names with addresses: `n1=host:port,n2=...` or an object. Throws `InvalidArgument`. */
export function readPeers(given: SettingValue | undefined): Readonly<Record<string, string>> | undefined {
  if (given === undefined) return undefined
  const pairs =
    typeof given.value === 'object' && given.value !== null && !Array.isArray(given.value)
      ? Object.entries(given.value)
      : (readList(given) ?? []).map((item) => splitPeer(given, item))
  if (pairs.length === 0) throw refuse(given, 'at least one peer')
  const peers: Record<string, string> = {}
  const names = new Map<string, string>()
  for (const [name, address] of pairs) {
    if (typeof address !== 'string') throw refuse(given, 'name=host:port pairs')
    parseAddress(address, given.origin)
    if (Object.hasOwn(peers, name))
      throw new NitroError('InvalidArgument', `${given.origin}: "${name}" is listed twice`)
    const other = names.get(address)
    if (other !== undefined) {
      throw new NitroError(
        'InvalidArgument',
        `${given.origin}: "${other}" and "${name}" have the same address ${address}`,
      )
    }
    names.set(address, name)
    peers[name] = address
  }
  return peers
}

function splitPeer(given: SettingValue, item: string): [name: string, address: string] {
  const at = item.indexOf('=')
  if (at <= 0) throw refuse(given, 'name=host:port pairs separated by commas')
  return [item.slice(0, at).trim(), item.slice(at + 1).trim()]
}

/** A path, in which `~` is the home directory. */
export function readPath(given: SettingValue | undefined): string | undefined {
  const path = readText(given)
  return path && homePath(path)
}

export function readPaths(given: SettingValue | undefined): readonly string[] {
  return (readList(given) ?? []).map(homePath)
}

/** Origins of web pages, as browsers send them. */
export function readOrigins(given: SettingValue | undefined): readonly string[] {
  return (readList(given) ?? []).map((one) => readOrigin(one, given?.origin))
}

export function readAddress(given: SettingValue | undefined): string | undefined {
  const value = readText(given)
  if (value !== undefined && given !== undefined) parseAddress(value, given.origin)
  return value
}

export function readAddresses(given: SettingValue | undefined): readonly string[] | undefined {
  const values = readList(given)
  if (given !== undefined) for (const value of values ?? []) parseAddress(value, given.origin)
  return values
}

/** Splits `host:port`, `[v6]:port`. Throws `InvalidArgument`. */
export function parseAddress(address: string, origin: string): { readonly host: string; readonly port: number } {
  const match = /^(?:\[([0-9a-fA-F:.]+)\]|([^\s:/[\]]+)):(\d{1,5})$/.exec(address)
  const port = Number(match?.[3])
  if (match === null || port > 65_535) {
    const why = address.includes('://') ? ' (without a scheme)' : ''
    throw new NitroError('InvalidArgument', `${origin}: expected host:port${why}, not "${address}"`)
  }
  return { host: match[1] ?? match[2] ?? '', port }
}
