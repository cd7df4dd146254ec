/** The option `timeoutMs`, which caches and limiters share. */
import type { OptionRules } from '../../base/index.ts'

/** Limits how long the calls of a cache or limiter take. */
export interface TimeoutOptions {
  /**
   * After this many milliseconds a call fails with `Timeout`, although a write may still take effect. While the cluster is known to be
   * unreachable, calls fail at once with `Unavailable`. The default is 1,000 for a Keyv with a finite `maxBytes`, except in calls with more
   * than 100 keys. Other calls wait as long as any request of their node or client.
   */
  readonly timeoutMs?: number | undefined
}

export const timeoutTypes: OptionRules<TimeoutOptions>['types'] = { timeoutMs: 'number' }
