/** The store for express-rate-limit. */
import { NitroError, isNitroError, messageOf, warnOnce } from '../../base/index.ts'
import type { Store } from '../api/index.ts'
import { CallOrder } from './call-order.ts'
import { type Count, Counters } from './counters.ts'
import { claimDefaultCounters } from './default-counters.ts'
import { leaseMs } from './expiry.ts'
import { type LimitOptions, limitName, refusalLimit } from './limit-name.ts'
import { KeySpace, checkStore } from './key-space.ts'
import { type LimiterOptions, limiterRules } from './limiter-options.ts'
import { LocalCounts } from './local-counts.ts'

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

interface Settings extends LimitOptions {
  readonly windowMs: number
  readonly skipFailedRequests?: unknown
  readonly skipSuccessfulRequests?: unknown
}

/** Keeps the end of an endless window a valid date. */
const longestMs = leaseMs(Infinity)

const secondStoreMessage =
  "this node or client has a rateLimitStore without a prefix already, and equal limiters would count together; give each further one its own, such as { prefix: 'rate-limits/login/' }"

/**
 * Returns a store for one limiter of express-rate-limit or express-slow-down. The default prefix is `rate-limits/`. Throws `InvalidArgument`,
 * also for the second store without a `prefix` on one node or client. A second limiter that is given the same store throws it too.
 *
 * Limiters count together if they have the same prefix, window and limit, where all functions count as the same limit. The limit of
 * express-slow-down is `delayAfter`; if that is a function, version 3 calls it once at the start with an empty request, and its errors are ignored.
 *
 * A window begins with a caller's first request. Windows of less than a second begin at
 * multiples of their length on the local clock.
 */
export function rateLimitStore(store: Store, options: LimiterOptions = {}): RateLimitStore {
  checkStore(store, 'rateLimitStore')
  limiterRules.check(options, 'rateLimitStore')
  const root = new KeySpace(store, options.prefix ?? 'rate-limits/')
  const order = new CallOrder(store, options.timeoutMs ?? undefined)
  const local = new LocalCounts(root.time, options)
  if (typeof options.prefix !== 'string') claimDefaultCounters(store, root.prefix, secondStoreMessage)
  let most: number | undefined
  let initialized: Counters | undefined
  let limiterDecrements = false
  const counters = (): Counters => {
    if (initialized !== undefined) return initialized
    throw new NitroError(
      'InvalidArgument',
      'the store has no window; pass it to rateLimit({ windowMs, store }), or to slowDown of express-slow-down 2 or later',
    )
  }
  const timed = (): ((count: Count) => RateLimitHits) => {
    // The limiter takes no hit back after `resetTime`, so that time must not lie in the next window.
    const beforeMs = root.time.clock.wallMs() + root.time.dateAheadMs()
    return ({ hits, remainingMs }) => ({
      totalHits: hits,
      resetTime: new Date(beforeMs + Math.min(remainingMs, longestMs)),
    })
  }
  const limiterStore: RateLimitStore = {
    get prefix() {
      return (initialized?.space ?? root).prefix
    },
    init(limiter: Settings) {
      if (initialized !== undefined) refuseSecondLimiter()
      const { windowMs, skipFailedRequests, skipSuccessfulRequests } = limiter
      initialized = new Counters(order, root.within(`${limitName(limiter)}-in-${windowMs}`), windowMs)
      most = refusalLimit(limiter)
      limiterDecrements = Boolean(skipFailedRequests || skipSuccessfulRequests)
      // express-rate-limit 8 only logs what `init` throws. But every version first looks the method up, and catches nothing there.
      Object.defineProperty(limiterStore, 'init', { enumerable: false, get: refuseSecondLimiter })
    },
    async get(key) {
      const hitsOf = timed()
      const count = await local.flush(counters().of(key)).read()
      return count !== undefined && count.hits > 0 ? hitsOf(count) : undefined
    },
    async increment(key) {
      const hitsOf = timed()
      const { hits, remainingMs } = await local.hit(counters().of(key), 1, { most })
      return hitsOf({ hits: Math.max(hits, 1), remainingMs })
    },
    decrement(key) {
      const result = warnOnFailure('decrement', async () => void (await local.takeBack(counters().of(key))))
      return limiterDecrements ? result.catch(() => {}) : result
    },
    resetKey: (key) =>
      warnOnFailure('resetKey', async () => {
        await local.discard(counters().of(key)).reset()
      }),
    resetAll: () =>
      warnOnFailure('resetAll', async () => {
        local.discardAll()
        await counters().clear()
      }),
  }
  return limiterStore
}

function refuseSecondLimiter(): never {
  throw new NitroError(
    'InvalidArgument',
    'another limiter uses this store; call rateLimitStore once for each, with its own prefix',
  )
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
