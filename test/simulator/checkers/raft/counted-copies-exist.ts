/**
 * Checks "counted copies exist": every entry that a Raft leader counts as replicated to a follower is on that
 * follower's disk. That is the invariant of `match`: "the follower's log is known to agree with the leader's up to
 * here". Every commit depends on it.
 */
import type { Message, NodeId, Ready } from '../../../../consensus/index.ts'
import type { Checker, Report } from '../checker.ts'
import type { MemberLogs } from '../../../../src/testing/checkers/raft/member-logs.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/** Checks a leader's `match` of a follower after each acknowledgement of that follower. */
export class CountedCopiesExist implements Checker {
  readonly property = 'counted copies exist'
  /** For each leader, the followers that have acknowledged entries since the leader's last `Ready`. */
  private readonly heard = new Map<string, Set<NodeId>>()
  private readonly logs: MemberLogs
  private readonly report: Report
  private readonly exempt: Exempt

  constructor(logs: MemberLogs, report: Report, exempt: Exempt) {
    this.logs = logs
    this.report = report
    this.exempt = exempt
  }

  received(node: string, { type, from, reject }: Message): void {
    const one = this.logs.of(node)
    if (type !== 'MsgAppResp' || reject || one?.role !== 'leader' || from === one.raftId) return
    let heard = this.heard.get(node)
    if (heard === undefined) {
      heard = new Set()
      this.heard.set(node, heard)
    }
    heard.add(from)
  }

  handsOut(node: string, _ready: Ready): void {
    const heard = this.heard.get(node)
    if (heard === undefined || heard.size === 0) return
    const one = this.logs.of(node)
    if (one?.role === 'leader') {
      const { core } = one.member
      for (const id of heard) this.verify(node, id, core.matchOf(id))
    }
    heard.clear()
  }

  private verify(node: string, id: NodeId, match: number): void {
    const leader = this.logs.of(node)
    const follower = this.logs.member(id)
    if (leader === undefined || follower === undefined) return
    const term = leader.handed.term(match)
    if (term === undefined || follower.durable.has(match, term)) return
    // A follower in a later term may rightly have replaced entries that this leader still counts.
    if (follower.term > leader.coreTerm)
      return void this.exempt('counted copies exist: the follower is in a later term')
    const has = follower.durable.term(match)
    const found = has === undefined ? `a log that ends at ${follower.durable.lastIndex}` : `one of term ${has} there`
    this.report(`${node} counts ${follower.node} up to entry ${match} of term ${term}, and that has ${found} on disk`)
  }
}
