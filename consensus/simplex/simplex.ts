/**
 * Simplex for one member: it takes messages, ticks and news of batches, and says what to tell, to keep and to apply (`effects.ts`). It is
 * pure: clocks and signatures come in as ports.
 *
 * What a member signs keeps two blocks from ever becoming final side by side:
 *
 * - In a view it notarizes one block at most, and it never both finalizes and nullifies.
 * - It notarizes a block only if all views between the block and its parent were nullified by a quorum.
 * - It never forgets that it has voted to finalize, nor in which views it may have voted otherwise (`voter.ts`).
 *
 * Nothing happens while there is nothing to order. The time of a block is the median of the clocks in the votes that opened its view, so a
 * view that has rested for long has an old time: then its leader gives the view up, and the next one opens with new votes.
 */
import { Admission } from './admission.ts'
import { Ballots } from './ballots.ts'
import { Chain } from './chain.ts'
import { Clocks } from './clocks.ts'
import { Effects } from './effects.ts'
import type { FinalBlock } from './effects.ts'
import { Losses } from './losses.ts'
import { staleMs } from './options.ts'
import type { SimplexOptions } from './options.ts'
import { Pace } from './pace.ts'
import { Succession, timesOf } from './succession.ts'
import { Teller } from './teller.ts'
import { Turns } from './turns.ts'
import { epochOf, faultyOf, voteIn } from './types.ts'
import type { Block, Certificate, MemberId, Message, Note, Proposal, Vote } from './types.ts'
import { Voter } from './voter.ts'

/** Votes are kept for so many views ahead. */
const viewsAhead = 2

export class Simplex {
  view: number
  readonly chain: Chain
  private readonly options: SimplexOptions
  readonly ballots: Ballots
  private readonly teller: Teller
  private readonly succession: Succession
  private readonly admission: Admission
  private effects = new Effects()
  private nowMs: number
  private readonly pace: Pace
  private readonly turns: Turns
  private readonly voter: Voter
  private readonly clocks: Clocks
  private readonly losses: Losses
  /** The newest notarization, until its block is here and this member can vote to finalize it. */
  private toFinalize: Certificate | undefined

  /** `notes` are what this member has kept since `base`, in order. */
  constructor(options: SimplexOptions, notes: readonly Note[], nowMs: number) {
    const { base, delayMs, members, ports, self } = options
    const { certificate, ...tip } = base
    this.options = options
    this.ballots = new Ballots(base, members, ports)
    this.chain = new Chain(tip, certificate, (hash) => this.want(hash))
    this.turns = new Turns(members, this.ballots, this.chain)
    this.succession = new Succession(this.ballots, this.chain, this.turns)
    this.losses = new Losses(this.ballots, this.chain, options.content)
    this.clocks = new Clocks(ports, faultyOf(members.length))
    this.admission = new Admission(this.succession, this.chain, this.clocks, options.content)
    this.voter = new Voter(options, this.ballots, () => this.effects)
    const others = members.filter((id) => id !== self)
    this.teller = new Teller(others, delayMs, this.chain, (to, message) => this.tell(to, message))
    this.view = base.view + 1
    this.pace = new Pace(delayMs, nowMs)
    this.nowMs = nowMs
    for (const note of notes) if (note.type === 'reserve' || epochOf(note) === base.epoch) this.restore(note)
    this.voter.isRestoring = false
    this.turns.begin(this.view)
  }

  private restore(note: Note): void {
    if (note.type === 'reserve') return this.voter.remember(note)
    if (note.type === 'certificate') return this.certified(note.certificate)
    if (note.type === 'proposal') {
      const { block, proof, vote } = note.proposal
      // Release 0.2.0 noted proofs with certificates that it had not verified.
      for (const certificate of proof) this.verifyAndAccept(certificate)
      if (block.view <= this.finalView) return
      this.chain.add(vote.hash, block)
      this.ballots.of(block.view).proposal ??= note.proposal
      return
    }
    const { vote } = note
    if (vote.view <= this.finalView) return
    this.ballots.of(vote.view).own[vote.kind] = vote
    this.view = Math.max(this.view, vote.view)
    this.count(vote)
  }

  // ---- what the driver sees

  get hasEffects(): boolean {
    return !this.effects.isEmpty
  }

  /** Hands out what has gathered. */
  take(): Effects {
    const { effects } = this
    this.effects = new Effects()
    return effects
  }

  get leader(): MemberId {
    return this.turns.leaderOf(this.view)
  }

  get epoch(): number {
    return this.options.base.epoch
  }

