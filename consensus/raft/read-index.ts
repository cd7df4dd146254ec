/**
 * Handles ReadIndex requests on a Raft leader. A read is held while no answer can be safe, and otherwise confirmed by
 * the lease or by a heartbeat round.
 *
 * With `twoMessageReads`, a follower's request names its term, and so proves what its echo would: the follower was in this term
 * after the read began. If it is a quorum with the leader, no round is needed. docs/internals/reads.md has the argument.
 */
import { newMessage } from './message.ts'
import type { Message } from './message.ts'
import type { Raft } from './raft.ts'
import { broadcastHeartbeat, sendHeartbeats } from './replication.ts'
import { none } from './types.ts'
import type { Index, NodeId, Term } from './types.ts'

/**
 * How long the lease of a round lasts, in ticks: an election timeout less a quarter of it. The rest is the margin for
 * clocks that run at different rates and for ticks that come late.
 */
function leaseTicks(raft: Raft): number {
  const { electionTick } = raft.config
  return electionTick - Math.ceil(electionTick / 4)
}

/** Whether a lease covers this moment; see `reads.ts`. */
export function leaseTrusted(raft: Raft): boolean {
  return raft.role === 'leader' && raft.leadTransferee === none && raft.reads.leaseHolds(raft.ticks, leaseTicks(raft))
}

/** A leader knows the commit index of earlier terms only after it committed an entry of its own (dissertation, 6.4). */
function committedInTerm(raft: Raft): boolean {
  return raft.log.termOrZero(raft.log.committed) === raft.term
}

/** Whether the sender of a request or an echo takes part in reads of two messages, and was in this leader's term. */
function namesThisTerm(raft: Raft, m: Message): boolean {
  return raft.config.twoMessageReads && m.logTerm === raft.term
}

/** Whether `other` is a voter that forms a quorum with this leader, in both halves of a joint configuration. */
function isQuorumWith(raft: Raft, other: NodeId): boolean {
  const { tracker } = raft
  if (!tracker.voters.includes(other)) return false
  return tracker.quorumIndex({ ackedIndex: (id) => (id === raft.id || id === other ? 1 : 0) }) === 1
}

function isOwn(raft: Raft, request: Message): boolean {
  return request.from === none || request.from === raft.id
}

/** Takes a read as leader. */
export function handleRead(raft: Raft, m: Message): void {
  if (!committedInTerm(raft) || raft.leadTransferee !== none) {
    raft.heldReads.push(m)
    return
  }
  const { committed } = raft.log
  const alone = raft.tracker.isSingleton(raft.id)
  if (alone || (raft.config.readOnlyOption === 'leaseBased' && leaseTrusted(raft))) {
    answerRead(raft, m, committed)
    return
  }
  if (namesThisTerm(raft, m) && isQuorumWith(raft, m.from)) {
    answerRead(raft, m, committed, raft.term)
    return
  }
  raft.reads.add(m, committed)
  const { quickest } = raft.reads
  // If that voter is silent, the next regular round confirms the read.
  if (isOwn(raft, m) && isQuorumWith(raft, quickest)) sendHeartbeats(raft, [quickest])
  else broadcastHeartbeat(raft)
}

/** Handles the held reads again, if there is no reason to hold them any more. */
export function releaseReads(raft: Raft): void {
  if (raft.heldReads.length === 0 || raft.role !== 'leader') return
  if (!committedInTerm(raft) || raft.leadTransferee !== none) return
  const held = raft.heldReads
  raft.heldReads = []
  for (const m of held) handleRead(raft, m)
}

/** Counts the echo of a heartbeat round, and answers all reads that the echoes so far confirm. */
export function handleEcho(raft: Raft, m: Message): void {
  const { reads } = raft
  reads.acknowledge(m.from, m.round)
  const round = raft.tracker.quorumIndex(reads)
  if (round > reads.confirmedRound) reads.quickest = namesThisTerm(raft, m) ? m.from : none
  for (const read of reads.confirm(round)) answerRead(raft, read.request, read.index)
}

/** `logTerm` is the term of the entry at `index`, for a follower that gets no heartbeat to commit it. */
function answerRead(raft: Raft, request: Message, index: Index, logTerm: Term = 0): void {
  if (isOwn(raft, request)) {
    raft.readStates.push({ index, context: request.context })
    return
  }
  const answer = newMessage('MsgReadIndexResp', request.from)
  answer.index = index
  answer.logTerm = logTerm
  answer.context = request.context
  raft.send(answer)
}
