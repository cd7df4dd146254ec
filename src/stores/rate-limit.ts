/** The store for express-rate-limit. */
import { NitroError, isNitroError, messageOf, warnOnce } from '../../base/index.ts'
import type { Store } from '../api/index.ts'
import { Counters } from './counters.ts'
import { KeySpace, type PrefixOptions, checkStore, prefixRules } from './key-space.ts'

/** The hits of one caller in the current window, and when that window ends. */
export interface RateLimitHits {
  totalHits: number
  resetTime: Date
}

/** What express-rate-limit calls. */
export interface RateLimitStore {
  readonly prefix: string
  init(options: { readonly windowMs: number; readonly limit?: unknown }): void
  get(key: string): Promise<RateLimitHits | undefined>
  increment(key: string): Promise<RateLimitHits>
  /**
   * Takes a hit back. If the limiter has `skipFailedRequests` or `skipSuccessfulRequests`, a failure gives only a process warning,
   * because most versions of the limiter do not catch it.
   */
  decrement(key: string): Promise<void>
  resetKey(key: string): Promise<void>
  resetAll(): Promise<void>
}

interface LimiterOptions {
  readonly windowMs: number
  readonly limit?: unknown
  readonly skipFailedRequests?: unknown
  readonly skipSuccessfulRequests?: unknown
}

/**
 * Returns a store for one limiter of express-rate-limit. Limiters count together if they have the same prefix, window and limit. The
 * default prefix is `rate-limits/`. Throws `InvalidArgument`.
 *
 * All limits that are functions count as the same. A window begins with a caller's first request, and stands still
 * while the cluster is down. Windows of less than a second begin at multiples of their length on the local clock.
 */
export function rateLimitStore(store: Store, options: PrefixOptions = {}): RateLimitStore {
  checkStore(store, 'rateLimitStore')
  prefixRules.check(options, 'rateLimitStore')
  const root = new KeySpace(store, options.prefix ?? 'rate-limits/')
  let initialized: Counters | undefined
  let limiterDecrements = false
  const counters = (): Counters => {
    if (initialized !== undefined) return initialized
    throw new NitroError('InvalidArgument', 'the store has no window; pass it to rateLimit({ windowMs, store })')
  }
  const add = async (key: string, by: number): Promise<RateLimitHits> => {
    // The limiter takes no hit back after `resetTime`, so that time must not lie in the next window.
    const beforeMs = root.time.clock.wallMs() + root.time.dateAheadMs()
    const { hits, remainingMs } = await counters().add(key, by)
    return { totalHits: Math.max(hits, by), resetTime: new Date(beforeMs + remainingMs) }
  }
  return {
    get prefix() {
      return (initialized?.space ?? root).prefix
    },
    init({ windowMs, limit, skipFailedRequests, skipSuccessfulRequests }: LimiterOptions) {
      const space = root.within(`${typeof limit === 'number' ? limit : 'some'}-in-${windowMs}`)
      if (initialized !== undefined && initialized.space.prefix !== space.prefix)
        throw new NitroError('InvalidArgument', 'another limiter uses this store; call rateLimitStore once for each')
      initialized = new Counters(space, windowMs)
      limiterDecrements ||= Boolean(skipFailedRequests || skipSuccessfulRequests)
    },
    get: async (key) => ((await counters().hasHits(key)) ? add(key, 0) : undefined),
    increment: (key) => add(key, 1),
    decrement(key) {
      const result = warnOnFailure('decrement', async () => counters().takeBack(key))
      return limiterDecrements ? result.catch(() => {}) : result
    },
    resetKey: (key) => warnOnFailure('resetKey', async () => counters().reset(key)),
    resetAll: () => warnOnFailure('resetAll', async () => counters().space.clear()),
  }
}

/** The limiter's types allow callers to ignore these promises. A caller that awaits one still gets its rejection. */
function warnOnFailure(method: string, work: () => Promise<void>): Promise<void> {
  const result = work()
  result.catch((error: unknown) =>
    warnOnce(
      `rateLimitStore ${method} ${isNitroError(error) ? error.code : 'error'}`,
      () => `${method} of rateLimitStore failed, so the hits may still count: ${messageOf(error)}`,
    ),
  )
  return result
}
