/**
 * Recovers from lost Simplex messages: requests missing blocks, and retransmits votes and certificates to peers that
 * lag. Requests and retransmissions are rate-limited.
 */
import type { Ballots } from './ballots.ts'
import type { Chain } from './chain.ts'
import type { Round } from './round.ts'
import type { MemberId, Message } from './types.ts'

/** How many views are retransmitted when consensus has stalled. */
const toldAgain = 64

export class Teller {
  private readonly others: readonly MemberId[]
  private readonly everyMs: number
  private readonly chain: Chain
  private readonly tell: (to: MemberId, message: Message) => void
  private readonly wantedAtMs = new Map<string, number>()
  private readonly helpedAtMs = new Map<MemberId, number>()
  private asked = 0
  private nudgedIn = 0
  private toldAtMs = -Infinity

  constructor(
    others: readonly MemberId[],
    everyMs: number,
    chain: Chain,
    tell: (to: MemberId, message: Message) => void,
  ) {
    this.others = others
    this.everyMs = everyMs
    this.chain = chain
    this.tell = tell
  }

  /** Requests a missing block, and the final blocks from `index` on. Peers are asked round-robin. */
  want(hash: string, index: number, nowMs: number): void {
    if (nowMs - (this.wantedAtMs.get(hash) ?? -Infinity) < this.everyMs) return
    this.wantedAtMs.set(hash, nowMs)
    const to = this.others[this.asked++ % this.others.length]
    if (to !== undefined) this.tell(to, { type: 'want', hash, index })
  }

  isWanted(hash: string): boolean {
    return this.wantedAtMs.has(hash)
  }

  nothingWanted(): void {
    this.wantedAtMs.clear()
  }

  /** Sends our latest finalization to a peer; 0 means all peers. */
  greet(to: MemberId): void {
    const { certificate } = this.chain
    if (certificate !== undefined) this.tell(to, { type: 'certificate', certificate })
  }

  /** Sends our latest finalization to a peer that lags, at most once per `everyMs`. */
  help(to: MemberId, nowMs: number): void {
    if (nowMs - (this.helpedAtMs.get(to) ?? -Infinity) < this.everyMs) return
    this.helpedAtMs.set(to, nowMs)
    this.greet(to)
  }

  /**
   * Rebroadcasts recent certificates and our votes when a view is slow, once per view. Peers may lack the certificates
   * that brought us to this view. If we lack theirs instead, they reply to our votes with their latest finalization.
   */
  nudge(view: number, ballots: Ballots): void {
    if (this.nudgedIn === view) return
    this.nudgedIn = view
    this.greet(0)
    // Any peer can create rounds for future views by voting. Those must not displace the two current rounds.
    for (const round of ballots.newest(2, view)) {
      for (const certificate of Object.values(round.certificates)) this.tell(0, { type: 'certificate', certificate })
      for (const vote of round.counted) this.tell(0, { type: 'vote', vote })
    }
  }

  /** Resends a slow view's certificates and our votes to a peer that is still voting in it, in case they were lost. */
  answer(to: MemberId, round: Round, nowMs: number): void {
    if (nowMs - (this.helpedAtMs.get(to) ?? -Infinity) < this.everyMs) return
    this.helpedAtMs.set(to, nowMs)
    for (const certificate of Object.values(round.certificates)) this.tell(to, { type: 'certificate', certificate })
    for (const vote of round.counted) this.tell(to, { type: 'vote', vote })
  }

  /**
   * Rebroadcasts the undecided views after six times `everyMs` without progress. Own votes that are waiting for the
   * disk are left out.
   */
  tellAgain(ballots: Ballots, progressAtMs: number, nowMs: number): void {
    if (nowMs - Math.max(progressAtMs, this.toldAtMs) < 6 * this.everyMs) return
    this.toldAtMs = nowMs
    this.greet(0)
    for (const round of ballots.newest(toldAgain)) {
      for (const certificate of Object.values(round.certificates)) this.tell(0, { type: 'certificate', certificate })
      const { proposal } = round
      if (proposal !== undefined && round.has(proposal.vote)) this.tell(0, { type: 'proposal', proposal })
      for (const vote of round.counted) this.tell(0, { type: 'vote', vote })
    }
  }
}
