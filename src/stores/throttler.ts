/** The storage for `@nestjs/throttler`. */
import type { Store } from '../api/index.ts'
import { type Count, Counters } from './counters.ts'
import { leaseMs, unexpired } from './expiry.ts'
import { KeySpace, type PrefixOptions, checkStore, prefixRules } from './key-space.ts'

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
 */
export function throttlerStorage(store: Store, options: PrefixOptions = {}): ThrottlerStorage {
  checkStore(store, 'throttlerStorage')
  prefixRules.check(options, 'throttlerStorage')
  const root = new KeySpace(store, options.prefix ?? 'throttler/')
  return {
    async increment(key, ttlMs, limit, blockMs, throttler) {
      const counters = new Counters(root.within(`${throttler}-${limit}-in-${ttlMs}`), ttlMs)
      const { hits, remainingMs } = await hit(counters, key, limit, blockMs)
      const isBlocked = hits > limit
      const seconds = Math.ceil(remainingMs / 1000)
      return { totalHits: hits, timeToExpire: seconds, isBlocked, timeToBlockExpire: isBlocked ? seconds : 0 }
    },
  }
}

/**
 * The first hit beyond the limit begins the block: it makes the counter, which stays above the limit, last that long. The counter of a short
 * window changes its key, so there the block is a record of its own.
 */
async function hit(counters: Counters, name: string, limit: number, blockMs: number): Promise<Count> {
  const { space, isShort } = counters
  const { clock } = space.time
  const block =
    isShort && blockMs > 0 ? unexpired<number>(await space.store.get(space.key(name)), 'number', clock) : undefined
  if (block) return { hits: block.value, remainingMs: (block.expiresAtMs ?? Infinity) - clock.wallMs() }
  const count = await counters.add(name, 1)
  const { hits } = count
  if (hits !== Math.floor(limit) + 1 || !(blockMs > 0)) return count
  const value = isShort ? { name, expiresAtMs: clock.wallMs() + blockMs, value: hits } : hits
  await space.store.put(space.key(name), JSON.stringify(value), { ttlMs: leaseMs(blockMs) })
  return { hits, remainingMs: blockMs }
}
