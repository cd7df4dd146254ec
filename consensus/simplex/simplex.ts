/**
 * One member of the Simplex BFT consensus protocol as a pure state machine. Its inputs are messages, ticks and
 * notifications of new batches. Its output is messages to send, records to persist and blocks to apply (`effects.ts`).
 * Clocks and signatures are ports. `types.ts` defines the terms.
 *
 * ## Voting rules
 *
 * Of n members, f = floor((n - 1) / 3) may be Byzantine, and a quorum is n - f. Two quorums share at least f + 1
 * members, so at least one honest member. Every honest member follows these rules:
 *
 * - Rule 1: In a view it notarizes at most one block, and it never votes both to finalize and to nullify.
 * - Rule 2: It notarizes a block only if the parent is certified and a quorum has nullified every view between the two.
 * - Rule 3: It remembers across restarts its finalize votes, and the views in which it may have cast other votes
 *   (`voter.ts`).
 *
 * ## A view that finalizes
 *
 * Take members A, B, C and D, so f = 1 and a quorum is 3. B leads view 5, and C is down.
 *
 *   A             B (leader)    C   D
 *                 propose X                       the proposal is also B's notarize vote
 *   notarize X                  -   notarize X    3 votes: X is notarized, the members enter view 6
 *   finalize X    finalize X    -   finalize X    3 votes: X and its ancestors are final
 *
 * ## A view that is skipped
 *
 * C leads view 6. Commands are pending but no proposal arrives, so the others time out.
 *
 *   A             B             C   D
 *   nullify 6     nullify 6     -   nullify 6     3 votes: view 6 is nullified, the members enter view 7
 *
 * D leads view 7 and proposes Y with parent X. Its proof is the certificate of X and the nullification of view 6.
 *
 *   view    5        6         7
 *           X <-- (skipped) -- Y
 *
 * ## Why a view cannot be both
 *
 * Suppose that {A, B, D} finalized view 5 and {B, C, D} nullified it. Then B and D signed both votes, which rule 1
 * forbids, and only one member may be Byzantine. Any other two quorums also share two members. For the same reason no
 * second block of view 5 can be notarized. So once X is final, view 5 never gets a nullification, rule 2 lets no later
 * block skip it, and every block notarized in a later view descends from X.
 *
 * A view can be both *notarized* and nullified, if members time out after their notarize votes. It then gets no
 * finalization of its own, so a later block may safely extend its block or skip it.
 *
 * ## Idle views and time
 *
 * Views advance only while there is something to order. A block's timestamp is the median of the clocks in the votes
 * that opened its view, so after an idle period it would be stale. The leader then nullifies its own view, and the next
 * view opens with fresh votes.
 */
import { ProposalValidator } from './proposal-validator.ts'
import { Ballots } from './ballots.ts'
import { Chain } from './chain.ts'
import { Clocks } from './clocks.ts'
import { Effects } from './effects.ts'
import type { FinalBlock } from './effects.ts'
import { BlockAvailability } from './block-availability.ts'
import { staleMs } from './options.ts'
import type { SimplexOptions } from './options.ts'
import { ViewTimer } from './view-timer.ts'
import { ChainRules, timesOf } from './chain-rules.ts'
import { Retransmitter } from './retransmitter.ts'
import { LeaderRotation } from './leader-rotation.ts'
import { epochOf, faultyOf, voteIn } from './types.ts'
import type { Block, Certificate, MemberId, Message, Note, Proposal, Vote } from './types.ts'
import { Voter } from './voter.ts'

/** Votes are accepted for at most this many views ahead of the current one. */
const viewsAhead = 2

export class Simplex {
  view: number
  readonly chain: Chain
  private readonly options: SimplexOptions
  readonly ballots: Ballots
  private readonly retransmitter: Retransmitter
  private readonly chainRules: ChainRules
  private readonly validator: ProposalValidator
  private effects = new Effects()
  private nowMs: number
  private readonly timer: ViewTimer
  private readonly rotation: LeaderRotation
  private readonly voter: Voter
  private readonly clocks: Clocks
  private readonly availability: BlockAvailability
  /** The newest notarization, held until its block is available and this member can vote to finalize it. */
  private toFinalize: Certificate | undefined