  /** The final block that has ended the epoch. Then this core does nothing more: another one goes on behind that block. */
  get end(): FinalBlock | undefined {
    return this.chain.end
  }

  /** The newest view with a final block. */
  get finalView(): number {
    return this.ballots.finalView
  }

  /** Whether there is something to order or to finish, here or at somebody who gives the view up. */
  get isBusy(): boolean {
    const { ballots, chain, options, view } = this
    const isGivenUp = (ballots.known(view)?.countOf('nullify') ?? 0) > 0
    return options.content.isWaiting || isGivenUp || ballots.isUnfinished || !chain.isWhole
  }

  /** Passes over earlier views, where this member may have voted without knowing it. */
  skipTo(view: number): void {
    this.ballots.firstView = Math.max(this.view, view)
    this.view = this.ballots.firstView
  }

  // ---- calls

  tick(nowMs: number): void {
    if (this.end !== undefined) return
    this.nowMs = nowMs
    const { pace } = this
    if (!this.isBusy) return pace.rests(nowMs)
    pace.busy(nowMs)
    const { delayMs } = this.options
    const waitedMs = pace.waitedMs(nowMs)
    if (waitedMs >= delayMs) this.tryPropose(true)
    const { proposal, certified } = this.ballots.of(this.view)
    const isGone = this.leader !== this.options.self && this.turns.isSilent(this.leader, this.view)
    const isLate = pace.isLate(proposal !== undefined, nowMs) || (proposal === undefined && isGone)
    if (isLate && certified === undefined) this.nullify()
    if (waitedMs >= delayMs / 4) this.teller.nudge(this.view, this.ballots)
    this.teller.tellAgain(this.ballots, pace.progressAtMs, nowMs)
    this.deliver()
    this.countOwn()
  }

  /** A message of another member. */
  step(from: MemberId, message: Message, nowMs: number): void {
    this.nowMs = nowMs
    const epoch = epochOf(message)
    if (this.end !== undefined || epoch === undefined) return
    if (epoch !== this.epoch) return this.meet(from, message, epoch)
    this.ballots.overhear(from, message)
    const vote = voteIn(message)
    if (vote?.signer === from && this.options.members.includes(from)) this.clocks.compare(vote, nowMs)
    if (message.type === 'vote') this.hear(from, message.vote)
    else if (message.type === 'proposal') this.consider(from, message.proposal)
    else if (message.type === 'chain') this.learn(message.blocks, message.certificate)
    else if (message.type === 'certificate') {
      const { certificate } = message
      // Who tells of an old block as the newest one is behind.
      if (certificate.kind === 'finalize' && certificate.view < this.finalView) this.teller.help(from, nowMs)
      this.verifyAndAccept(certificate)
    }
    this.countOwn()
  }

  /** A message of another epoch has come, so either its sender is behind or this member is. */
  private meet(from: MemberId, { type }: Message, epoch: number): void {
    const { delivered, proof } = this.chain
    if (epoch > this.epoch) return this.want(delivered.hash)
    // Whoever tells of the end of the last epoch may know all that this member knows.
    if (type !== 'certificate' || proof !== undefined) this.teller.help(from, this.nowMs)
  }

  /** Batches, or a change of members, have come. */
  contentChanged(nowMs: number): void {
    if (this.end !== undefined) return
    this.nowMs = nowMs
    this.pace.busy(nowMs)
    this.goOn()
    this.countOwn()
  }

  /** The notes of these effects are durable. */
  saved({ notes, votes }: Effects, nowMs: number): void {
    this.voter.saved(notes)
    if (this.end !== undefined) return
    this.nowMs = nowMs
    for (const vote of votes) if (vote.epoch === this.epoch) this.count(vote)
    this.countOwn()
  }

  /** Tells a member what is final; whoever knows more answers that. */
  greet(to: MemberId): void {
    this.teller.greet(to)
  }

  // ---- views

  private enter(view: number): void {
    if (view <= this.view) return
    this.view = view
    if (this.voter.isRestoring) return
    this.pace.entered(this.isBusy, this.nowMs)
  }

  private goOn(): void {
    if (this.end !== undefined) return
    this.tryFinalize()
    this.tryPropose(false)
    this.tryNotarize()
  }

  // ---- proposing

