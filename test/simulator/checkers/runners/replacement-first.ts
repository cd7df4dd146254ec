/**
 * Checks "replacements are ready first": the planner removes a healthy instance only if enough others have been ready,
 * unless the service is single or a user has asked for it. An instance is healthy if its last report said so, even if
 * that report has since lapsed with its host's lease.
 */
import { drainedPrefix, placedAt, placedKey, reportedAt, wantedKey } from '../../../../src/platform/runner/codec.ts'
import type {
  DesiredState,
  InstanceId,
  Placement,
  Report as InstanceReport,
} from '../../../../src/platform/runner/codec.ts'
import type { Checker, Report } from '../checker.ts'
import type { OneHistory, TrueEvent } from '../store/one-history.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/** How old a planner's view can be when its write commits. It exceeds the planner's lease. */
const staleMs = 15_000

interface Placed extends InstanceId, Placement {
  readonly revision: number
  wasReady: boolean
  /** Infinity while the last report has another state. */
  readySinceMs: number
}

export class ReplacementsReadyFirst implements Checker {
  readonly property = 'replacements are ready first'
  private readonly history: OneHistory
  private readonly report: Report
  private readonly exempt: Exempt
  private readonly placed = new Map<string, Placed>()
  private readonly drainedUntilMs = new Map<string, number>()

  constructor(history: OneHistory, report: Report, exempt: Exempt) {
    this.history = history
    this.report = report
    this.exempt = exempt
  }

  finished(): void {
    if (!this.history.whole) return
    for (const [revision, { events, atMs }] of this.history.all()) {
      const removed = events.flatMap(({ type, key }) => (type === 'delete' ? (this.placed.get(key) ?? []) : []))
      for (const event of events) this.apply(event, revision, atMs)
      for (const one of removed) {
        const healthySinceMs = Math.max(one.readySinceMs, this.drainedUntilMs.get(one.host) ?? 0)
        if (one.single || healthySinceMs === Infinity || !this.isNeeded(one, revision)) continue
        if (atMs - healthySinceMs <= staleMs)
          this.exempt('replacements are ready first: the planner may have had an old view')
        else this.report(`instance ${one.instance} of ${one.name} on ${one.host} is removed too early, at ${revision}`)
      }
    }
  }

  private apply({ type, key, value }: TrueEvent, revision: number, atMs: number): void {
    if (key.startsWith(drainedPrefix))
      this.drainedUntilMs.set(key.slice(drainedPrefix.length), type === 'put' ? Infinity : atMs)
    if (type !== 'put') return void this.placed.delete(key)
    const place = placedAt(key)
    if (place !== undefined) {
      const placement = JSON.parse(value) as Placement
      this.placed.set(key, { ...place, ...placement, revision, wasReady: false, readySinceMs: Infinity })
    }
    const reported = reportedAt(key)
    const one = reported && this.placed.get(placedKey(reported))
    if (one === undefined) return
    const report = JSON.parse(value) as InstanceReport
    const isReady = report.state === 'ready' && report.placedAt === one.at
    one.wasReady ||= isReady
    one.readySinceMs = isReady ? Math.min(one.readySinceMs, atMs) : Infinity
  }

  private isNeeded(one: Placed, revision: number): boolean {
    const record = this.history.get(wantedKey(one), revision)
    if (record === undefined || record.createRevision > one.revision) return false
    const { running, single, instances, on } = JSON.parse(record.value) as DesiredState
    if (!running || single) return false
    const others = [...this.placed.values()].filter((other) => other.wasReady && wantedKey(other) === wantedKey(one))
    if (instances !== 'each host') return others.length < instances
    if (others.some(({ host }) => host === one.host)) return false
    if (others.length === 0 || Object.keys(on).length === 0) return true
    this.exempt('replacements are ready first: the host may no longer have the labels')
    return false
  }
}
