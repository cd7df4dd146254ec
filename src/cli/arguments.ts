/**
 * Parsers for the CLI's argument values, such as durations, sizes and addresses. Commander reports a rejected value as
 * a usage error.
 */
import { type Argument, InvalidArgumentError, type Option } from 'commander'
import { NitroError, timerMsMax } from '../../base/index.ts'
import { defaultLimits } from '../../execution/codec.ts'
import { parseAddress } from '../../net/index.ts'
import type { CliContext } from './context.ts'
import { bytesOf } from '../server/index.ts'
import { millisecondsOf, shortTime } from './measures.ts'

/** Parses `500`, `500ms`, `10s`, `1.5m`, `1h` or `7d` into milliseconds, at least one. */
export function duration(value: string): number {
  // Nobody wants to wait for only 30 ms, so a small number without a unit probably means seconds, and is refused.
  return time(value, { bareMin: 100, max: timerMsMax })
}

/** Reads a time to live, in milliseconds. */
export function lifetime(value: string): number {
  const { leaseTtlMsMin, leaseTtlMsMax } = defaultLimits
  return time(value, { bareMin: leaseTtlMsMin, least: leaseTtlMsMin, max: leaseTtlMsMax })
}

/** As {@link lifetime}, but the unit must be given. */
export function timeWithUnit(value: string): number {
  const { leaseTtlMsMin, leaseTtlMsMax } = defaultLimits
  return time(value, { bareMin: Infinity, least: leaseTtlMsMin, max: leaseTtlMsMax })
}

interface TimeLimits {
  /** The smallest number that is accepted without a unit, as milliseconds. */
  readonly bareMin: number
  /** The shortest time that the store does not round up. The error message suggests no shorter time. */
  readonly least?: number
  readonly max: number
}

function time(value: string, { bareMin, least = 1, max }: TimeLimits): number {
  const number = /^\d+(?:\.\d+)?$/.exec(value.trim())?.[0]
  const ms = millisecondsOf(number === undefined ? value : `${number}ms`)
  if (number !== undefined && ms >= 1 && ms < bareMin) {
    throw new InvalidArgumentError(
      ms < least
        ? `A number without a unit is milliseconds, and this is less than a second: write ${number}s.`
        : `A number without a unit is milliseconds: write ${number}s or ${number}ms.`,
    )
  }
  if (ms > max) throw new InvalidArgumentError(`Expected a time of at most ${shortTime(max)}.`)
  if (!(ms >= 1)) throw new InvalidArgumentError('Expected a time such as 500ms, 10s or 2m.')
  return ms
}

/** Parses a retention period into milliseconds. The unit is required. */
export function age(value: string): number {
  const ms = millisecondsOf(value)
  if (ms >= 1 && Number.isSafeInteger(ms)) return ms
  throw new InvalidArgumentError('Expected a time such as 30m, 12h or 7d.')
}

/** Parses a size into bytes. Sizes below 1 KiB are rejected, because the user probably forgot the unit. */
export function size(value: string): number {
  const bytes = bytesOf(value)
  if (bytes >= 1024) return bytes
  throw new InvalidArgumentError('Expected a size with its unit, such as 500K, 64M or 1G.')
}

/** Makes a parser of whole numbers in [min, max]. */
export function integer(min: number, max: number = Number.MAX_SAFE_INTEGER): (value: string) => number {
  return (value) => {
    const number = /^\d+$/.test(value.trim()) ? Number(value) : Number.NaN
    if (!(number >= min && number <= max)) {
      throw new InvalidArgumentError(
        max === Number.MAX_SAFE_INTEGER
          ? `Expected a whole number, ${min} or more.`
          : `Expected a whole number from ${min} to ${max}.`,
      )
    }
    return number
  }
}

/** Makes an option or argument accept only these words, in any letter case. */
export function oneOf<T extends Option | Argument>(target: T, words: readonly string[]): T {
  target.choices(words)
  target.argParser((value: string) => {
    const found = words.find((word) => word.toLowerCase() === value.toLowerCase())
    if (found !== undefined) return found
    throw new InvalidArgumentError(`Allowed choices are ${words.join(', ')}.`)
  })
  return target
}

/** Splits `host:port,host:port`. */
export function endpointList(value: string): readonly string[] {
  const list = value.split(',').map((item) => item.trim())
  for (const item of list) endpoint(item)
  return list
}

/** Validates one `host:port`. */
export function endpoint(value: string): string {
  const match = /^(?:\[[0-9a-fA-F:.]+\]|[^\s:/[\]]+):(\d{1,5})$/.exec(value)
  if (match === null || Number(match[1]) > 65_535 || Number(match[1]) === 0) {
    throw new InvalidArgumentError(
      value.includes('://') ? 'Expected host:port without a scheme.' : 'Expected host:port, such as 127.0.0.1:7401.',
    )
  }
  return value
}

/** Validates an address to listen on. Port 0 means any free port. */
export function listenAddress(value: string): string {
  try {
    parseAddress(value)
    return value
  } catch {
    throw new InvalidArgumentError('Expected host:port, such as 127.0.0.1:8080.')
  }
}

/** Splits `a,b` and appends the items to those from earlier uses of the same flag. */
export function wordList(value: string, before: readonly string[] = []): readonly string[] {
  return [...before, ...value.split(',').map((one) => one.trim())]
}

/** The addresses of a local cluster with three nodes. */
export const defaultEndpoints: readonly string[] = ['127.0.0.1:7401', '127.0.0.1:7402', '127.0.0.1:7403']

/** Returns the endpoints in NITROSTATE_ENDPOINTS, if it is set. Throws `InvalidArgument`. */
export function environmentEndpoints(context: CliContext): readonly string[] | undefined {
  const value = context.environment['NITROSTATE_ENDPOINTS']
  if (value === undefined || value.trim() === '') return undefined
  try {
    return endpointList(value)
  } catch (error) {
    if (!(error instanceof InvalidArgumentError)) throw error
    throw new NitroError('InvalidArgument', `NITROSTATE_ENDPOINTS: ${error.message}`, { cause: error })
  }
}