  /** Proposes a block if this member leads and has batches; with `finishes` also an empty one, which ends all views before. */
  private tryPropose(finishes: boolean): void {
    const { content, delayMs, ports, self } = this.options
    const { view } = this
    if (this.leader !== self || !this.chain.isWhole || !this.voter.mayNotarize(view)) return
    const found = this.succession.parentFor(view)
    if (found === undefined) return
    const { tip, proof } = found
    const isEnding = this.chain.isEndedBy(tip.hash)
    const change = isEnding ? undefined : content.change
    const batches = isEnding || change !== undefined ? [] : content.next(view, this.chain.takenUpTo(tip.hash))
    const isEmpty = batches.length === 0 && change === undefined
    if (isEmpty && !finishes) return
    const times = timesOf(tip, proof)
    const isOld = this.nowMs - this.pace.enteredAtMs > delayMs || this.clocks.isOld(times, staleMs / 2)
    if (!isEmpty && isOld) return this.nullify()
    const place = { epoch: this.epoch, view, parentView: tip.view, parentHash: tip.hash, index: tip.nextIndex }
    const block = { ...place, ...times, batches, change }
    const vote = this.voter.signed('notarize', view, ports.hashOf(block))
    const proposal = { block, proof, vote }
    this.ballots.of(view).proposal = proposal
    this.notarize(proposal, vote, { type: 'proposal', proposal })
  }

  /** A leader's proposal has come. */
  private consider(from: MemberId, proposal: Proposal): void {
    const { block, proof, vote } = proposal
    const { view } = block
    const isFitting = vote.kind === 'notarize' && vote.view === view && this.turns.mayBeLeader(proposal)
    // Whoever is far behind comes into the present view by its proof.
    const isReached = view <= this.view + viewsAhead || proof.at(-1)?.view === view - 1
    if (!isFitting || view <= this.finalView || !isReached) return
    const known = this.ballots.known(view)
    if (known?.isSplit === true || known?.proposal?.vote.hash === vote.hash) return
    if (vote.hash !== this.options.ports.hashOf(block) || !this.ballots.isSigned(vote)) return
    const verified = this.acceptProof(proof)
    if (verified === undefined || view <= this.finalView || !this.turns.isLeader(proposal)) return
    // The proof is not signed. Whoever passes a proposal on with another one must not make this member vote against the leader.
    if (from !== vote.signer && this.succession.judge(proposal) !== 'yes') return
    const round = this.ballots.of(view)
    if (round.proposal === undefined) round.proposal = { block, proof: verified, vote }
    else round.isSplit = round.certificates.notarize === undefined
    this.chain.add(vote.hash, block)
    this.count(vote)
    this.tryFinalize()
    this.tryNotarize()
    this.deliver()
  }

  /**
   * Accepts the certificates of a proposal. Returns the proof to note and to pass on, which has verified certificates only, or undefined
   * if one is invalid. A certificate that brings no news is not verified: this member's own copy takes its place.
   */
  private acceptProof(proof: readonly Certificate[]): readonly Certificate[] | undefined {
    const last = proof.at(-1)
    const earlier = new Set<Certificate>()
    for (const certificate of proof) {
      // The times follow from the last certificate, so it must be right even if another one for the same view is here.
      if (certificate === last || this.ballots.isNews(certificate)) {
        if (!this.ballots.isValid(certificate)) return undefined
        this.certified(certificate)
      }
      const own = this.ballots.known(certificate.view)?.certificates[certificate.kind]
      if (certificate !== last && own !== undefined) earlier.add(own)
    }
    return last === undefined ? [] : [...earlier, last]
  }

  // ---- voting

  private tryNotarize(): void {
    const { proposal, isSplit } = this.ballots.of(this.view)
    if (this.voter.hasForgotten(this.view)) {
      if (proposal !== undefined || (this.leader === this.options.self && this.isBusy)) this.nullify()
      return
    }
    if (proposal === undefined || isSplit || !this.voter.mayNotarize(this.view)) return
    const judgement = this.admission.judge(proposal)
    if (judgement === 'never') this.nullify()
    if (judgement !== 'yes') return
    const vote = this.voter.signed('notarize', this.view, proposal.vote.hash)
    this.notarize(proposal, vote, { type: 'vote', vote })
  }

  private notarize(proposal: Proposal, vote: Vote, message: Message): void {
    this.chain.add(vote.hash, proposal.block)
    this.effects.notes.push(...this.losses.notesFor(proposal))
    this.voter.cast(vote, message)
  }

  /** The vote leaves when the block and its ancestors are durable here, so a final block is on the disks of f + 1 honest members. */
  private tryFinalize(): void {
    const certificate = this.toFinalize
    if (certificate === undefined || certificate.view <= this.finalView) return
    if (!this.losses.isComplete(certificate.hash)) return
    this.toFinalize = undefined
    this.effects.notes.push(...this.losses.notesUpTo(certificate.hash))
    this.voter.finalize(certificate)
  }

