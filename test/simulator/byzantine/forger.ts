/**
 * A simulated Byzantine member that hides a certificate without votes in the proof of a valid block, and tries to fork
 * the log with it:
 *
 * 1. Its block becomes final at a few members, the witnesses, whose messages are held back. The victims need the forger
 *    for every quorum.
 * 2. A later view is nullified. Only then do the victims get its notarization, which they don't write to their vote
 *    logs.
 * 3. A proof carries a forged notarization of that view for a rival of the final block. It seems redundant, so a faulty
 *    implementation skips verifying it.
 * 4. The victims restart, and the forger proposes a child of the rival.
 */
import { medianOf, nextIndexOf, quorumOf, voteIn } from '../../../consensus/simplex/index.ts'
import type { Block, Certificate, Message, Proposal, Vote, VoteKind } from '../../../consensus/simplex/index.ts'
import { hashOf } from './byzantine-member.ts'
import type { ByzantineBehaviour, ByzantineMember } from './byzantine-member.ts'

/** After this many views a member has written its vote log, because its reserved views are used up. */
const viewsUntilNoted = 5
const attemptMsMax = 25_000

export function forger(byzantine: ByzantineMember): ByzantineBehaviour {
  let attempt: ForkAttempt | undefined
  return {
    rewriteMessage(message) {
      if (attempt?.isRunning === true) return []
      if (message.type !== 'proposal' || !byzantine.isOwn(message.proposal.vote)) return [message]
      const { proposal } = message
      if (byzantine.adversary.isActive && proposal.block.batches.length > 0 && byzantine.random.chance(0.1)) {
        attempt = new ForkAttempt(byzantine, proposal)
        attempt.begin()
        return []
      }
      // Between attempts its proofs are padded, too.
      const forged = proposal.proof.slice(0, 1).map((certificate) => ({ ...certificate, votes: [] }))
      return [{ type: 'proposal', proposal: { ...proposal, proof: [...forged, ...proposal.proof] } }]
    },
    onMessage(message) {
      const vote = voteIn(message)
      if (attempt?.isRunning === true && vote !== undefined && !byzantine.isOwn(vote)) attempt.hear(vote)
    },
  }
}

class ForkAttempt {
  private readonly byzantine: ByzantineMember
  /** The proposal that becomes final at the witnesses. */
  private readonly first: Proposal
  private readonly victims: readonly string[]
  private readonly witnesses: readonly string[]
  /** The victims' votes by kind and view, then by signer. */
  private readonly votes = new Map<string, Map<number, Vote>>()
  private readonly children = new Set<string>()
  private planted: { readonly rival: Block; readonly inView: number } | undefined
  private view: number
  private hasRestarted = false
  private isOver = false

  constructor(byzantine: ByzantineMember, first: Proposal) {
    this.byzantine = byzantine
    this.first = first
    this.view = first.block.view
    const honest = byzantine.adversary.honestAfter(first.vote.signer)
    this.victims = honest.slice(0, quorumOf(byzantine.adversary.memberCount) - 1)
    this.witnesses = honest.slice(this.victims.length)
  }

  get isRunning(): boolean {
    return !this.isOver && this.byzantine.adversary.isActive
  }

  begin(): void {
    const { first, byzantine, victims, witnesses } = this
    byzantine.adversary.block(witnesses, victims)
    byzantine.adversary.after(attemptMsMax, () => {
      this.isOver = true
      byzantine.adversary.heal(witnesses, victims)
    })
    for (const to of byzantine.peers) byzantine.send(to, { type: 'proposal', proposal: first })
  }

  hear(vote: Vote): void {
    const { epoch, hash, kind, signer, view } = vote
    if (epoch !== this.first.block.epoch || view < this.first.block.view) return
    const key = `${kind} ${view}`
    this.votes.set(key, (this.votes.get(key) ?? new Map<number, Vote>()).set(signer, vote))
    if (kind === 'nullify' || this.children.has(hash))
      this.sendToVictims({ type: 'vote', vote: this.byzantine.signed(vote) })
    const nullified = kind === 'nullify' ? this.certificateOf(kind, view) : undefined
    if (nullified === undefined) return
    this.sendToVictims({ type: 'certificate', certificate: nullified })
    if (view >= this.view) this.enter(view + 1)
  }

  private enter(view: number): void {
    const { first, byzantine, planted } = this
    this.view = view
    const isOwnTurn = (view - first.block.view) % byzantine.adversary.memberCount === 0
    if (planted === undefined) {
      if (isOwnTurn) this.plant()
    } else if (this.hasRestarted && isOwnTurn) {
      const proposal = this.childOf(planted.rival)
      this.children.add(proposal.vote.hash)
      this.sendToVictims(
        { type: 'proposal', proposal },
        { type: 'chain', blocks: [planted.rival], certificate: undefined },
      )
    } else if (!this.hasRestarted && view > planted.inView + viewsUntilNoted) {
      this.hasRestarted = true
      for (const name of this.victims) byzantine.adversary.restart(name)
    } else {
      this.sendToVictims(this.nullification())
    }
  }

  /**
   * Makes the victims store a proposal with the forged certificate, and ends the view before they can vote to finalize
   * it.
   */
  private plant(): void {
    const { block } = this.first
    const [genuine] = this.certificatesAfter('notarize', block.view)
    if (genuine === undefined) return this.sendToVictims(this.nullification())
    const rival = { ...block, view: genuine.view, batches: [] }
    const carrier = this.childOf(block)
    const proof = [{ ...genuine, hash: hashOf(rival), votes: [] }, ...carrier.proof]
    this.planted = { rival, inView: this.view }
    this.sendToVictims(
      { type: 'certificate', certificate: genuine },
      { type: 'proposal', proposal: { ...carrier, proof } },
      this.nullification(),
    )
  }

  /** An empty block for the present view. */
  private childOf(parent: Block): Proposal {
    const { first, byzantine, view } = this
    const proof = this.certificatesAfter('nullify', parent.view)
    const votes = proof.at(-1)?.votes ?? []
    const logTime = Math.max(parent.logTime, medianOf(votes, 'clock'))
    const wallTime = Math.max(parent.wallTime, medianOf(votes, 'wall'))
    const place = { view, parentView: parent.view, parentHash: hashOf(parent), index: nextIndexOf(parent) }
    const vote = { ...first.vote, view, clock: logTime }
    return byzantine.proposed({ ...first, vote }, { ...parent, ...place, logTime, wallTime, batches: [] }, proof)
  }

  private nullification(): Message {
    return {
      type: 'vote',
      vote: this.byzantine.signed({ ...this.first.vote, kind: 'nullify', view: this.view, hash: '' }),
    }
  }

  private certificatesAfter(kind: VoteKind, view: number): readonly Certificate[] {
    const views = Array.from({ length: this.view - view - 1 }, (_, at) => view + 1 + at)
    return views.flatMap((one) => this.certificateOf(kind, one) ?? [])
  }

  /** The genuine certificate that the victims' votes make together with the forger's, if there are enough. */
  private certificateOf(kind: VoteKind, view: number): Certificate | undefined {
    const heard = [...(this.votes.get(`${kind} ${view}`)?.values() ?? [])]
    const [one] = heard
    if (one === undefined) return undefined
    const votes = [...heard.filter(({ hash }) => hash === one.hash), this.byzantine.signed(one)]
    if (votes.length < quorumOf(this.byzantine.adversary.memberCount)) return undefined
    return { kind, epoch: one.epoch, view, hash: one.hash, votes }
  }

  private sendToVictims(...messages: readonly Message[]): void {
    for (const to of this.victims) this.byzantine.send(to, ...messages)
  }
}
