/** The storage for `@nestjs/throttler`. */
import { NitroError, OptionRules } from '../../base/index.ts'
import type { Store } from '../api/index.ts'
import { CallOrder } from './call-order.ts'
import { type TimeoutOptions, timeoutTypes } from './timeout-options.ts'
import { Counters } from './counters.ts'
import { KeySpace, type PrefixOptions, checkStore, prefixRules } from './key-space.ts'

const rules = new OptionRules<PrefixOptions & TimeoutOptions>(
  { ...prefixRules.types, ...timeoutTypes },
  { strict: true },
)

/** The state of one caller. The times are in seconds. */
export interface ThrottlerRecord {
  totalHits: number
  timeToExpire: number
  isBlocked: boolean
  timeToBlockExpire: number
}

/** What `@nestjs/throttler` calls. */
export interface ThrottlerStorage {
  increment(key: string, ttlMs: number, limit: number, blockMs: number, throttler: string): Promise<ThrottlerRecord>
}

/**
 * Returns a storage for `@nestjs/throttler`. The default prefix is `throttler/`. Throws `InvalidArgument`.
 *
 * Its windows are fixed, whereas those of the built-in storage slide. A caller over the limit is refused for
 * `blockDuration`, or with 0 until the window ends. A block lasts at least a second, unless the window is shorter.
 *
 * Limits are always exact, because the storage cannot tell which of them are functions. Each value of such a function has its own counter.
 *
 * Versions before 6 need a `ttl` of at least 1,000, or the request fails with `InvalidArgument`. That is because version 4, which is not
 * supported, makes the same call as version 5 but means seconds.
 */
export function throttlerStorage(store: Store, options: PrefixOptions & TimeoutOptions = {}): ThrottlerStorage {
  checkStore(store, 'throttlerStorage')
  rules.check(options, 'throttlerStorage')
  const root = new KeySpace(store, options.prefix ?? 'throttler/')
  const order = new CallOrder(store, options.timeoutMs ?? undefined)
  return {
    async increment(key, ttlMs, limit, blockMs, throttler) {
      // Versions before 6 pass no limit.
      if (limit === undefined && ttlMs > 0 && ttlMs < 1000)
        throw new NitroError(
          'InvalidArgument',
          `ttl is ${ttlMs}, which may mean seconds; upgrade to @nestjs/throttler 6, and give it in milliseconds`,
        )
      const counters = new Counters(order, root.within(`${throttler}-${limit}-in-${ttlMs}`), ttlMs)
      const block = blockMs > 0 ? { from: Math.floor(limit) + 1, ms: blockMs } : undefined
      const { hits, remainingMs } = await counters.of(key).add(1, { block })
      const isBlocked = hits > limit
      const seconds = Math.ceil(remainingMs / 1000)
      return { totalHits: hits, timeToExpire: seconds, isBlocked, timeToBlockExpire: isBlocked ? seconds : 0 }
    },
  }
}
