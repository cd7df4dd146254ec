/**
 * Recovers from lost Simplex messages: requests missing blocks, and retransmits votes and certificates to peers that
 * lag. Requests and retransmissions are rate-limited.
 */
import type { Ballots } from './ballots.ts'
import type { Chain } from './chain.ts'
import type { Round } from './round.ts'
import type { MemberId, Message } from './types.ts'

/** How many views are retransmitted when consensus has stalled. */
const retransmittedViewsMax = 64

export class Retransmitter {
  private readonly others: readonly MemberId[]
  private readonly everyMs: number
  private readonly chain: Chain
  private readonly send: (to: MemberId, message: Message) => void
  private readonly wantedAtMs = new Map<string, number>()
  private readonly resentAtMs = new Map<MemberId, number>()
  private requestCount = 0
  private rebroadcastView = 0
  private retransmittedAtMs = -Infinity

  constructor(
    others: readonly MemberId[],
    everyMs: number,
    chain: Chain,
    send: (to: MemberId, message: Message) => void,
  ) {
    this.others = others
    this.everyMs = everyMs
    this.chain = chain
    this.send = send
  }

  /** Requests a missing block, and the final blocks from `index` on. Peers are asked round-robin. */
  want(hash: string, index: number, nowMs: number): void {
    if (nowMs - (this.wantedAtMs.get(hash) ?? -Infinity) < this.everyMs) return
    this.wantedAtMs.set(hash, nowMs)
    const to = this.others[this.requestCount++ % this.others.length]
    if (to !== undefined) this.send(to, { type: 'want', hash, index })
  }

  isWanted(hash: string): boolean {
    return this.wantedAtMs.has(hash)
  }

  clearWanted(): void {
    this.wantedAtMs.clear()
  }

  /** Sends our latest finalization to a peer; 0 means all peers. */
  sendFinalization(to: MemberId): void {
    const { certificate } = this.chain
    if (certificate !== undefined) this.send(to, { type: 'certificate', certificate })
  }

  /** Sends our latest finalization to a peer that lags, at most once per `everyMs`. */
  catchUpPeer(to: MemberId, nowMs: number): void {
    if (nowMs - (this.resentAtMs.get(to) ?? -Infinity) < this.everyMs) return
    this.resentAtMs.set(to, nowMs)
    this.sendFinalization(to)
  }

  /**
   * Rebroadcasts recent certificates and our votes when a view is slow, once per view. Peers may lack the certificates
   * that brought us to this view. If we lack theirs instead, they reply to our votes with their latest finalization.
   */
  rebroadcastRecent(view: number, ballots: Ballots): void {
    if (this.rebroadcastView === view) return
    this.rebroadcastView = view
    this.sendFinalization(0)
    // Any peer can create rounds for future views by voting. Those must not displace the two current rounds.
    for (const round of ballots.newest(2, view)) {
      for (const certificate of Object.values(round.certificates)) this.send(0, { type: 'certificate', certificate })
      for (const vote of round.counted) this.send(0, { type: 'vote', vote })
    }
  }

  /** Resends a slow view's certificates and our votes to a peer that is still voting in it, in case they were lost. */
  resendRound(to: MemberId, round: Round, nowMs: number): void {
    if (nowMs - (this.resentAtMs.get(to) ?? -Infinity) < this.everyMs) return
    this.resentAtMs.set(to, nowMs)
    for (const certificate of Object.values(round.certificates)) this.send(to, { type: 'certificate', certificate })
    for (const vote of round.counted) this.send(to, { type: 'vote', vote })
  }

  /**
   * Rebroadcasts the undecided views after six times `everyMs` without progress. Own votes that are waiting for the
   * disk are left out.
   */
  rebroadcastIfStalled(ballots: Ballots, progressAtMs: number, nowMs: number): void {
    if (nowMs - Math.max(progressAtMs, this.retransmittedAtMs) < 6 * this.everyMs) return
    this.retransmittedAtMs = nowMs
    this.sendFinalization(0)
    for (const round of ballots.newest(retransmittedViewsMax)) {
      for (const certificate of Object.values(round.certificates)) this.send(0, { type: 'certificate', certificate })
      const { proposal } = round
      if (proposal !== undefined && round.has(proposal.vote)) this.send(0, { type: 'proposal', proposal })
      for (const vote of round.counted) this.send(0, { type: 'vote', vote })
    }
  }
}
