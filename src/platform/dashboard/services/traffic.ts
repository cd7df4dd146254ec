/** Calls per second and their 99th percentile, from counts that the gateway keeps since its start. */
import type { DashboardTraffic } from '../../../api/index.ts'
import { countText } from '../parts/words.ts'

export interface Reading extends DashboardTraffic {
  readonly at: number
}

export interface Rate {
  readonly perSecond: number
  /** 99 % of the calls took at most this long, by the gateway's steps; Infinity beyond the last. Undefined without calls. */
  readonly p99Ms: number | undefined
}

/** What happened between two readings, by the names of the services that were ever called. */
export function ratesOf(before: Reading, after: Reading): ReadonlyMap<string, Rate> {
  const earlier = new Map(before.services.map(({ name, counts }) => [name, counts]))
  return new Map(
    after.services.map(({ name, counts }) => {
      const grown = counts.map((count, i) => count - (earlier.get(name)?.[i] ?? 0))
      // Counts that have shrunk are those of a gateway that was started again.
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
