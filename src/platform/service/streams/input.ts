/**
 * Validates the names and options passed to an app's streams and consumers. Every function throws `InvalidArgument`.
 */
import { NitroError, OptionRules, checkObject, timerMsMax } from '../../../../base/index.ts'
import { streamLimits } from '../../../../execution/codec.ts'
import type { NewStreamEvent, StreamSettings } from '../../../api/index.ts'
import { isDate, newDate } from '../codecs/dates.ts'
import type { Schema } from '../definition/contract.ts'
import { wrongOption } from '../wrong-option.ts'
import type { AppendedOptions, BackoffOptions, ConsumeOptions, From, StreamOptions } from './api.ts'
import type { RetryPolicy } from './retries.ts'

const defaultRetryForMs = 3_600_000

const streamRules = new OptionRules<StreamOptions>(
  { schema: 'any', partitions: 'any', retainBytes: 'any', retainMs: 'any' },
  { strict: true },
)

const consumeRules = new OptionRules<ConsumeOptions>(
  {
    from: 'any',
    attempts: 'any',
    retryForMs: 'any',
    backoff: 'any',
    timeoutMs: 'any',
    order: 'any',
    retainBacklog: 'boolean',
    ttlMs: 'any',
  },
  {
    strict: true,
    unsupported: [
      { names: ['concurrency'], advice: 'each partition runs one handler, so give stream() more partitions' },
    ],
  },
)

const backoffRules = new OptionRules<BackoffOptions>(
  { initialMs: 'any', maxMs: 'any', factor: 'any' },
  { strict: true },
)

/** The length limit excludes a `.dead.GROUP` suffix, so that even the longest name has a valid dead-letter stream. */
export function streamName(name: unknown): string {
  if (typeof name === 'string' && /^[a-z0-9][\w.-]{0,254}(\.dead\.[\w-]{1,63})?$/i.test(name)) return name
  const rule = 'up to 255 letters, digits, dots, dashes and underscores, and begin with a letter or digit'
  throw wrongOption('the name of the stream', name, rule)
}

/** Dots are forbidden, so that the name of a dead-letter stream identifies its group unambiguously. */
export function groupName(name: unknown): string {
  if (typeof name === 'string' && /^[a-z0-9][\w-]{0,62}$/i.test(name)) return name
  const rule = 'up to 63 letters, digits, dashes and underscores, and begin with a letter or digit'
  throw wrongOption('the name of the group', name, rule)
}

export function readStreamOptions(options: StreamOptions): {
  readonly schema: Schema | undefined
  readonly settings: Partial<StreamSettings>
} {
  checkObject(options, 'the second argument of stream()', '{ partitions: 8 }')
  streamRules.check(options, 'stream()')
  const { schema, partitions, retainBytes, retainMs } = options
  if (schema !== undefined && typeof (Object(schema) as Partial<Schema>)['~standard']?.validate !== 'function') {
    throw wrongOption('schema', schema, 'a Standard Schema, such as one of zod')
  }
  const settings = {
    ...(partitions === undefined ? {} : { partitions: whole(partitions, 'partitions', 1, streamLimits.partitions) }),
    ...(retainBytes === undefined ? {} : { retainBytes: whole(retainBytes, 'retainBytes', 1) }),
    ...(retainMs === undefined ? {} : { retainMs: whole(retainMs, 'retainMs', 1) }),
  }
  return { schema, settings }
}

/** Options of a consumer, with their defaults. */
export interface ConsumerSettings {
  readonly from: From
  readonly retries: RetryPolicy
  readonly handlerTimeoutMs: number | undefined
  /** The default depends on the stream's partitions. */
  readonly order: 'partition' | 'key' | undefined
  /** If it is undefined, only the limits that nobody has set spare the backlog. */
  readonly retainBacklog: boolean | undefined
  readonly ttlMs: number
}

