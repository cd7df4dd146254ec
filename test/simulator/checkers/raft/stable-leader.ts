/**
 * Checks "stable leader": if a node has heard from the leader of its term within the shortest election timeout, it
 * grants no vote and no pre-vote to another candidate, unless the leader itself has started a transfer (Raft
 * dissertation, 4.2.3 and 9.6). Otherwise a node that returns from a partition, or was removed, would depose a leader
 * that all other nodes can hear.
 */
import type { Message, Ready } from '../../../../consensus/index.ts'
import type { ObservedMember } from '../../../../src/replica/index.ts'
import type { Checker, Report } from '../checker.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

interface LeaderContact {
  readonly self: number
  leader: number
  term: number
  heardMs: number
  /**
   * Whether contact with the leader was (re)established since the last `Ready`. Whether that was before or after a vote
   * request is unknown.
   */
  heardNow: boolean
  /** Candidates that may ignore the leader, because of a transfer. */
  forced: Set<number>
}

/** Watches the answers to vote requests. */
export class StableLeader implements Checker {
  readonly property = 'stable leader'
  private readonly contacts = new Map<string, LeaderContact>()
  private readonly nowMs: () => number
  /** Less than this time since the last message is surely less than an election timeout, even if the node's clock is wrong. */
  private readonly recentMs: number
  private readonly report: Report
  private readonly exempt: Exempt

  constructor(nowMs: () => number, recentMs: number, report: Report, exempt: Exempt) {
    this.nowMs = nowMs
    this.recentMs = recentMs
    this.report = report
    this.exempt = exempt
  }

  opened(node: string, { raftId, core }: ObservedMember): void {
    this.contacts.set(node, {
      self: raftId,
      leader: 0,
      term: core.term,
      heardMs: -Infinity,
      heardNow: false,
      forced: new Set(),
    })
  }

  received(node: string, { type, from, term, force, reject }: Message): void {
    const contact = this.contacts.get(node)
    if (contact === undefined) return
    if (type === 'MsgVote' && force) contact.forced.add(from)
    const asks = type === 'MsgVote' || type === 'MsgPreVote' || (type === 'MsgPreVoteResp' && !reject)
    if (term > contact.term && !asks) {
      // Any other message of a later term moves the node to that term, in which it knows no leader yet.
      contact.term = term
      contact.leader = 0
    }
    if ((type !== 'MsgHeartbeat' && type !== 'MsgApp') || term < contact.term) return
    contact.heardNow ||=
      contact.leader !== from || contact.term !== term || contact.heardMs + this.recentMs <= this.nowMs()
    contact.leader = from
    contact.term = term
    contact.heardMs = this.nowMs()
  }

  handsOut(node: string, { messages, hardState, softState }: Ready): void {
    const contact = this.contacts.get(node)
    if (contact === undefined) return
    // If a transfer began in this turn, the answers after it are not checked.
    const disturbed = hardState !== undefined && hardState.term > contact.term && contact.forced.size > 0
    for (const { responses } of messages) for (const answer of responses) this.verify(node, contact, answer, disturbed)
    contact.heardNow = false
    if (hardState !== undefined && hardState.term > contact.term) {
      contact.term = hardState.term
      contact.leader = 0
      contact.forced.clear()
    }
    if (softState?.lead === 0) contact.leader = 0
  }

  private verify(node: string, contact: LeaderContact, answer: Message, disturbed: boolean): void {
    // Only answers count. A node that votes for itself was told to, or has waited long enough by its own clock.
    if (answer.type !== 'MsgVoteResp' && answer.type !== 'MsgPreVoteResp') return
    const { to, reject, term } = answer
    if (reject || to === contact.self || to === contact.leader || term <= contact.term || contact.leader === 0) return
    const agoMs = this.nowMs() - contact.heardMs
    if (agoMs >= this.recentMs) return
    if (disturbed || contact.forced.has(to)) return void this.exempt('stable leader: a transfer has begun')
    if (contact.heardNow) return void this.exempt('stable leader: the leader was heard in the same turn')
    this.report(
      `${node} gives ${to} a ${answer.type} for term ${term}, ${agoMs.toFixed(0)} ms after it heard from ` +
        `${contact.leader}, who leads in term ${contact.term}`,
    )
  }
}
