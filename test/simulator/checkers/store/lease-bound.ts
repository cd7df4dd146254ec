/**
 * Checks "lease bound": if clocks drift by at most rho, a lease lives at least (TTL - 1 ms) / (1 + rho) of true time
 * after its last acknowledged renewal was sent, even if leaders change, and an expired lease is never renewed. The
 * simulation itself checks, after the faults, that leases expire at all. Downtime is measured by wall clocks, which the
 * simulator sets wrong, so an automatic lease may be shorter by the downtime that was counted during its life.
 */
import type { Entry } from '../../../../consensus/index.ts'
import type { Machine } from '../../../../execution/index.ts'
import type { Checker, Report } from '../checker.ts'
import type { Fact, LeaseFact } from '../facts.ts'
import type { OneHistory } from './one-history.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/** The rounding error of log time, whose stamps are whole milliseconds. */
const roundingMs = 1

/** Prefix of the keys that are attached to leases and deleted only by the end of their lease. */
export const leasePrefix = 'lease/'

/** Compares the ends of leases with the answers that their owners got. */
export class LeaseBound implements Checker {
  readonly property = 'lease bound'
  /** The number of leases that expired without being revoked. It is known only at the end of the run. */
  endedByTime = 0
  private readonly facts: LeaseFact[] = []
  private readonly history: OneHistory
  private readonly rho: number
  private readonly report: Report
  private readonly exempt: Exempt
  private readonly nowMs: () => number
  /** Each sum of downtime, with the true time at which a member first had it. */
  private readonly downtimes = [{ atMs: -Infinity, sumMs: 0 }]

  constructor(history: OneHistory, rho: number, report: Report, exempt: Exempt, nowMs: () => number) {
    this.history = history
    this.rho = rho
    this.report = report
    this.exempt = exempt
    this.nowMs = nowMs
  }

  applied(_node: string, _entry: Entry, { downtimeMs }: Machine): void {
    if (downtimeMs > this.downtimeUntil(Infinity)) this.downtimes.push({ atMs: this.nowMs(), sumMs: downtimeMs })
  }

  told(fact: Fact): void {
    if (fact.kind === 'lease') this.facts.push(fact)
  }

  /** The keys that still wait for the end of their lease. */
  attached(): string[] {
    const { history } = this
    return history
      .range(leasePrefix, `${leasePrefix}\uffff`, history.revision)
      .map(({ key, lease }) => `${key} of ${lease}`)
  }

  finished(): void {
    if (!this.history.whole) return
    const ends = this.ends()
    const ending = new Set(this.facts.filter((one) => one.what === 'ending').map((one) => one.id))
    const automatic = new Set(this.facts.filter((one) => one.isAutomatic === true).map((one) => one.id))
    for (const id of ends.keys()) if (!ending.has(id)) this.endedByTime++
    for (const { client, what, id, ttlMs, sentAtMs } of this.facts) {
      const endMs = ends.get(id)
      if (what === 'ending' || endMs === undefined) continue
      const told = `${client} had lease ${id} of ${ttlMs} ms ${what} by a request sent at ${sentAtMs.toFixed(1)} ms`
      if (sentAtMs > endMs) this.report(`${told}, when it had ended, at ${endMs.toFixed(1)} ms`)
      const downtimeMs = automatic.has(id) ? this.downtimeUntil(endMs) - this.downtimeUntil(sentAtMs) : 0
      const least = sentAtMs + (ttlMs - downtimeMs - roundingMs) / (1 + this.rho)
      if (endMs >= least) continue
      if (ending.has(id)) this.exempt('lease bound: the owner has asked to end the lease')
      else this.report(`${told}; it ended at ${endMs.toFixed(1)} ms, before ${least.toFixed(1)} ms`)
    }
  }

  private downtimeUntil(atMs: number): number {
    return this.downtimes.findLast((one) => one.atMs <= atMs)?.sumMs ?? 0
  }

  /** For each lease, when its keys were first deleted on any node. */
  private ends(): Map<number, number> {
    const ends = new Map<number, number>()
    for (const [revision, { events, atMs }] of this.history.all()) {
      for (const { type, key } of events) {
        if (type !== 'delete' || !key.startsWith(leasePrefix)) continue
        const lease = this.history.get(key, revision - 1)?.lease ?? 0
        if (lease !== 0 && !ends.has(lease)) ends.set(lease, atMs)
      }
    }
    return ends
  }
}
