/**
 * Whose turn it is to propose, and for whom nobody waits any more.
 *
 * The members lead in turn. A block of release 0.2.0 may name an heir, who leads the next view if that follows the block. This member
 * names none, but follows them, so that both releases agree on the leader. Safety does not depend on that agreement.
 *
 * So that no liar keeps the lead, no heir leads every seventh view, and a block that follows a slow view may name nobody.
 */
import type { Ballots } from './ballots.ts'
import type { Chain } from './chain.ts'
import type { Round } from './round.ts'
import { faultyOf, quorumOf } from './types.ts'
import type { Block, MemberId, Proposal } from './types.ts'

/** A block with an heir follows its parent by so much log time at most. */
const heirWithinMs = 100

export class Turns {
  private readonly members: readonly MemberId[]
  /** The newest view in which each member has voted. */
  private readonly heard = new Map<MemberId, number>()
  private since = 0
  /** No heir leads a view whose number is a multiple of this, which has no factor in common with the number of members. */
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
    return this.heirOf(view) ?? this.inTurn(view)
  }

  private inTurn(view: number): MemberId {
    return this.members[view % this.members.length] as MemberId
  }

  /** Who leads a view out of turn, as far as is known here. */
  private heirOf(view: number): MemberId | undefined {
    const before = this.ballots.known(view - 1)
    const hash = before?.certificates.nullify === undefined ? before?.certified?.hash : undefined
    return hash === undefined ? undefined : this.namedBy(hash, view)
  }

  private namedBy(hash: string, view: number): MemberId | undefined {
    const parent = this.chain.get(hash)
    return parent?.view === view - 1 && view % this.period !== 0 ? parent.heir : undefined
  }

  /** Whether a proposal is worth verifying: its signer has the turn, or is named by the parent of its block. */
  mayBeLeader({ block, vote: { signer } }: Proposal): boolean {
    return signer === this.inTurn(block.view) || signer === this.namedBy(block.parentHash, block.view)
  }

  /** Whether the signer of such a proposal leads, once its proof is known: any block can name an heir, only a certified one counts. */
  isLeader({ block, vote: { signer } }: Proposal): boolean {
    return (
      signer === this.inTurn(block.view) || this.ballots.known(block.view - 1)?.certified?.hash === block.parentHash
    )
  }

  /** Whether a block may name its heir, behind a parent with this time. */
  mayName({ heir, logTime }: Block, parentTime: number): boolean {
    return heir === undefined || (this.members.includes(heir) && logTime - parentTime <= heirWithinMs)
  }

  /** What was heard before this view does not count: this member has just started. */
  begin(view: number): void {
    this.heard.clear()
    this.since = view
  }

  hear(member: MemberId, view: number): void {
    this.heard.set(member, Math.max(view, this.heard.get(member) ?? 0))
  }

  /** Whether a member has not voted for two rounds of views: then nobody waits for it. Its next vote gives it its turns back. */
  isSilent(member: MemberId, view: number): boolean {
    return view - (this.heard.get(member) ?? this.since) > 2 * this.members.length
  }

  /**
   * Whether nobody need wait any longer, now that a member has given a view up: because it is the leader, because an honest member has
   * waited for long enough, or because too few are left who may vote for a block.
   */
  isOver(round: Round, signer: MemberId): boolean {
    const { members } = this
    if (signer === this.leaderOf(round.view) || round.countOf('nullify') > faultyOf(members.length)) return true
    const voters = members.filter((id) => {
      if (round.voteOf('notarize', id) !== undefined) return true
      return round.voteOf('nullify', id) === undefined && !this.isSilent(id, round.view)
    })
    return voters.length < quorumOf(members.length)
  }
}
