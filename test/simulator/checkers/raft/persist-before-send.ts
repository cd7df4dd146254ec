/**
 * Checks "promises before answers": a node sends a vote, or counts its own vote, only after term and vote are on disk.
 * It sends an acknowledgement only after term and entries are on disk (Raft paper, figure 2: "updated on stable storage
 * before responding").
 */
import type { Message } from '../../../../consensus/index.ts'
import type { Checker, Report } from '../checker.ts'
import type { MemberLog, MemberLogs } from '../../../../src/testing/checkers/raft/member-logs.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/** Compares each sent message with the content of the disk at that moment. */
export class PersistBeforeSend implements Checker {
  readonly property = 'promises before answers'
  private readonly logs: MemberLogs
  private readonly report: Report
  private readonly exempt: Exempt

  constructor(logs: MemberLogs, report: Report, exempt: Exempt) {
    this.logs = logs
    this.report = report
    this.exempt = exempt
  }

  leads(node: string, term: number): void {
    const one = this.logs.of(node)
    if (one !== undefined && !hasVoted(one, term, one.raftId, this.exempt)) {
      this.report(`${node} leads in term ${term}, its own vote is not on disk: ${promised(one)}`)
    }
  }

  sent(node: string, message: Message): void {
    const one = this.logs.of(node)
    if (one === undefined || message.reject) return
    const { type, term, to, index } = message
    if (type === 'MsgVoteResp' && !hasVoted(one, term, to, this.exempt)) {
      this.report(`${node} sends its vote for ${to} in term ${term} before that is on disk: ${promised(one)}`)
    } else if (type === 'MsgVote' && !hasVoted(one, term, one.raftId, this.exempt)) {
      this.report(`${node} asks for votes in term ${term} before its own is on disk: ${promised(one)}`)
    } else if (type === 'MsgAppResp' && !hasWritten(one, term, index, this.exempt)) {
      const disk = `${promised(one)}, entries up to ${one.durable.lastIndex}`
      this.report(`${node} acknowledges entries up to ${index} in term ${term} before they are on disk: ${disk}`)
    }
  }
}

/** Whether the vote is on disk. A later term on disk is enough, because the vote of a past term is not requested again. */
function hasVoted(one: MemberLog, term: number, candidate: number, exempt: Exempt): boolean {
  if (one.term > term) return exempt('promises before answers: a later term has replaced the vote')
  return one.term === term && one.vote === candidate
}

/**
 * Whether acknowledged entries are on disk. A later leader may replace entries in the same write that would have stored them. If their
 * acknowledgement is sent after that write, it is as harmless as a delayed message, unless entries of that term still wait for the disk.
 */
function hasWritten({ term, durable, pending }: MemberLog, ackTerm: number, index: number, exempt: Exempt): boolean {
  if (term < ackTerm) return false
  if (durable.lastIndex >= index) return true
  const isWaiting = pending.some((list) => list.some((one) => one.term <= ackTerm && one.index <= index))
  return term > ackTerm && !isWaiting && exempt('promises before answers: a later leader has replaced the entries')
}

function promised({ term, vote }: MemberLog): string {
  return `term ${term}, vote ${vote}`
}