  /** Votes against the present view, and against earlier ones whose block is not here: perhaps all have lost it. */
  private nullify(): void {
    for (const view of this.losses.before(this.view)) this.voter.nullify(view)
    if (this.voter.nullify(this.view)) this.pace.gaveUp()
  }

  /** A member's vote has come. */
  private hear(from: MemberId, vote: Vote): void {
    // Also votes that come after the quorum show that their member is there.
    if (from === vote.signer && vote.view <= this.view) this.turns.hear(from, vote.view)
    // Who votes to make the newest block final is only late.
    if (vote.view === this.finalView && vote.kind === 'finalize') return
    if (vote.view <= this.finalView) return this.teller.help(from, this.nowMs)
    if (vote.view > this.view + viewsAhead) return
    const isSlow = vote.view <= this.view && this.nowMs - this.pace.enteredAtMs >= this.options.delayMs
    if (isSlow) this.teller.answer(from, this.ballots.of(vote.view), this.nowMs)
    const isNeeded = this.ballots.known(vote.view)?.certificates[vote.kind] === undefined
    if (isNeeded && this.ballots.isSigned(vote)) this.count(vote)
  }

  /** Counts a vote that is verified, or this member's own. */
  private count(vote: Vote): void {
    const { kind, signer, view } = vote
    if (view <= this.finalView) return
    this.turns.hear(signer, view)
    const round = this.ballots.of(view)
    const certificate = round.add(vote, this.ballots.quorum)
    if (certificate !== undefined) return this.certified(certificate)
    if (kind === 'nullify' && view === this.view && this.turns.isOver(round, signer)) this.nullify()
  }

  /** Counts own votes that have left. */
  private countOwn(): void {
    for (let vote = this.voter.fresh.shift(); vote !== undefined; vote = this.voter.fresh.shift()) this.count(vote)
  }

  private verifyAndAccept(certificate: Certificate): void {
    if (this.ballots.isNews(certificate) && this.ballots.isValid(certificate)) this.certified(certificate)
  }

  /** A quorum has voted alike. */
  private certified(certificate: Certificate): void {
    if (!this.ballots.isNews(certificate)) return
    const { kind, view, hash } = certificate
    const round = this.ballots.of(view)
    round.certify(certificate)
    if (kind === 'notarize' && view >= this.view && !this.voter.isRestoring) this.toFinalize = certificate
    if (kind === 'finalize') {
      this.pace.progressed(this.nowMs)
      this.chain.final = hash
      this.chain.certificate = certificate
      this.ballots.finish(view)
    }
    if (!this.voter.isRestoring && (kind === 'finalize' || view >= this.view))
      this.effects.notes.push({ type: 'certificate', certificate })
    this.enter(view + 1)
    if (kind === 'finalize') this.deliver()
    this.goOn()
  }

  // ---- blocks

  /** Hands out what is final, in order, as far as it is here without a gap. */
  private deliver(upTo?: Certificate): void {
    if (this.chain.isWhole || this.end !== undefined) return
    const blocks = this.chain.deliver(upTo)
    if (blocks.length === 0) return
    for (const { block } of blocks) this.options.content.ordered(block)
    this.effects.final.push(...blocks)
    this.teller.nothingWanted()
    this.goOn()
  }

  private want(hash: string): void {
    if (!this.voter.isRestoring) this.teller.want(hash, this.chain.delivered.nextIndex, this.nowMs)
  }

  /** Blocks have come that were asked for: a single one, or a chain that is final. */
  private learn(blocks: readonly Block[], certificate: Certificate | undefined): void {
    const hashes = blocks.map((block) => this.options.ports.hashOf(block))
    const isLinked = blocks.every((block, at) => at === 0 || block.parentHash === hashes[at - 1])
    const isAsked = certificate === undefined && hashes.every((hash) => this.teller.isWanted(hash))
    if (!isLinked || !(isAsked || this.ballots.makesFinal(certificate, hashes.at(-1)))) return
    for (const [at, block] of blocks.entries()) this.chain.add(hashes[at] as string, block)
    if (certificate !== undefined) this.certified(certificate)
    // A later block may be known to be final. It did not fit into this answer, or lies behind the end of the epoch, where nobody keeps it.
    if (certificate !== undefined && certificate.view > this.chain.delivered.view) this.deliver(certificate)
    this.deliver()
    this.goOn()
  }

  private tell(to: MemberId, message: Message): void {
    this.effects.messages.push({ to, message })
  }
}