  /** `notes` are this member's vote log records since `base`, in order. */
  constructor(options: SimplexOptions, notes: readonly Note[], nowMs: number) {
    const { base, delayMs, members, ports, self } = options
    const { certificate, ...tip } = base
    this.options = options
    this.ballots = new Ballots(base, members, ports)
    this.chain = new Chain(tip, certificate, (hash) => this.want(hash))
    this.rotation = new LeaderRotation(members)
    this.chainRules = new ChainRules(this.ballots, this.chain)
    this.availability = new BlockAvailability(this.ballots, this.chain, options.content)
    this.clocks = new Clocks(ports, faultyOf(members.length))
    this.validator = new ProposalValidator(this.chainRules, this.chain, this.clocks, options.content)
    this.voter = new Voter(options, this.ballots, () => this.effects)
    const others = members.filter((id) => id !== self)
    this.retransmitter = new Retransmitter(others, delayMs, this.chain, (to, message) => this.send(to, message))
    this.view = base.view + 1
    this.timer = new ViewTimer(delayMs, nowMs)
    this.nowMs = nowMs
    for (const note of notes) if (note.type === 'reserve' || epochOf(note) === base.epoch) this.restore(note)
    this.voter.isRestoring = false
    this.rotation.begin(this.view)
  }

  private restore(note: Note): void {
    if (note.type === 'reserve') return this.voter.restoreReservation(note)
    if (note.type === 'certificate') return this.certified(note.certificate)
    if (note.type === 'proposal') {
      const { block, proof, vote } = note.proposal
      // Vote logs written by release 0.2.0 can contain unverified certificates.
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

  // ---- state for the driver

  get hasEffects(): boolean {
    return !this.effects.isEmpty
  }

  /** Returns the accumulated effects and clears them. */
  take(): Effects {
    const { effects } = this
    this.effects = new Effects()
    return effects
  }

  get leader(): MemberId {
    return this.rotation.leaderOf(this.view)
  }

  get epoch(): number {
    return this.options.base.epoch
  }

  /** The final block that ended the epoch. This core then stops, and a new core continues after that block. */
  get end(): FinalBlock | undefined {
    return this.chain.end
  }

  /** The newest view with a final block. */
  get finalView(): number {
    return this.ballots.finalView
  }

  /** Whether work is pending: content to order, a block to finalize or fetch, or a nullify vote in the current view. */
  get isBusy(): boolean {
    const { ballots, chain, options, view } = this
    const isGivenUp = (ballots.known(view)?.countOf('nullify') ?? 0) > 0
    return options.content.isWaiting || isGivenUp || ballots.isUnfinished || !chain.isCaughtUp
  }

  /** Skips the views before `view`, in which this member may have voted and lost the record. */
  skipTo(view: number): void {
    this.ballots.firstView = Math.max(this.view, view)
    this.view = this.ballots.firstView
  }

  // ---- inputs

  tick(nowMs: number): void {
    if (this.end !== undefined) return
    this.nowMs = nowMs
    const { timer } = this
    if (!this.isBusy) return timer.idle(nowMs)
    timer.busy(nowMs)
    const { delayMs } = this.options
    const waitedMs = timer.waitedMs(nowMs)
    if (waitedMs >= delayMs) this.tryPropose(true)
    const { proposal, certified } = this.ballots.of(this.view)
    const isGone = this.leader !== this.options.self && this.rotation.isSilent(this.leader, this.view)
    const isLate = timer.hasExpired(proposal !== undefined, nowMs) || (proposal === undefined && isGone)
    if (isLate && certified === undefined) this.timeOut()
    if (waitedMs >= delayMs / 4) this.retransmitter.rebroadcastRecent(this.view, this.ballots)
    this.retransmitter.rebroadcastIfStalled(this.ballots, timer.progressAtMs, nowMs)
    this.deliver()
    this.countOwn()
  }

  /** Handles a message from a peer. */
  step(from: MemberId, message: Message, nowMs: number): void {
    this.nowMs = nowMs
    const epoch = epochOf(message)
    if (this.end !== undefined || epoch === undefined) return
    if (epoch !== this.epoch) return this.handleOtherEpoch(from, message, epoch)
    this.ballots.checkLateVote(from, message)
    const vote = voteIn(message)
    if (vote?.signer === from && this.options.members.includes(from)) this.clocks.compare(vote, nowMs)
    if (message.type === 'vote') this.handleVote(from, message.vote)
    else if (message.type === 'proposal') this.handleProposal(from, message.proposal)
    else if (message.type === 'chain') this.handleBlocks(message.blocks, message.certificate)
    else if (message.type === 'certificate') {
      const { certificate } = message
      // A peer that sends an old finalization is lagging.
      if (certificate.kind === 'finalize' && certificate.view < this.finalView)
        this.retransmitter.catchUpPeer(from, nowMs)
      this.verifyAndAccept(certificate)
    }
    this.countOwn()
  }

  /** Handles a message of another epoch, which means that either its sender or this member lags. */
  private handleOtherEpoch(from: MemberId, { type }: Message, epoch: number): void {
    const { delivered, proof } = this.chain
    if (epoch > this.epoch) return this.want(delivered.hash)
    // A peer that sends the last certificate of the previous epoch may be as far as this member, and then needs no
    // reply.
    if (type !== 'certificate' || proof !== undefined) this.retransmitter.catchUpPeer(from, this.nowMs)
  }

  /** Call when batches or a membership change have arrived. */
  contentChanged(nowMs: number): void {
    if (this.end !== undefined) return
    this.nowMs = nowMs
    this.timer.busy(nowMs)
    this.advance()
    this.countOwn()
  }

  /** Call when the vote log records of these effects are durable. */
  saved({ notes, votes }: Effects, nowMs: number): void {
    this.voter.saved(notes)
    if (this.end !== undefined) return
    this.nowMs = nowMs
    for (const vote of votes) if (vote.epoch === this.epoch) this.count(vote)
    this.countOwn()
  }

  /** Sends our latest finalization to a peer. A peer that has a newer one replies with it. */
  sendFinalization(to: MemberId): void {
    this.retransmitter.sendFinalization(to)
  }

  // ---- views

  private enter(view: number): void {
    if (view <= this.view) return
    this.view = view
    if (this.voter.isRestoring) return
    this.timer.entered(this.isBusy, this.nowMs)
  }

  private advance(): void {
    if (this.end !== undefined) return
    this.tryFinalize()
    this.tryPropose(false)
    this.tryNotarize()
  }

  // ---- proposing

  /**
   * Proposes a block if this member leads and has content. With `allowEmpty` it also proposes an empty block, whose
   * finalization decides all earlier views.
   */
  private tryPropose(allowEmpty: boolean): void {
    const { content, delayMs, ports, self } = this.options
    const { view } = this
    if (this.leader !== self || !this.chain.isCaughtUp || !this.voter.mayNotarize(view)) return
    const found = this.chainRules.parentFor(view)
    if (found === undefined) return
    const { tip, proof } = found
    const isEnding = this.chain.isEndedBy(tip.hash)
    const change = isEnding ? undefined : content.change
    const batches = isEnding || change !== undefined ? [] : content.next(view, this.chain.takenUpTo(tip.hash))
    const isEmpty = batches.length === 0 && change === undefined
    if (isEmpty && !allowEmpty) return
    const times = timesOf(tip, proof)
    const isOld = this.nowMs - this.timer.enteredAtMs > delayMs || this.clocks.isOld(times, staleMs / 2)
    if (!isEmpty && isOld) return this.nullify()
    const place = { epoch: this.epoch, view, parentView: tip.view, parentHash: tip.hash, index: tip.nextIndex }
    const block = { ...place, ...times, batches, change }
    const vote = this.voter.signed('notarize', view, ports.hashOf(block))
    const proposal = { block, proof, vote }
    this.ballots.of(view).proposal = proposal
    this.notarize(proposal, vote, { type: 'proposal', proposal })
  }

  /** Validates and stores a proposal, and votes for it if possible. */
  private handleProposal(from: MemberId, proposal: Proposal): void {
    const { block, proof, vote } = proposal
    const { view } = block
    const isFitting = vote.kind === 'notarize' && vote.view === view && vote.signer === this.rotation.leaderOf(view)
    // A member that lags far behind jumps to the proposal's view by way of its proof.
    const isReached = view <= this.view + viewsAhead || proof.at(-1)?.view === view - 1
    if (!isFitting || view <= this.finalView || !isReached) return
    const known = this.ballots.known(view)
    if (known?.leaderEquivocated === true || known?.proposal?.vote.hash === vote.hash) return
    if (vote.hash !== this.options.ports.hashOf(block) || !this.ballots.isSigned(vote)) return
    const verified = this.acceptProof(proof)
    if (verified === undefined || view <= this.finalView) return
    // The leader's signature does not cover the proof. A peer that relays the proposal with a different proof must not
    // be able to make this member vote against the leader.
    if (from !== vote.signer && this.chainRules.validate(proposal) !== 'yes') return
    const round = this.ballots.of(view)
    if (round.proposal === undefined) round.proposal = { block, proof: verified, vote }
    else round.leaderEquivocated = round.certificates.notarize === undefined
    this.chain.add(vote.hash, block)
    this.count(vote)
    this.tryFinalize()
    this.tryNotarize()
    this.deliver()
  }

  /**
   * Accepts the certificates of a proposal. Returns the proof to log and relay, which has only verified certificates,
   * or undefined if one is invalid. A certificate that is already known is not verified: the local copy replaces it.
   */
  private acceptProof(proof: readonly Certificate[]): readonly Certificate[] | undefined {
    const last = proof.at(-1)
    const earlier = new Set<Certificate>()
    for (const certificate of proof) {
      // The block's timestamps derive from the last certificate, so it is verified even if we have another one for the
      // same view.
      if (certificate === last || this.ballots.isNew(certificate)) {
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
    const { proposal, leaderEquivocated: isSplit } = this.ballots.of(this.view)
    if (this.voter.hasForgotten(this.view)) {
      if (proposal !== undefined || (this.leader === this.options.self && this.isBusy)) this.nullify()
      return
    }
    if (proposal === undefined || isSplit || !this.voter.mayNotarize(this.view)) return
    const validity = this.validator.validate(proposal)
    if (validity === 'never') this.nullify()
    if (validity !== 'yes') return
    const vote = this.voter.signed('notarize', this.view, proposal.vote.hash)
    this.notarize(proposal, vote, { type: 'vote', vote })
  }

  private notarize(proposal: Proposal, vote: Vote, message: Message): void {
    this.chain.add(vote.hash, proposal.block)
    this.effects.notes.push(...this.availability.notesFor(proposal))
    this.voter.cast(vote, message)
  }

  /**
   * Votes to finalize the newest notarized block. The vote is sent once the block and its ancestors are durable
   * locally, so a final block is on the disks of f + 1 honest members.
   */
  private tryFinalize(): void {
    const certificate = this.toFinalize
    if (certificate === undefined || certificate.view <= this.finalView) return
    if (!this.availability.isComplete(certificate.hash)) return
    this.toFinalize = undefined
    this.effects.notes.push(...this.availability.notesUpTo(certificate.hash))
    this.voter.finalize(certificate)
  }

  /**
   * Votes to nullify the current view, and earlier views whose block is missing locally, since all members may have
   * lost it.
   */
  private nullify(): void {
    for (const view of this.availability.missingViewsBefore(this.view)) this.voter.nullify(view)
    if (this.voter.nullify(this.view)) this.timer.backOff()
  }

  private timeOut(): void {
    const { own } = this.ballots.of(this.view)
    const before = own.nullify
    this.nullify()
    if (own.nullify !== before) this.effects.timeouts++
  }

  private handleVote(from: MemberId, vote: Vote): void {
    // A vote that arrives after the quorum still shows that its signer is alive.
    if (from === vote.signer && vote.view <= this.view) this.rotation.recordVote(from, vote.view)
    // A finalize vote for the newest final block is merely late. Its sender does not lag.
    if (vote.view === this.finalView && vote.kind === 'finalize') return
    if (vote.view <= this.finalView) return this.retransmitter.catchUpPeer(from, this.nowMs)
    if (vote.view > this.view + viewsAhead) return
    const isSlow = vote.view <= this.view && this.nowMs - this.timer.enteredAtMs >= this.options.delayMs
    if (isSlow) this.retransmitter.resendRound(from, this.ballots.of(vote.view), this.nowMs)
    const isNeeded = this.ballots.known(vote.view)?.certificates[vote.kind] === undefined
    if (isNeeded && this.ballots.isSigned(vote)) this.count(vote)
  }

  /** Counts a vote that is verified, or this member's own. */
  private count(vote: Vote): void {
    const { kind, signer, view } = vote
    if (view <= this.finalView) return
    this.rotation.recordVote(signer, view)
    const round = this.ballots.of(view)
    const certificate = round.add(vote, this.ballots.quorum)
    if (certificate !== undefined) return this.certified(certificate)
    if (kind === 'nullify' && view === this.view && this.rotation.shouldNullifyEarly(round, signer)) this.nullify()
  }

  /** Counts this member's votes that were sent without waiting for the disk. */
  private countOwn(): void {
    for (let vote = this.voter.uncounted.shift(); vote !== undefined; vote = this.voter.uncounted.shift())
      this.count(vote)
  }

  private verifyAndAccept(certificate: Certificate): void {
    if (this.ballots.isNew(certificate) && this.ballots.isValid(certificate)) this.certified(certificate)
  }

  /** Stores a valid certificate, and moves past its view. */
  private certified(certificate: Certificate): void {
    if (!this.ballots.isNew(certificate)) return
    const { kind, view, hash } = certificate
    const round = this.ballots.of(view)
    round.certify(certificate)
    if (kind === 'notarize' && view >= this.view && !this.voter.isRestoring) this.toFinalize = certificate
    if (kind === 'finalize') {
      this.timer.progressed(this.nowMs)
      this.chain.final = hash
      this.chain.certificate = certificate
      this.ballots.finish(view)
    }
    if (!this.voter.isRestoring && (kind === 'finalize' || view >= this.view))
      this.effects.notes.push({ type: 'certificate', certificate })
    this.enter(view + 1)
    if (kind === 'finalize') this.deliver()
    this.advance()
  }

  // ---- blocks

  /** Outputs final blocks in order, provided that none is missing. */
  private deliver(upTo?: Certificate): void {
    if (this.chain.isCaughtUp || this.end !== undefined) return
    const blocks = this.chain.deliver(upTo)
    if (blocks.length === 0) return
    for (const { block } of blocks) this.options.content.ordered(block)
    this.effects.final.push(...blocks)
    this.retransmitter.clearWanted()
    this.advance()
  }

  private want(hash: string): void {
    if (!this.voter.isRestoring) this.retransmitter.want(hash, this.chain.delivered.nextIndex, this.nowMs)
  }

  /** Handles the reply to a block request: a single block, or a finalized chain. */
  private handleBlocks(blocks: readonly Block[], certificate: Certificate | undefined): void {
    const hashes = blocks.map((block) => this.options.ports.hashOf(block))
    const isLinked = blocks.every((block, at) => at === 0 || block.parentHash === hashes[at - 1])
    const isAsked = certificate === undefined && hashes.every((hash) => this.retransmitter.isWanted(hash))
    if (!isLinked || !(isAsked || this.ballots.makesFinal(certificate, hashes.at(-1)))) return
    for (const [at, block] of blocks.entries()) this.chain.add(hashes[at] as string, block)
    if (certificate !== undefined) this.certified(certificate)
    // Deliver this chain even if a later block is known to be final. That block did not fit into the reply, or comes
    // after the end of the epoch, where no member stores it.
    if (certificate !== undefined && certificate.view > this.chain.delivered.view) this.deliver(certificate)
    this.deliver()
    this.advance()
  }

  private send(to: MemberId, message: Message): void {
    this.effects.messages.push({ to, message })
  }
}
