/**
 * Validates the names and options passed to an app's streams and consumers. Every function throws `InvalidArgument`.
 */
import { NitroError, OptionRules, checkObject, timerMsMax } from '../../../../base/index.ts'
import { streamLimits } from '../../../../execution/codec.ts'
import type { StreamSettings } from '../../../api/index.ts'
import {
  checkSchema,
  checkTimeout,
  isDate,
  newDate,
  readRetryPolicy,
  whole,
  wrongOption,
} from '../../../messages/codec.ts'
import type { RetryPolicy } from '../../../messages/index.ts'
import type { Schema } from '../definition/contract.ts'
import type { ConsumeOptions, From, StreamOptions } from './api.ts'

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
  checkSchema(schema)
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

export function checkFrom(from: unknown, name = 'from'): From {
  if (from === 'earliest' || from === 'latest') return from
  if (typeof from === 'number' && Number.isSafeInteger(from) && from >= 0) return from
  if (isDate(from) && !Number.isNaN(from.getTime())) return newDate(Math.max(0, from.getTime()))
  const must = "'earliest', 'latest', a sequence or a Date"
  throw from === undefined
    ? new NitroError('InvalidArgument', `${name} is missing: say ${must}`)
    : wrongOption(name, from, must)
}
