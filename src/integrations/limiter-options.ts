/** The options that the stores for express-rate-limit, @fastify/rate-limit and rate-limiter-flexible share. */
import { OptionRules } from '../../base/index.ts'
import { type TimeoutOptions, timeoutTypes } from './timeout-options.ts'
import { type PrefixOptions, prefixRules } from './key-space.ts'

/** Options of the stores for rate limiters, apart from that for NestJS. By default every hit is a write, and limits are exact. */
export interface LimiterOptions extends PrefixOptions, TimeoutOptions {
  /**
   * Refuses a caller who is over the limit from memory, for at most a second after the cluster has said so, and writes those hits
   * once a second. Nobody more is admitted, but a reset or refund by another process shows up to a second late. A store remembers
   * 10,000 callers, and counts any others exactly. Default false.
   */
  readonly refuseLocally?: boolean | undefined
  /**
   * Admits a caller who has used less than half of the limit without waiting for the cluster, and writes those hits within 100 ms.
   * A process waits for its first hit of a caller in each window, and whenever a tenth of the limit is unconfirmed. So each process
   * can admit a tenth of the limit too much in a window, and another tenth for each restart, outage or timeout. That also holds for a
   * caller whom another process has just blocked. Limits below 50 stay exact, and so does express-slow-down. Default false.
   */
  readonly countInBackground?: boolean | undefined
}

export const limiterRules = new OptionRules<LimiterOptions>(
  { ...prefixRules.types, ...timeoutTypes, refuseLocally: 'boolean', countInBackground: 'boolean' },
  { strict: true },
)
