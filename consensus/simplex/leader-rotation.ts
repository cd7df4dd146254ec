/**
 * Leader rotation in Simplex: which member proposes in each view, and which members are inactive and not waited for.
 *
 * Members lead round-robin. A block of release 0.2.0 may name a sticky leader, which leads the next view if that view
 * directly follows the block. This release names none but honours them, so that both releases agree on the leader.
 * Safety does not depend on that agreement.
 *
 * To keep a Byzantine member from holding the lead, every seventh view (see `period`) ignores the sticky leader, and a
 * block that follows a slow view may not name one.
 */
import type { Ballots } from './ballots.ts'
import type { Chain } from './chain.ts'
import type { Round } from './round.ts'
import { faultyOf, quorumOf } from './types.ts'
import type { Block, MemberId, Proposal } from './types.ts'

/** A block may name a sticky leader only within this much log time of its parent. */
const stickyLeaderWithinMs = 100

export class LeaderRotation {
  private readonly members: readonly MemberId[]
  /** The newest view in which each member has voted. */
  private readonly lastVotedView = new Map<MemberId, number>()
  private since = 0
  /** Views that are multiples of this number ignore the sticky leader. It is coprime to the number of members. */
  private readonly period: number
  private readonly ballots: Pick<Ballots, 'known'>
  private readonly chain: Pick<Chain, 'get'>

  constructor(members: readonly MemberId[], ballots: Pick<Ballots, 'known'>, chain: Pick<Chain, 'get'>) {
    this.members = members
    this.period = [7, 5, 3].find((prime) => members.length % prime !== 0) ?? 1
    this.ballots = ballots
    this.chain = chain
  }

  leaderOf(view: number): MemberId {
    return this.stickyLeaderOf(view) ?? this.roundRobinLeaderOf(view)
  }

  private roundRobinLeaderOf(view: number): MemberId {
    return this.members[view % this.members.length] as MemberId
  }

  /** Returns the sticky leader of a view, if one is known. */
  private stickyLeaderOf(view: number): MemberId | undefined {
    const before = this.ballots.known(view - 1)
    const hash = before?.certificates.nullify === undefined ? before?.certified?.hash : undefined
    return hash === undefined ? undefined : this.namedBy(hash, view)
  }

  private namedBy(hash: string, view: number): MemberId | undefined {
    const parent = this.chain.get(hash)
    return parent?.view === view - 1 && view % this.period !== 0 ? parent.heir : undefined
  }

  /**
   * Whether a proposal is worth verifying: its signer is the round-robin leader, or the sticky leader named by the
   * block's parent.
   */
  mayBeLeader({ block, vote: { signer } }: Proposal): boolean {
    return signer === this.roundRobinLeaderOf(block.view) || signer === this.namedBy(block.parentHash, block.view)
  }

  /**
   * Confirms `mayBeLeader` after the proof was accepted. Any block can name a sticky leader, but only a certified block
   * counts.
   */
  isLeader({ block, vote: { signer } }: Proposal): boolean {
    return (
      signer === this.roundRobinLeaderOf(block.view) ||
      this.ballots.known(block.view - 1)?.certified?.hash === block.parentHash
    )
  }

  /** Whether a block's sticky leader, if it has one, is allowed given its parent's log time. */
  allowsStickyLeader({ heir, logTime }: Block, parentTime: number): boolean {
    return heir === undefined || (this.members.includes(heir) && logTime - parentTime <= stickyLeaderWithinMs)
  }

  /** Starts tracking activity at this view, after this member has started. */
  begin(view: number): void {
    this.lastVotedView.clear()
    this.since = view
  }

  recordVote(member: MemberId, view: number): void {
    this.lastVotedView.set(member, Math.max(view, this.lastVotedView.get(member) ?? 0))
  }

  /**
   * Whether a member has not voted for two full rotations. Its views are then skipped without a timeout, until it votes
   * again.
   */
  isSilent(member: MemberId, view: number): boolean {
    return view - (this.lastVotedView.get(member) ?? this.since) > 2 * this.members.length
  }

  /**
   * Whether to nullify a view without waiting for the timeout, after a nullify vote by `signer`. True if the signer is
   * the leader, if f + 1 members (so an honest one) have voted to nullify, or if too few members remain to notarize a
   * block.
   */
  shouldNullifyEarly(round: Round, signer: MemberId): boolean {
    const { members } = this
    if (signer === this.leaderOf(round.view) || round.countOf('nullify') > faultyOf(members.length)) return true
    const voters = members.filter((id) => {
      if (round.voteOf('notarize', id) !== undefined) return true
      return round.voteOf('nullify', id) === undefined && !this.isSilent(id, round.view)
    })
    return voters.length < quorumOf(members.length)
  }
}
