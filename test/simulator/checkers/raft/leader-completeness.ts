/**
 * Checks "leader completeness": an entry that was committed in a term is in the logs of the leaders of all later terms
 * (Raft paper, figure 3).
 */
import type { Ready } from '../../../../consensus/index.ts'
import type { Checker, Report } from '../checker.ts'
import type { CommittedEntries } from './committed-entries.ts'
import type { MemberLogs } from '../../../../src/testing/checkers/raft/member-logs.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/** Checks the log of every new leader. */
export class LeaderCompleteness implements Checker {
  readonly property = 'leader completeness'
  private readonly logs: MemberLogs
  private readonly committed: CommittedEntries
  private readonly report: Report
  private readonly exempt: Exempt

  constructor(logs: MemberLogs, committed: CommittedEntries, report: Report, exempt: Exempt) {
    this.logs = logs
    this.committed = committed
    this.report = report
    this.exempt = exempt
  }

  handsOut(node: string, { softState }: Ready): void {
    const one = this.logs.of(node)
    if (one === undefined || softState?.role !== 'leader') return
    const { handed, coreTerm } = one
    for (let index = handed.baseIndex + 1; index <= this.committed.highest; index++) {
      const entry = this.committed.at(index)
      if (entry === undefined || handed.has(index, entry.term)) continue
      // A candidate that wins late, by votes that were delayed, may lack entries that were committed in later terms.
      if (entry.byTerm >= coreTerm && this.exempt('leader completeness: the leader has won late')) continue
      const instead = handed.term(index)
      const found = instead === undefined ? `a log that ends at ${handed.lastIndex}` : `one of term ${instead}`
      this.report(
        `${node} leads in term ${coreTerm} without entry ${index} of term ${entry.term}, ` +
          `committed by term ${entry.byTerm}: it has ${found}`,
      )
      return
    }
  }
}