export function readConsumeOptions(options: ConsumeOptions): ConsumerSettings {
  checkObject(options, 'the third argument of consume()', "{ from: 'earliest' }")
  consumeRules.check(options, 'consume()')
  const { from, timeoutMs, order } = options
  if (order !== undefined && order !== 'partition' && order !== 'key')
    throw wrongOption('order', order, "'partition' or 'key'")
  const ttlMs = options.ttlMs ?? 10_000
  return {
    from: checkFrom(from),
    retries: readRetryPolicy(options),
    handlerTimeoutMs: timeoutMs === undefined ? undefined : checkTimeout(timeoutMs),
    order,
    retainBacklog: options.retainBacklog ?? (order === 'key' || options.retryForMs !== undefined ? true : undefined),
    ttlMs: whole(ttlMs, 'ttlMs', 1_000, timerMsMax),
  }
}

export function readRetryPolicy({ attempts, retryForMs, backoff = {} }: Omit<ConsumeOptions, 'from'>): RetryPolicy {
  checkObject(backoff, 'backoff', '{ initialMs: 1000, maxMs: 60_000 }')
  backoffRules.check(backoff, 'backoff')
  const { initialMs = 100, factor = 2 } = backoff
  whole(initialMs, 'backoff.initialMs', 1, timerMsMax)
  const { maxMs = Math.max(30_000, initialMs) } = backoff
  if (!Number.isFinite(factor) || factor < 1) throw wrongOption('backoff.factor', factor, 'a number from 1 on')
  const usualMs = attempts === undefined ? defaultRetryForMs : Infinity
  return {
    attempts: attempts === undefined ? Infinity : whole(attempts, 'attempts', 1),
    retryForMs: retryForMs === undefined ? usualMs : whole(retryForMs, 'retryForMs', 1),
    initialMs,
    maxMs: whole(maxMs, 'backoff.maxMs', backoff.initialMs ?? 1, timerMsMax),
    factor,
  }
}

/** When the events of an append are due; undefined if they are not delayed. */
export function readDue({ delayMs, at }: AppendedOptions): Pick<NewStreamEvent, 'delayMs' | 'dueAtMs'> | undefined {
  if (at !== undefined) {
    if (!isDate(at) || Number.isNaN(at.getTime())) throw wrongOption('at', at, 'a valid Date')
    if (delayMs !== undefined) throw new NitroError('InvalidArgument', 'an append takes delayMs or at, not both')
    return { dueAtMs: Math.max(0, at.getTime()) }
  }
  if (delayMs === undefined) return undefined
  if (!Number.isFinite(delayMs) || delayMs > streamLimits.dueMs)
    throw wrongOption('delayMs', delayMs, 'a number of milliseconds')
  return delayMs > 0 ? { delayMs: Math.ceil(delayMs) } : undefined
}

export function checkFrom(from: unknown, name = 'from'): From {
  if (from === 'earliest' || from === 'latest') return from
  if (typeof from === 'number' && Number.isSafeInteger(from) && from >= 0) return from
  if (isDate(from) && !Number.isNaN(from.getTime())) return newDate(Math.max(0, from.getTime()))
  const must = "'earliest', 'latest', a sequence or a Date"
  throw from === undefined
    ? new NitroError('InvalidArgument', `${name} is missing: say ${must}`)
    : wrongOption(name, from, must)
}

export function checkTimeout(timeoutMs: unknown): number {
  if (typeof timeoutMs === 'number' && timeoutMs > 0 && timeoutMs <= timerMsMax) return timeoutMs
  throw wrongOption('timeoutMs', timeoutMs, `above 0 and at most ${timerMsMax}`)
}

export function checkSignal(signal: unknown): void {
  if (signal !== undefined && !(signal instanceof AbortSignal)) throw wrongOption('signal', signal, 'an AbortSignal')
}

export function whole(value: unknown, name: string, least: number, most = Number.MAX_SAFE_INTEGER): number {
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= least && value <= most) return value
  const range = most === Number.MAX_SAFE_INTEGER ? `from ${least} on` : `from ${least} to ${most}`
  throw wrongOption(name, value, `a whole number ${range}`)
}
