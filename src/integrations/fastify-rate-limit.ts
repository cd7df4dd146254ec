/** The store for `@fastify/rate-limit`. */
import type { Store } from '../api/index.ts'
import { CallOrder } from './call-order.ts'
import { type Count, type Counter, Counters } from './counters.ts'
import { claimDefaultCounters } from './default-counters.ts'
import { shortestLeaseMs } from './expiry.ts'
import { KeySpace, checkStore } from './key-space.ts'
import { type LimiterOptions, limiterRules } from './limiter-options.ts'
import { type Limit, LocalCounts } from './local-counts.ts'

type Done = (error: Error | null, result?: { current: number; ttl: number }) => void

/** What `@fastify/rate-limit` calls. Each callback gets the caller's hits, and the milliseconds until they end. */
export interface FastifyRateLimitStore {
  incr(key: string, done: Done, windowMs: number, max: number): void
  read(key: string, done: Done, windowMs: number, max: number): void
  decr(key: string, done: Done, windowMs: number, max: number): void
  child(options: object): FastifyRateLimitStore
}

/** The options of the plugin, or those of a route merged with them. */
interface Settings {
  readonly max?: unknown
  readonly timeWindow?: unknown
  readonly keyGenerator?: unknown
  readonly continueExceeding?: unknown
  readonly exponentialBackoff?: unknown
  readonly routeInfo?: { readonly method?: string | readonly string[]; readonly url?: string }
}

const equalLimiterMessage =
  'two limiters with the same max, timeWindow and keyGenerator would count together; call fastifyRateLimitStore with its own prefix for each registration, and put the limit of a route into its config.rateLimit, or create the limiter once if they should share their counts'

/**
 * Returns the class to pass as `store` to `@fastify/rate-limit`. The default prefix is `fastify-rate-limits/`. Throws `InvalidArgument`.
 *
 * A route with a limit of its own counts apart. Other limiters count together if they have the same prefix, `max` and `timeWindow`,
 * where all functions count as the same. Without a `prefix`, the second such limiter on a node or client throws `InvalidArgument`, unless
 * its `keyGenerator` has other code.
 *
 * A limiter whose `max` or `timeWindow` is a function stays exact. Windows of less than a second begin at multiples of their length on the
 * local clock.
 */
export function fastifyRateLimitStore(
  store: Store,
  options: LimiterOptions = {},
): new (options: object) => FastifyRateLimitStore {
  checkStore(store, 'fastifyRateLimitStore')
  limiterRules.check(options, 'fastifyRateLimitStore')
  const root = new KeySpace(store, options.prefix ?? 'fastify-rate-limits/')
  const order = new CallOrder(store, options.timeoutMs ?? undefined)
  const local = new LocalCounts(root.time, options)

  return class RouteStore implements FastifyRateLimitStore {
    readonly #settings: Settings
    readonly #space: KeySpace

    constructor(settings: Settings) {
      this.#settings = settings
      this.#space = root.within(limiterName(settings))
      if (typeof options.prefix !== 'string' && settings.routeInfo?.url === undefined)
        claimDefaultCounters(store, this.#space.prefix + String(settings.keyGenerator), equalLimiterMessage)
    }

    incr(key: string, done: Done, third: number, fourth?: number): void {
      const [windowMs, max] = windowAndMax(this.#settings, third, fourth)
      answer(done, async () => local.hit(this.#counter(key, windowMs), 1, limitOf(this.#settings, windowMs, max)))
    }

    read(key: string, done: Done, windowMs: number, max: number): void {
      answer(done, async () => local.flush(this.#counter(key, windowMs)).read(limitOf(this.#settings, windowMs, max)))
    }

    decr(key: string, done: Done, windowMs: number, max: number): void {
      answer(done, async () => local.takeBack(this.#counter(key, windowMs), limitOf(this.#settings, windowMs, max)))
    }

    child(settings: Settings): FastifyRateLimitStore {
      return new RouteStore(settings)
    }

    /** A function may give both short and long windows, whose keys have different formats. */
    #counter(key: string, windowMs: number): Counter {
      const space = windowMs < shortestLeaseMs ? this.#space.within(`${windowMs}`) : this.#space
      return new Counters(order, space, windowMs).of(key)
    }
  }
}

function limiterName({ max, timeWindow, routeInfo }: Settings): string {
  const text = (value: unknown): string => (typeof value === 'number' ? String(value) : 'some')
  const route = routeInfo?.url === undefined ? '' : `${String(routeInfo.method)} ${routeInfo.url} `
  return `${routeInfo === undefined ? 'global-' : route}${text(max)}-in-${text(timeWindow)}`
}

/**
 * From version 10 on, the plugin passes the window and the limit to `incr`. Earlier versions have only fixed windows, and pass the limit
 * first. Version 9 adds `ban`, which is -1 by default.
 */
function windowAndMax({ timeWindow }: Settings, third: number, fourth = -1): [windowMs: number, max: number] {
  if (typeof timeWindow !== 'number') return [third, fourth]
  return [timeWindow, third === timeWindow && fourth >= 0 ? fourth : third]
}

function limitOf(settings: Settings, windowMs: number, max: number): Limit {
  const { continueExceeding, exponentialBackoff } = settings
  const most = typeof settings.max === 'number' && typeof settings.timeWindow === 'number' ? max : undefined
  if (!(continueExceeding || exponentialBackoff) || windowMs === 0) return { most }
  const factor = (hits: number): number => (continueExceeding ? 1 : 2 ** (hits - max - 1))
  return {
    most,
    prolongMs: (hits) => (hits > max ? Math.min(windowMs * factor(hits), Number.MAX_SAFE_INTEGER) : undefined),
  }
}

function answer(done: Done, work: () => Promise<Count | undefined>): void {
  work().then(
    (count) => done(null, { current: count?.hits ?? 0, ttl: count?.remainingMs ?? 0 }),
    (error: Error) => done(error),
  )
}
