/**
 * Checks "leader append-only": a leader only appends to its log, and never replaces or deletes entries (Raft paper,
 * figure 3).
 */
import type { Ready } from '../../../../consensus/index.ts'
import type { ObservedMember } from '../../../../src/replica/index.ts'
import type { Checker, Report } from '../checker.ts'

interface LogStatus {
  leads: boolean
  last: number
}

/** Checks the entries in each `Ready` of a leader. */
export class LeaderAppendOnly implements Checker {
  readonly property = 'leader append-only'
  private readonly nodes = new Map<string, LogStatus>()
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  opened(node: string, { log }: ObservedMember): void {
    this.nodes.set(node, { leads: false, last: log.lastIndex() })
  }

  handsOut(node: string, { softState, entries, snapshot }: Ready): void {
    const status = this.nodes.get(node)
    if (status === undefined) return
    if (softState !== undefined) status.leads = softState.role === 'leader'
    const { leads, last } = status
    if (snapshot !== undefined) {
      if (leads) this.report(`${node} leads and replaces its log by a snapshot at ${snapshot.meta.index}`)
      status.last = snapshot.meta.index
    }
    const first = entries[0]
    if (first === undefined) return
    if (leads && first.index !== last + 1) {
      this.report(
        `${node} leads and writes entry ${first.index} of term ${first.term} over its log, which ends at ${last}`,
      )
    }
    status.last = first.index + entries.length - 1
  }
}
