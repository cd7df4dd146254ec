/**
 * The limiter for rate-limiter-flexible. That library exports no class for other stores to extend, and recognises its own results by
 * their class. So this limiter extends the one for Redis, and replaces the three methods that reach Redis.
 */
import { NitroError, OptionRules } from '../../base/index.ts'
import type { Store } from '../api/index.ts'
import { CallOrder } from './call-order.ts'
import { type Count, type Counter, Counters } from './counters.ts'
import { claimDefaultCounters } from './default-counters.ts'
import { KeySpace, checkStore } from './key-space.ts'
import { type LimiterOptions, limiterRules } from './limiter-options.ts'
import { type Limit, LocalCounts } from './local-counts.ts'

/** Options of {@link flexibleRateLimiter}. */
export interface FlexibleRateLimiterOptions<Settings, Limiter> extends LimiterOptions {
  /** The class `RateLimiterRedis` of rate-limiter-flexible. It makes no connection to Redis. */
  readonly base: new (settings: Settings) => Limiter
}

/** The consumed points, and the milliseconds until they end or -1. */
type Result = readonly [number, number]

interface RedisLimiter {
  readonly points: number
  readonly msDuration: number
  readonly msBlockDuration: number
  readonly blockOnConsumed?: number
  consume(key: unknown, points: unknown, options: object): Promise<unknown>
}

interface RedisSettings {
  readonly keyPrefix?: unknown
  readonly customIncrTtlLuaScript?: unknown
}

const secondLimiterMessage =
  "this node or client has a limiter without a keyPrefix already, and they would count together; give each further one its own, such as { keyPrefix: 'logins' }"

const rules = new OptionRules<FlexibleRateLimiterOptions<never, unknown>>(
  { ...limiterRules.types, base: 'function' },
  { strict: true },
)

/** Marks the options of `consume`, which the library passes on to the method that also serves `penalty` and `reward`. */
const consumes = Symbol('consumes')

/**
 * Returns a class to use in place of `RateLimiterRedis` of rate-limiter-flexible. It takes the same settings, apart from those for the
 * connection, and gives the same answers: points are whole numbers, and durations are rounded to whole seconds. Limiters count together if they
 * have the same `prefix` and `keyPrefix`. The default prefix is `flexible-rate-limits/`. Throws `InvalidArgument`.
 *
 * The class throws it for `customIncrTtlLuaScript`, and for the second limiter without a `keyPrefix` under one prefix of a node or client.
 */
export function flexibleRateLimiter<Settings, Limiter>(
  store: Store,
  options: FlexibleRateLimiterOptions<Settings, Limiter>,
): new (settings: Omit<Settings, 'storeClient'>) => Limiter {
  checkStore(store, 'flexibleRateLimiter')
  rules.check(options, 'flexibleRateLimiter')
  if (!('_isRedisReady' in Object(options?.base?.prototype)))
    throw new NitroError('InvalidArgument', 'base must be RateLimiterRedis of rate-limiter-flexible')
  const Base = options.base as unknown as new (settings: object) => RedisLimiter
  const space = new KeySpace(store, options.prefix ?? 'flexible-rate-limits/')
  const order = new CallOrder(store, options.timeoutMs ?? undefined)
  const local = new LocalCounts(space.time, options)
  const counterOf = (key: unknown, ms: number): Counter => new Counters(order, space, storedMs(ms)).of(String(key))

  class NitroStateLimiter extends Base {
    constructor(settings: RedisSettings) {
      super({ ...settings, storeClient: {} })
      if (settings.customIncrTtlLuaScript)
        throw new NitroError(
          'InvalidArgument',
          'flexibleRateLimiter runs no Lua; remove customIncrTtlLuaScript, and use penalty, reward or block for what it did',
        )
      if (settings.keyPrefix === undefined) claimDefaultCounters(store, space.prefix, secondLimiterMessage)
    }

    override consume(key: unknown, points: unknown, given?: object): Promise<unknown> {
      return super.consume(key, points, local.isOn ? { ...given, [consumes]: true } : (given ?? {}))
    }

    async _upsert(key: unknown, points: unknown, ms: number, replaces = false, given?: object): Promise<Result> {
      const [counter, by] = [counterOf(key, ms), wholePoints(points)]
      if (replaces) return resultOf(await local.discard(counter).set(by))
      const isHit = by > 0 && consumes in Object(given)
      return resultOf(await (isHit ? local.hit(counter, by, limitOf(this)) : local.flush(counter).add(by)))
    }

    async _get(key: unknown): Promise<Result | null> {
      const count = await local.flush(counterOf(key, this.msDuration)).read()
      return count === undefined ? null : resultOf(count)
    }

    _delete(key: unknown): Promise<boolean> {
      return local.discard(counterOf(key, this.msDuration)).reset()
    }
  }
  return NitroStateLimiter as unknown as new (settings: Omit<Settings, 'storeClient'>) => Limiter
}

/** The library begins a block itself, but it would miss a batch that passes the limit. */
function limitOf({ points, msBlockDuration, blockOnConsumed = 0 }: RedisLimiter): Limit {
  const from = blockOnConsumed > 0 && blockOnConsumed > points ? blockOnConsumed : Math.floor(points) + 1
  return { most: points, block: msBlockDuration > 0 ? { from, ms: storedMs(msBlockDuration) } : undefined }
}

function storedMs(ms: number): number {
  return ms > 0 ? Math.max(Math.floor(ms / 1000), 1) * 1000 : Infinity
}

function wholePoints(points: unknown): number {
  const number = typeof points === 'string' && /^\d+$/.test(points) ? Number(points) : points
  if (typeof number === 'number' && Number.isSafeInteger(number)) return number
  throw new NitroError('InvalidArgument', `points must be a whole number, not ${String(points)}`)
}

function resultOf({ hits, remainingMs }: Count): Result {
  return [hits, remainingMs === Infinity ? -1 : remainingMs]
}
