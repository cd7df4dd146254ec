/**
 * Checks "committed is durable": when a Raft leader commits an entry, a majority of its voters has the entry on disk,
 * and no voter without the entry could still be elected (the invariants QuorumLogInv and CommittedIsDurableInv of
 * etcd's model).
 *
 * For an entry of an older term, a majority is not enough for the second condition (Raft paper, figure 8). So a
 * leader's commit index may only move to an entry of its own term (5.4.2). That is checked even if no log in this run
 * could replace the older entry.
 *
 * Other members only learn the commit index from a leader. A leader that is deposed in the turn in which it committed
 * an entry emits that `Ready` as a follower, but is still checked as a leader.
 */
import type { Ready } from '../../../../consensus/index.ts'
import type { Checker, Report } from '../checker.ts'
import type { MemberLogs } from '../../../../src/testing/checkers/raft/member-logs.ts'

/** Watches the commit index of every node. */
export class CommittedIsDurable implements Checker {
  readonly property = 'committed is durable'
  /** The highest index that a leader has committed. */
  highest = 0
  private readonly seen = new Map<string, number>()
  private readonly logs: MemberLogs
  private readonly report: Report

  constructor(logs: MemberLogs, report: Report) {
    this.logs = logs
    this.report = report
  }

  opened(node: string): void {
    this.seen.set(node, this.logs.of(node)?.commit ?? 0)
  }

  handsOut(node: string, { hardState }: Ready): void {
    const one = this.logs.of(node)
    if (one === undefined || hardState === undefined) return
    const { commit } = hardState
    if (commit <= (this.seen.get(node) ?? 0)) return
    this.seen.set(node, commit)
    const { role, ledTerm } = one
    // A node that led until this turn may have reached a quorum, and then received a higher term, before this `Ready`.
    if (role !== 'leader' && commit <= this.highest) return
    if (ledTerm === 0) return this.report(`${node} takes entry ${commit} for committed, and no leader has`)
    this.highest = Math.max(this.highest, commit)
    const term = one.handed.term(commit)
    if (term === undefined) return this.report(`${node} commits ${commit}, which its log does not have`)
    const { incoming, outgoing } = one.member.core.configuration
    const voters = { voters: incoming, votersOutgoing: outgoing }
    const who = `${node} commits entry ${commit} of term ${term} in term ${ledTerm}`
    if (!this.logs.onMajority(commit, term, voters)) {
      this.report(`${who}, but no majority of ${describeVoters(voters)} has it on disk`)
      return
    }
    if (term !== ledTerm) this.report(`${who}, by counting: a log with a term in between could replace it`)
    const rival = this.logs.electableWithout(commit, term, voters)
    if (rival !== undefined) this.report(`${who}, but ${rival} lacks it and could still be elected`)
  }
}

function describeVoters({
  voters,
  votersOutgoing,
}: {
  voters: readonly number[]
  votersOutgoing: readonly number[]
}): string {
  const half = (ids: readonly number[]): string => `(${ids.join(' ')})`
  return votersOutgoing.length === 0 ? half(voters) : `${half(voters)} and ${half(votersOutgoing)}`
}
