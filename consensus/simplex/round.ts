/** What a member knows about one view: the leader's proposal, everybody's votes, and the certificates that came of them. */
import { excludeEachOther } from './evidence.ts'
import type { Certificate, MemberId, Proposal, Vote, VoteKind } from './types.ts'

type ByKind<T> = Partial<Record<VoteKind, T>>

const voteKinds: readonly VoteKind[] = ['notarize', 'nullify', 'finalize']

export class Round {
  readonly view: number
  proposal: Proposal | undefined
  /** The leader has signed two blocks, so none of them is voted for. */
  isSplit = false
  /** The hash of the block that is in this member's notes with all its batches, or on its way there. */
  noted: string | undefined
  /** What this member has signed. */
  readonly own: ByKind<Vote> = {}
  readonly certificates: ByKind<Certificate> = {}
  private readonly votes = new Map<string, Vote>()
  /** Votes that came when they did not count any more, and were not verified. */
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
   * Whether a vote counts, and may be told again. An own vote that waits for the disk does not count yet, nor one that a proposal in the
   * notes lacks, because this member died while it wrote.
   */
  has({ hash, kind, signer }: Vote): boolean {
    return this.voteOf(kind, signer)?.hash === hash
  }

  /** The own votes that count. */
  get counted(): readonly Vote[] {
    return Object.values(this.own).filter((vote) => this.has(vote))
  }

  /** Keeps the first late vote of each member and kind. */
  keepLate(vote: Vote): void {
    const key = `${vote.kind}${vote.signer}`
    if (!this.late.has(key)) this.late.set(key, vote)
  }

  /** What the signer of a vote has said that excludes it. */
  against(vote: Vote): Vote | undefined {
    for (const kind of voteKinds) {
      const known = this.voteOf(kind, vote.signer) ?? this.late.get(`${kind}${vote.signer}`)
      if (known !== undefined && excludeEachOther(known, vote)) return known
    }
    return undefined
  }

  countOf(kind: VoteKind): number {
    let count = 0
    for (const vote of this.votes.values()) if (vote.kind === kind) count++
    return count
  }

  /** Keeps a certificate, and knows its votes from then on. */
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
