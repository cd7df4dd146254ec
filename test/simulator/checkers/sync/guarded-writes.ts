/**
 * Checks "guarded writes" (fencing): a write under a lock's guard is accepted only while that grant is held according
 * to the log. So no write of an earlier holder follows a handover, and a counter that is read and written under a lock
 * loses no update. A guard must never refuse the current holder.
 */
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'
import type { GuardedWrite, SyncListener, SyncLog } from './log.ts'

/** The value of a guarded write, as JSON. */
export interface GuardedValue {
  readonly resource: string
  readonly token: number
  readonly label: string
  /** The previously read count plus one, for keys that only one holder at a time reads and writes; 0 for other keys. */
  readonly count: number
}

/** Compares each guarded write in the log with the holders at that point of the log. */
export class GuardedWrites implements Checker, SyncListener {
  readonly property = 'guarded writes'
  private readonly log: SyncLog
  private readonly report: Report
  private readonly counts = new Map<string, GuardedValue>()

  constructor(log: SyncLog, report: Report) {
    this.log = log
    this.report = report
  }

  wrote({ revision, key, value }: GuardedWrite): void {
    const written = JSON.parse(value) as GuardedValue
    const { resource, token, label, count } = written
    const what = `${label} under token ${token} of ${resource}`
    if (this.log.holder(resource, token) === undefined) {
      const now = this.log.resources.get(resource)?.holders.map((one) => `${one.label} under ${one.token}`)
      this.report(`revision ${revision} is of ${what}, who does not hold it; ${now?.join(' and ') || 'nobody'} does`)
    }
    if (count === 0) return
    const before = this.counts.get(key)
    if (count !== (before?.count ?? 0) + 1) {
      const last = before === undefined ? 'nothing' : `${before.count} of ${before.label}`
      this.report(`${what} wrote ${count} to ${key} at revision ${revision}, after ${last}: an update is lost`)
    }
    this.counts.set(key, written)
  }

  told(fact: Fact): void {
    if (fact.kind !== 'guard answered' || fact.accepted) return
    if (fact.state !== 'held' && fact.state !== 'uncertain') return
    const { client, label, token } = fact
    this.report(`the guard of ${client} for ${label}, token ${token}, was refused while it held it for sure`)
  }
}
