/**
 * Elections: campaigning, granting votes, counting them (Raft paper, 5.2 and 5.4.1; pre-vote: dissertation, 9.6).
 */
import { assert } from '../../base/index.ts'
import { isVoteRequest, newMessage, voteResponseType } from './message.ts'
import type { Message } from './message.ts'
import type { Raft } from './raft.ts'
import type { VoteResult } from './quorum.ts'
import { hex, none } from './types.ts'

/** Why a node campaigns: to ask whether it could win, to win, or because the leader told it to take over. */
export type CampaignKind = 'preElection' | 'election' | 'transfer'

/** Campaigns, unless one of the reasons below forbids it. */
export function hup(raft: Raft, kind: CampaignKind): void {
  const { logger } = raft.config
  if (raft.role === 'leader') {
    logger?.('debug', `${hex(raft.id)} ignoring MsgHup because already leader`)
    return
  }
  if (!raft.promotable()) {
    logger?.('warn', `${hex(raft.id)} is unpromotable and can not campaign`)
    return
  }
  if (kind !== 'transfer' && raft.boundByLease()) {
    // Only an explicit request comes here: the election timer does not run out while the lease binds this node.
    logger?.('warn', `${hex(raft.id)} does not campaign while a leader may rely on its lease`)
    return
  }
  if (hasUnappliedChanges(raft, raft.log.committed)) {
    // Configurations take effect when applied: campaigning now could count votes of the wrong members.
    logger?.(
      'warn',
      `${hex(raft.id)} cannot campaign at term ${raft.term} since there are still pending configuration changes to apply`,
    )
    return
  }
  logger?.('info', `${hex(raft.id)} is starting a new election at term ${raft.term}`)
  campaign(raft, kind)
}

/** Whether configuration changes up to this index wait to be applied. Reads the log in pages of bounded size. */
export function hasUnappliedChanges(raft: Raft, upTo: number): boolean {
  const { log } = raft
  let at = log.applied + 1
  while (at <= upTo) {
    const page = log.slice(at, upTo + 1, log.maxApplyingSize)
    assert(typeof page !== 'string', 'unapplied entries are gone from storage')
    if (page.some((entry) => entry.type !== 'normal')) return true
    at += page.length
  }
  return false
}

/** Asks all voters for their votes. The node's own vote is an ordinary answer that comes back once the vote is durable. */
export function campaign(raft: Raft, kind: CampaignKind): void {
  if (kind === 'preElection') raft.becomePreCandidate()
  else raft.becomeCandidate()
  const type = kind === 'preElection' ? 'MsgPreVote' : 'MsgVote'
  const term = kind === 'preElection' ? raft.term + 1 : raft.term
  const lastIndex = raft.log.lastIndex()
  const lastTerm = raft.log.lastTerm()
  for (const id of raft.tracker.voters) {
    if (id === raft.id) {
      const own = newMessage(voteResponseType(type), id)
      own.term = term
      raft.send(own)
      continue
    }
    raft.config.logger?.(
      'info',
      `${hex(raft.id)} [logterm: ${lastTerm}, index: ${lastIndex}] sent ${type} request to ${hex(id)} at term ${raft.term}`,
    )
    const request = newMessage(type, id)
    request.term = term
    request.index = lastIndex
    request.logTerm = lastTerm
    request.force = kind === 'transfer'
    raft.send(request)
  }
}

/**
 * Grants or refuses a vote. Learners vote, too: a promoted learner may not have applied its promotion yet, and the group may need its
 * vote to elect the only node that can tell it of the promotion.
 */
export function handleVoteRequest(raft: Raft, m: Message): void {
  assert(isVoteRequest(m.type), 'a vote request')
  const canVote =
    // the same vote again,
    raft.vote === m.from ||
    // or the first one, without knowing of a leader,
    (raft.vote === none && raft.lead === none) ||
    // or a pre-vote for a later term, which binds nobody
    (m.type === 'MsgPreVote' && m.term > raft.term)
  const granted = canVote && raft.log.isUpToDate(m.index, m.logTerm)
  raft.config.logger?.(
    'info',
    `${hex(raft.id)} [${raft.describeLast()}] ${granted ? 'cast' : 'rejected'} ${m.type} ${granted ? 'for' : 'from'} ${hex(m.from)} ` +
      `[logterm: ${m.logTerm}, index: ${m.index}] at term ${raft.term}`,
  )
  const answer = newMessage(voteResponseType(m.type), m.from)
  if (!granted) {
    answer.term = raft.term
    answer.reject = true
    raft.send(answer)
    return
  }
  // The answer has the term of the request, not our own, which may be behind: a pre-candidate drops answers of older terms.
  answer.term = m.term
  raft.send(answer)
  if (m.type === 'MsgVote') {
    raft.electionElapsed = 0
    raft.vote = m.from
  }
}

/** Answers a pre-vote of an older term, so that the asker learns the present one. */
export function refusePreVote(raft: Raft, m: Message): void {
  raft.config.logger?.(
    'info',
    `${hex(raft.id)} [${raft.describeLast()}] rejected ${m.type} from ${hex(m.from)} ` +
      `[logterm: ${m.logTerm}, index: ${m.index}] at term ${raft.term}`,
  )
  const answer = newMessage('MsgPreVoteResp', m.from)
  answer.term = raft.term
  answer.reject = true
  raft.send(answer)
}

/** Counts a vote and returns the result so far. */
export function poll(raft: Raft, m: Message): VoteResult {
  const { logger } = raft.config
  const verdict = m.reject ? `${m.type} rejection` : m.type
  logger?.('info', `${hex(raft.id)} received ${verdict} from ${hex(m.from)} at term ${raft.term}`)
  raft.tracker.recordVote(m.from, !m.reject)
  const { granted, rejected, result } = raft.tracker.tally()
  logger?.('info', `${hex(raft.id)} has received ${granted} ${m.type} votes and ${rejected} vote rejections`)
  return result
}
