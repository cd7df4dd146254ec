/**
 * The rules for extending the Simplex chain: which parent a leader builds on, and how voters validate a block's parent,
 * index and timestamps.
 */
import type { Ballots } from './ballots.ts'
import type { Chain, Tip } from './chain.ts'
import { medianOf } from './types.ts'
import type { Block, Certificate, Proposal } from './types.ts'

/**
 * The result of validating a block. `wait` means that data is missing, which is no reason to vote against the block.
 */
export type Validity = 'yes' | 'wait' | 'never'

export class ChainRules {
  private readonly ballots: Ballots
  private readonly chain: Chain

  constructor(ballots: Ballots, chain: Chain) {
    this.ballots = ballots
    this.chain = chain
  }

  /**
   * Returns the parent for a block of this view, which is the newest certified block, and the certificates that justify
   * it.
   */
  parentFor(view: number): { readonly tip: Tip; readonly proof: readonly Certificate[] } | undefined {
    const { ballots, chain } = this
    const proof: Certificate[] = []
    for (let before = view - 1; before >= ballots.finalView; before--) {
      const isFinal = before === ballots.finalView
      const round = ballots.known(before)
      const nullified = round?.certificates.nullify
      // A view that is both notarized and nullified is skipped: it can't be finalized, and all members may have lost
      // its block.
      const certificate = isFinal ? chain.proof : nullified === undefined ? round?.certified : undefined
      if (certificate !== undefined || isFinal) {
        const tip = chain.tipOf(certificate?.hash ?? chain.final)
        if (certificate !== undefined) proof.push(certificate)
        return tip !== undefined && chain.hasAllUpTo(tip.hash) ? { tip, proof: proof.reverse() } : undefined
      }
      if (nullified === undefined) return undefined
      proof.push(nullified)
    }
    return undefined
  }

  /**
   * Validates that a block extends a certified parent, skips only nullified views, and has the right index and
   * timestamps.
   */
  validate({ block, proof }: Proposal): Validity {
    const { ballots, chain } = this
    const { epoch, view, parentView, parentHash } = block
    if (epoch !== chain.delivered.epoch || parentView >= view || parentView < ballots.finalView) return 'never'
    const hash = parentView === ballots.finalView ? chain.final : ballots.known(parentView)?.certified?.hash
    if (hash === undefined) return 'wait'
    if (hash !== parentHash) return 'never'
    for (let between = parentView + 1; between < view; between++) {
      if (ballots.known(between)?.certificates.nullify === undefined) return 'wait'
    }
    // The first view of an epoch needs no votes that open it.
    const isFirst = parentView === view - 1 && chain.proof === undefined
    const isOpened = proof.length === 0 ? isFirst : proof.at(-1)?.view === view - 1
    if (!isOpened) return 'never'
    const tip = chain.tipOf(parentHash)
    if (tip === undefined || !chain.isCaughtUp || !chain.hasAllUpTo(parentHash)) return 'wait'
    const { logTime, wallTime } = timesOf(tip, proof)
    if (block.change !== undefined && block.batches.length > 0) return 'never'
    if (chain.isEndedBy(parentHash) && (block.change !== undefined || block.batches.length > 0)) return 'never'
    if (block.heir !== undefined) return 'never'
    const isRight = block.index === tip.nextIndex && block.logTime === logTime && block.wallTime === wallTime
    return isRight ? 'yes' : 'never'
  }
}

/** Returns a block's timestamps: the medians of the votes that opened its view, but never earlier than its parent's. */
export function timesOf(
  { logTime, wallTime }: Tip,
  proof: readonly Certificate[],
): Pick<Block, 'logTime' | 'wallTime'> {
  const votes = proof.at(-1)?.votes ?? []
  return { logTime: Math.max(logTime, medianOf(votes, 'clock')), wallTime: Math.max(wallTime, medianOf(votes, 'wall')) }
}
