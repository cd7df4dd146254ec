/**
 * Checks "election safety": at most one leader is elected in a term (Raft paper, figure 3), and a majority of its
 * voters has the votes for it on disk.
 */
import type { Checker, Report } from '../checkers.ts'
import type { MemberLogs } from './member-logs.ts'
import type { Exempt } from '../exempt.ts'

/** Watches elections of all nodes. */
export class ElectionSafety implements Checker {
  readonly property = 'election safety'
  private readonly leaders = new Map<number, string>()
  private readonly logs: MemberLogs
  private readonly report: Report
  private readonly exempt: Exempt

  constructor(logs: MemberLogs, report: Report, exempt: Exempt) {
    this.logs = logs
    this.report = report
    this.exempt = exempt
  }

  /** The number of terms that had a leader. */
  get terms(): number {
    return this.leaders.size
  }

  leads(node: string, term: number): void {
    const known = this.leaders.get(term) ?? node
    if (known !== node) this.report(`term ${term} has two leaders, ${known} and ${node}`)
    else if (!this.leaders.has(term)) this.checkVotes(node, term)
    this.leaders.set(term, known)
  }

  private checkVotes(node: string, term: number): void {
    const one = this.logs.of(node)
    if (one === undefined) return
    const { incoming, outgoing } = one.member.core.status().config
    // The disk of a voter that is already in a later term no longer shows its vote in this term.
    const voted = (id: number): boolean => {
      const voter = this.logs.member(id)
      if (voter !== undefined && voter.term > term) return this.exempt('election safety: a voter is in a later term')
      return voter?.term === term && voter.vote === one.raftId
    }
    if (this.logs.majority({ voters: incoming, votersOutgoing: outgoing }, voted)) return
    const votes = incoming.filter(voted).join(' ')
    this.report(
      `${node} leads in term ${term} by the votes of (${votes}), which is no majority of (${incoming.join(' ')})`,
    )
  }
}
