/** The votes and certificates of all views that are not final, and whether signatures are right. */
import type { SimplexPorts } from './options.ts'
import { Round } from './round.ts'
import { quorumOf, voteIn } from './types.ts'
import type { Base, Certificate, MemberId, Message, Note, Vote } from './types.ts'

/** Votes of so many views that are over are known without verifying them again. */
const viewsKept = 2

export class Ballots {
  /** Views up to here are over. */
  finalView: number
  /** In earlier views this member does not vote, as it may have done so without knowing it. */
  firstView = 0
  readonly quorum: number
  private readonly epoch: number
  private readonly members: readonly MemberId[]
  private readonly ports: Pick<SimplexPorts, 'verify' | 'suspect'>
  private readonly rounds = new Map<number, Round>()

  constructor({ epoch, view }: Base, members: readonly MemberId[], ports: Pick<SimplexPorts, 'verify' | 'suspect'>) {
    this.finalView = view
    this.epoch = epoch
    this.members = members
    this.quorum = quorumOf(members.length)
    this.ports = ports
  }

  /** The round of a view, made if there is none. */
  of(view: number): Round {
    let round = this.rounds.get(view)
    if (round === undefined) {
      round = new Round(view)
      this.rounds.set(view, round)
    }
    return round
  }

  /** The round of a view, if anything is known of it. */
  known(view: number): Round | undefined {
    return this.rounds.get(view)
  }

  /** No later view is one that this member has voted to finalize. */
  get promisedView(): number {
    const views = [...this.rounds.values()].filter(({ own }) => own.finalize !== undefined).map(({ view }) => view)
    return Math.max(this.finalView, this.firstView - 1, ...views)
  }

  /** Whether a block has a certificate and is not final. */
  get isUnfinished(): boolean {
    for (const { certified, view } of this.rounds.values())
      if (view > this.finalView && certified !== undefined) return true
    return false
  }

  /** What this member has signed, and others may have heard of. Who goes on with another core must remember it. */
  get ownVotes(): readonly Note[] {
    return this.newest(Infinity).flatMap(({ counted }) => counted.map((vote) => ({ type: 'vote', vote }) as const))
  }

  /** The newest rounds up to a view, `most` of them. */
  newest(most: number, upTo = Infinity): readonly Round[] {
    const open = [...this.rounds.values()].filter(({ view }) => view > this.finalView && view <= upTo)
    return open.sort((a, b) => a.view - b.view).slice(-most)
  }

  /** Views up to this one are over. Their votes are soon forgotten: the next proposal has the last ones in its proof. */
  finish(view: number): void {
    this.finalView = view
    for (const known of this.rounds.keys()) if (known <= view - viewsKept) this.rounds.delete(known)
  }

  isSigned(vote: Vote): boolean {
    if (vote.epoch !== this.epoch || !this.members.includes(vote.signer)) return false
    const known = this.rounds.get(vote.view)?.voteOf(vote.kind, vote.signer)
    if (known !== undefined && isSame(known, vote)) return true
    if (!this.ports.verify(vote)) return false
    this.compare(vote)
    return true
  }

  /**
   * Looks at a message for a vote of its sender that comes too late to count. It is worth verifying only if it contradicts another one:
   * nobody pays for the late votes of honest members.
   */
  overhear(from: MemberId, message: Message): void {
    const vote = voteIn(message)
    const round = vote && this.rounds.get(vote.view)
    if (round === undefined || from !== vote?.signer) return
    if (vote.view > this.finalView && round.certificates[vote.kind] === undefined) return
    if (!this.compare(vote)) round.keepLate(vote)
  }

  private compare(vote: Vote): boolean {
    const other = this.rounds.get(vote.view)?.against(vote)
    if (other !== undefined) this.ports.suspect(other, vote)
    return other !== undefined
  }

  isNews({ kind, view }: Certificate): boolean {
    return view > this.finalView && this.rounds.get(view)?.certificates[kind] === undefined
  }

  makesFinal(certificate: Certificate | undefined, hash: string | undefined): boolean {
    return certificate?.kind === 'finalize' && certificate.hash === hash && this.isValid(certificate)
  }

  isValid({ votes }: Certificate): boolean {
    const signers = new Set(votes.map(({ signer }) => signer))
    return signers.size === votes.length && votes.length >= this.quorum && votes.every((vote) => this.isSigned(vote))
  }
}

function isSame(a: Vote, b: Vote): boolean {
  if (a.hash !== b.hash || a.clock !== b.clock || a.wall !== b.wall) return false
  return a.signature.every((byte, at) => byte === b.signature[at])
}
