/** Computes call rates and p99 latencies for the dashboard from the gateway's cumulative histograms. */
import type { DashboardTraffic } from '../../../api/index.ts'
import { countText } from '../components/format.ts'

export interface Reading extends DashboardTraffic {
  readonly at: number
}

export interface Rate {
  readonly perSecond: number
  /**
   * The upper bound of the histogram bucket with the 99th percentile; Infinity beyond the last bucket. Undefined
   * without calls.
   */
  readonly p99Ms: number | undefined
}

/** Returns the rates between two readings, for each service that has ever been called. */
export function ratesOf(before: Reading, after: Reading): ReadonlyMap<string, Rate> {
  const earlier = new Map(before.services.map(({ name, counts }) => [name, counts]))
  return new Map(
    after.services.map(({ name, counts }) => {
      const grown = counts.map((count, i) => count - (earlier.get(name)?.[i] ?? 0))
      // If a count has decreased, the gateway has restarted.
      const made = grown.some((count) => count < 0) ? counts : grown
      const total = made.reduce((sum, count) => sum + count, 0)
      let passed = 0
      const step = made.findIndex((count) => {
        passed += count
        return passed >= 0.99 * total
      })
      const p99Ms = total === 0 ? undefined : (after.boundsMs[step] ?? Infinity)
      return [name, { perSecond: (total * 1000) / Math.max(1, after.at - before.at), p99Ms }]
    }),
  )
}

export function p99Text(rate: Rate | undefined): string | undefined {
  if (rate?.p99Ms === undefined) return undefined
  return rate.p99Ms === Infinity ? '> 10 s' : `≤ ${countText(rate.p99Ms)} ms`
}
