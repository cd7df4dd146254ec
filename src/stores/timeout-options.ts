/** The option `timeoutMs`, which caches and limiters share. */
import type { OptionRules } from '../../base/index.ts'

/** Limits how long the calls of a cache or limiter take. */
export interface TimeoutOptions {
  /**
   * After this many milliseconds a call fails with `Timeout`, although a write may still take effect. While the cluster is known to be
   * unreachable, calls fail at once with `Unavailable`. By default a call waits as long as any request of its node or client.
   */
  readonly timeoutMs?: number | undefined
}

export const timeoutTypes: OptionRules<TimeoutOptions>['types'] = { timeoutMs: 'number' }
