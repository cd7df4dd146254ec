/** Stores the Simplex votes and certificates of all views that are not finalized, and verifies their signatures. */
import type { SimplexPorts } from './options.ts'
import { Round } from './round.ts'
import { quorumOf, voteIn } from './types.ts'
import type { Base, Certificate, MemberId, Message, Note, Vote } from './types.ts'

/** The votes of this many finalized views are cached, so that they need not be verified again. */
const viewsKept = 2

export class Ballots {
  /** The latest finalized view. It and all earlier views are decided. */
  finalView: number
  /** This member does not vote in earlier views, because it may have voted there and lost the record. */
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

  /** Returns the round of a view, and creates it if needed. */
  of(view: number): Round {
    let round = this.rounds.get(view)
    if (round === undefined) {
      round = new Round(view)
      this.rounds.set(view, round)
    }
    return round
  }

  /** Returns the round of a view, if it exists. */
  known(view: number): Round | undefined {
    return this.rounds.get(view)
  }

  /** An upper bound on the views that this member has voted to finalize. */
  get promisedView(): number {
    const views = [...this.rounds.values()].filter(({ own }) => own.finalize !== undefined).map(({ view }) => view)
    return Math.max(this.finalView, this.firstView - 1, ...views)
  }

  /** Whether a block is notarized but not yet final. */
  get isUnfinished(): boolean {
    for (const { certified, view } of this.rounds.values())
      if (view > this.finalView && certified !== undefined) return true
    return false
  }

  /** This member's votes that peers may have received. A core that replaces this one must be restored with them. */
  get ownVotes(): readonly Note[] {
    return this.newest(Infinity).flatMap(({ counted }) => counted.map((vote) => ({ type: 'vote', vote }) as const))
  }

  /** Returns up to `most` of the newest undecided rounds at or below view `upTo`, oldest first. */
  newest(most: number, upTo = Infinity): readonly Round[] {
    const open = [...this.rounds.values()].filter(({ view }) => view > this.finalView && view <= upTo)
    return open.sort((a, b) => a.view - b.view).slice(-most)
  }

  /**
   * Marks all views up to this one as decided, and drops old rounds. The last ones stay, because the next proposal's
   * proof repeats their votes.
   */
  finish(view: number): void {
    this.finalView = view
    for (const known of this.rounds.keys()) if (known <= view - viewsKept) this.rounds.delete(known)
  }

  isSigned(vote: Vote): boolean {
    if (vote.epoch !== this.epoch || !this.members.includes(vote.signer)) return false
    const known = this.rounds.get(vote.view)?.voteOf(vote.kind, vote.signer)
    if (known !== undefined && isSame(known, vote)) return true
    if (!this.ports.verify(vote)) return false
    this.reportConflict(vote)
    return true
  }

  /**
   * Checks a sender's vote for equivocation when it arrives too late to count. Such a vote is worth verifying only if
   * it contradicts another one, so late votes of honest members cost no signature check.
   */
  checkLateVote(from: MemberId, message: Message): void {
    const vote = voteIn(message)
    const round = vote && this.rounds.get(vote.view)
    if (round === undefined || from !== vote?.signer) return
    if (vote.view > this.finalView && round.certificates[vote.kind] === undefined) return
    if (!this.reportConflict(vote)) round.keepLate(vote)
  }

  private reportConflict(vote: Vote): boolean {
    const other = this.rounds.get(vote.view)?.findConflict(vote)
    if (other !== undefined) this.ports.suspect(other, vote)
    return other !== undefined
  }

  isNew({ kind, view }: Certificate): boolean {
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
