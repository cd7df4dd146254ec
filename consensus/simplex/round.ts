/** The state of one Simplex view: the leader's proposal, all members' votes, and the certificates formed from them. */
import { votesConflict } from './evidence.ts'
import type { Certificate, MemberId, Proposal, Vote, VoteKind } from './types.ts'

type ByKind<T> = Partial<Record<VoteKind, T>>

const voteKinds: readonly VoteKind[] = ['notarize', 'nullify', 'finalize']

export class Round {
  readonly view: number
  proposal: Proposal | undefined
  /** The leader has equivocated by signing two blocks, so this member votes for neither. */
  leaderEquivocated = false
  /** The hash of the block that is written to the vote log with all its batches, or queued for it. */
  loggedHash: string | undefined
  /** The votes that this member has signed. */
  readonly own: ByKind<Vote> = {}
  readonly certificates: ByKind<Certificate> = {}
  private readonly votes = new Map<string, Vote>()
  /** Unverified votes that arrived too late to count, kept to detect equivocation. */
  private readonly late = new Map<string, Vote>()

  constructor(view: number) {
    this.view = view
  }

  /** The certificate of the view's block, if there is one. */
  get certified(): Certificate | undefined {
    return this.certificates.finalize ?? this.certificates.notarize
  }

  /** A member's vote of a kind. */
  voteOf(kind: VoteKind, signer: MemberId): Vote | undefined {
    return this.votes.get(`${kind}${signer}`)
  }

  /**
   * Whether a vote has been counted and may be retransmitted. This excludes an own vote that is waiting for the disk,
   * and the vote of a logged proposal if this member crashed before it logged the vote itself.
   */
  has({ hash, kind, signer }: Vote): boolean {
    return this.voteOf(kind, signer)?.hash === hash
  }

  /** This member's votes that have been counted. */
  get counted(): readonly Vote[] {
    return Object.values(this.own).filter((vote) => this.has(vote))
  }

  /** Keeps the first late vote of each member and kind. */
  keepLate(vote: Vote): void {
    const key = `${vote.kind}${vote.signer}`
    if (!this.late.has(key)) this.late.set(key, vote)
  }

  /** Returns an earlier vote of the same signer that conflicts with this one. */
  findConflict(vote: Vote): Vote | undefined {
    for (const kind of voteKinds) {
      const known = this.voteOf(kind, vote.signer) ?? this.late.get(`${kind}${vote.signer}`)
      if (known !== undefined && votesConflict(known, vote)) return known
    }
    return undefined
  }

  countOf(kind: VoteKind): number {
    let count = 0
    for (const vote of this.votes.values()) if (vote.kind === kind) count++
    return count
  }

  /** Stores a certificate and its votes. */
  certify(certificate: Certificate): void {
    this.certificates[certificate.kind] = certificate
    for (const vote of certificate.votes) {
      if (this.voteOf(vote.kind, vote.signer) === undefined) this.votes.set(`${vote.kind}${vote.signer}`, vote)
    }
  }

  /**
   * Counts a verified vote. Returns a certificate once a quorum has voted alike. A second vote of the same kind by one
   * member does not count.
   */
  add(vote: Vote, quorum: number): Certificate | undefined {
    const { kind, epoch, view, hash, signer } = vote
    if (this.voteOf(kind, signer) !== undefined) return undefined
    this.votes.set(`${kind}${signer}`, vote)
    if (this.certificates[kind] !== undefined) return undefined
    const votes = [...this.votes.values()].filter((one) => one.kind === kind && one.hash === hash)
    return votes.length < quorum ? undefined : { kind, epoch, view, hash, votes }
  }
}
