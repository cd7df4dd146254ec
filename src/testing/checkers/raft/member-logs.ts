/**
 * The model of all members' logs that the Raft checkers share. For each member it has the durable entries, and the
 * entries that the core has handed out in a `Ready` to be written.
 *
 * Members are keyed by raft id, which is never reused. The disk of a removed member stays in the model unchanged. An
 * entry counts as durable here if the log *reported* it as durable. Whether that was right shows when the member opens
 * its log again.
 */
import type { ConfState, Entry, NodeId, Ready, Role } from '../../../../consensus/index.ts'
import type { ObservedMember } from '../../../replica/index.ts'
import type { LogBatch } from '../../../disk/index.ts'
import type { Picture } from '../checkers.ts'
import { TermLog } from './term-log.ts'

export interface MemberLog {
  readonly node: string
  readonly raftId: NodeId
  /** Term and vote on disk. */
  term: number
  vote: NodeId
  readonly durable: TermLog
  /** The log including the entries that were handed out for writing. */
  readonly handed: TermLog
  /** The term of the core, as of its last `Ready`. */
  coreTerm: number
  role: Role
  /**
   * The term in which the member leads, or led until its last `Ready` ended the leadership; 0 if neither. Entries that
   * the member has committed since the previous `Ready` were committed in this term, even if a higher term ended its
   * leadership in the same turn.
   */
  ledTerm: number
  commit: number
  /** Entries that were handed out and are not yet reported as durable, in order. */
  pending: readonly Entry[][]
  /** The index of a snapshot that was handed out and is not yet reported as durable; 0 for none. */
  pendingSnapshot: number
  readonly member: ObservedMember
}

/** A member before and after its process was started again. */
export interface MemberRestart {
  readonly before: MemberLog
  readonly after: MemberLog
}

export class MemberLogs implements Picture {
  private readonly byId = new Map<NodeId, MemberLog>()
  private readonly byNode = new Map<string, MemberLog>()
  /** The member that opened last, before and after its restart; undefined if the member is new. */
  reopened: MemberRestart | undefined

  /** The current member of this node. */
  of(node: string): MemberLog | undefined {
    return this.byNode.get(node)
  }

  member(id: NodeId): MemberLog | undefined {
    return this.byId.get(id)
  }

  opened(node: string, member: ObservedMember): void {
    const before = this.byId.get(member.raftId)
    const after = readMember(node, member)
    this.byId.set(member.raftId, after)
    this.byNode.set(node, after)
    this.reopened = before === undefined ? undefined : { before, after }
  }

  handsOut(node: string, ready: Ready): void {
    const one = this.byNode.get(node)
    if (one === undefined) return
    const ledBefore = one.role === 'leader' ? one.coreTerm : 0
    if (ready.hardState !== undefined) {
      one.coreTerm = ready.hardState.term
      one.commit = Math.max(one.commit, ready.hardState.commit)
    }
    if (ready.softState !== undefined) one.role = ready.softState.role
    one.ledTerm = one.role === 'leader' ? one.coreTerm : ledBefore
    if (ready.snapshot !== undefined) {
      const { index, term } = ready.snapshot.meta
      one.handed.restore(index, term)
      one.pendingSnapshot = index
    }
    if (ready.entries.length === 0) return
    one.handed.append(ready.entries)
    one.pending = [...one.pending, [...ready.entries]]
  }

  written(node: string, { entries, hardState, snapshot }: LogBatch): void {
    const one = this.byNode.get(node)
    if (one === undefined) return
    if (snapshot !== undefined) {
      one.durable.restore(snapshot.index, snapshot.term)
      one.pendingSnapshot = 0
    }
    const term = Math.max(hardState?.term ?? one.term, snapshot?.term ?? 0)
    if (term > one.term) one.vote = 0
    one.term = term
    if (hardState?.term === term) one.vote = hardState.vote
    one.durable.append(entries)
    const last = entries.at(-1)
    if (last === undefined) return
    const done = one.pending.findLastIndex((list) => {
      const end = list.at(-1)
      return end?.index === last.index && end.term === last.term
    })
    one.pending = one.pending.slice(done + 1)
  }

  /** Whether a majority of the voters, or of both halves of a joint configuration, has the entry on disk. */
  onMajority(index: number, term: number, voters: Voters): boolean {
    return this.majority(voters, (id) => this.byId.get(id)?.durable.has(index, term) === true)
  }

  /** Whether a majority of the voters, or of both halves of a joint configuration, agrees. */
  majority({ voters, votersOutgoing }: Voters, agrees: (id: NodeId) => boolean): boolean {
    return majority(voters, agrees) && majority(votersOutgoing, agrees)
  }

  /** A voter without the entry on disk that a quorum would still elect, according to the logs on the disks. */
  electableWithout(index: number, term: number, voters: Voters): string | undefined {
    for (const id of new Set([...voters.voters, ...voters.votersOutgoing])) {
      const candidate = this.byId.get(id)
      if (candidate === undefined || candidate.durable.has(index, term)) continue
      const grants = (other: NodeId): boolean => {
        const voter = this.byId.get(other)
        return voter === undefined || isUpToDate(candidate.durable, voter.durable)
      }
      if (this.majority(voters, grants)) return candidate.node
    }
    return undefined
  }
}

/** The voters of a configuration, which may be joint. */
export type Voters = Pick<ConfState, 'voters' | 'votersOutgoing'>

function majority(ids: readonly NodeId[], agrees: (id: NodeId) => boolean): boolean {
  // Counted here, because the core's own arithmetic is part of what is checked.
  return ids.length === 0 || 2 * ids.filter(agrees).length > ids.length
}

function isUpToDate(one: TermLog, other: TermLog): boolean {
  if (one.lastTerm !== other.lastTerm) return one.lastTerm > other.lastTerm
  return one.lastIndex >= other.lastIndex
}

function readMember(node: string, member: ObservedMember): MemberLog {
  const { log, raftId } = member
  const durable = new TermLog()
  const first = log.firstIndex()
  const baseTerm = log.term(first - 1)
  durable.restore(first - 1, typeof baseTerm === 'number' ? baseTerm : 0)
  durable.append(entriesOf(member))
  const { term, vote, commit } = log.hardState
  const handed = durable.clone()
  const fresh = { role: 'follower', ledTerm: 0, pending: [], pendingSnapshot: 0 } as const
  return { node, raftId, term, vote, durable, handed, coreTerm: term, commit, ...fresh, member }
}

/** All entries of a log that was just opened. */
export function entriesOf({ log }: ObservedMember): readonly Entry[] {
  const first = log.firstIndex()
  const after = log.lastIndex() + 1
  if (first >= after) return []
  const entries = log.entries(first, after, Number.MAX_SAFE_INTEGER)
  return typeof entries === 'string' ? [] : entries
}
