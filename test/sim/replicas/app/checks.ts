/** The checkers of the application's sessions, cache, rate limit and scheduled job. */
import { doubtOf, precedes } from './expiring-value.ts'
import type { ExpiringValue, Read } from './expiring-value.ts'
import type { ReplicaExemption } from '../exemptions.ts'
import { isKeptIn } from './facts.ts'
import type { ApplicationProperty, Call, Verdicts } from './facts.ts'

function conclude(verdicts: Verdicts, property: ApplicationProperty, judgement: string, what: string): void {
  if (judgement === 'wrong') verdicts.reportOf(property)(what)
  else if (judgement !== 'right') verdicts.exempt(`${property}: ${judgement}` as ReplicaExemption)
}

/** Judges a read of a session, which has found this content. */
export function checkSession(verdicts: Verdicts, id: string, history: ExpiringValue, read: Read, found?: number): void {
  const lasts = 'a session in use lasts'
  if (found === undefined) return conclude(verdicts, lasts, history.judgeMiss(read), `${id} has ended early`)
  const logout = history.writes.find(({ value, startMs }) => value === 'removed' && startMs < read.startMs)
  if (logout !== undefined) {
    const judgement = precedes(logout, read) ? 'wrong' : (doubtOf(logout, read) ?? 'right')
    return conclude(verdicts, 'a logout is final', judgement, `${id} is there after its logout`)
  }
  conclude(verdicts, lasts, history.judgeValue(read, found), `${id} has gone back to the content ${found}`)
  if (history.isExpired(read, found)) verdicts.reportOf('an idle session ends')(`${id} is there after its deadline`)
}

/** Judges a read of a cache entry, which has found this value. */
export function checkEntry(verdicts: Verdicts, key: string, history: ExpiringValue, read: Read, found?: number): void {
  if (found === undefined) return conclude(verdicts, 'cache entries last', history.judgeMiss(read), `${key} is missing`)
  const fresh = 'the cache is never stale'
  conclude(verdicts, fresh, history.judgeValue(read, found), `${key} has ${found}, which was replaced or deleted`)
  if (history.isExpired(read, found)) verdicts.reportOf(fresh)(`${key} has ${found} after its deadline`)
}

/**
 * The hits of one caller. A window begins with a hit, and no hit tells exactly when. But from any hit that must have
 * begun a window, such as the caller's first, only so many windows fit into the time that has passed.
 */
export class Windows {
  private readonly hits: Call[] = []
  private readonly admitted: Call[] = []
  private readonly verdicts: Verdicts
  private readonly limit: number
  private readonly shortestMs: number

  /** `shortestMs` is the least true time that a window lasts. */
  constructor(verdicts: Verdicts, limit: number, shortestMs: number) {
    this.verdicts = verdicts
    this.limit = limit
    this.shortestMs = shortestMs
  }

  began(hit: Call): void {
    this.hits.push(hit)
  }

  /** The store has answered with the number of hits in the window. */
  counted(hit: Call, totalHits: number): void {
    const { verdicts, limit, hits, admitted } = this
    const report = verdicts.reportOf('a window admits no more than its limit')
    if (totalHits > hits.length) report(`${hits.length} hits are counted as ${totalHits}`)
    if (totalHits > limit) return
    admitted.push(hit)
    const windows = Math.floor((hit.endMs - (hits[0] ?? hit).startMs) / this.shortestMs) + 1
    if (admitted.length <= windows * limit) return
    const { length } = admitted.filter((one) => isKeptIn(hit.cluster, one))
    if (length > windows * limit) report(`${length} hits are admitted in ${windows} windows of ${limit}`)
    else verdicts.exempt('a window admits no more than its limit: hits were lost with their cluster')
  }
}

/** A run, at the moment when it begins. */
export interface Run extends Call {
  readonly scheduledMs: number
}

/**
 * A due time runs at most once, and without a fault none is skipped. `DueTimes` of the simulator accounts for each
 * skipped time too, but it needs right clocks and one cluster.
 */
export class ScheduledRuns {
  readonly runs: Run[] = []
  private readonly verdicts: Verdicts
  private readonly everyMs: number

  constructor(verdicts: Verdicts, everyMs: number) {
    this.verdicts = verdicts
    this.everyMs = everyMs
  }

  /** `faultMs` is the last time at which a fault could have disturbed the job. */
  began(run: Run, faultMs: number): void {
    const { verdicts, runs } = this
    const { scheduledMs, cluster } = run
    const report = verdicts.reportOf('due times run once')
    const same = runs.filter((one) => one.scheduledMs === scheduledMs)
    const last = runs.findLast((one) => one.cluster === cluster)
    runs.push(run)
    if (same.some((one) => isKeptIn(cluster, one))) report(`the time ${scheduledMs} ran twice`)
    else if (same.length > 0) verdicts.exempt('due times run once: a run was lost with its cluster')
    if (last === undefined || scheduledMs <= last.scheduledMs + this.everyMs) return
    if (faultMs >= last.startMs) verdicts.exempt('due times run once: times were skipped around a fault')
    else report(`the time ${last.scheduledMs + this.everyMs} never ran`)
  }
}
