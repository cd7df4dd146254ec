/**
 * Leader rotation in Simplex: which member proposes in each view, and which members are inactive and not waited for.
 * Members lead round-robin.
 */
import type { Round } from './round.ts'
import { faultyOf, quorumOf } from './types.ts'
import type { MemberId } from './types.ts'

export class LeaderRotation {
  private readonly members: readonly MemberId[]
  /** The newest view in which each member has voted. */
  private readonly lastVotedView = new Map<MemberId, number>()
  private since = 0

  constructor(members: readonly MemberId[]) {
    this.members = members
  }

  leaderOf(view: number): MemberId {
    return this.members[view % this.members.length] as MemberId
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
