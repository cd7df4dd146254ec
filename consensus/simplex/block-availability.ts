/**
 * Tracks whether notarized Simplex blocks are available locally with their batches, and which of them still have to be
 * written to the vote log.
 *
 * Notarize votes are sent before they are durable. After a power failure of the whole cluster, a block and its batches
 * may be lost while its certificate survives, for example on a Byzantine member. No member builds on such a block, and
 * its view is nullified.
 */
import type { Ballots } from './ballots.ts'
import type { Chain } from './chain.ts'
import type { Content } from './options.ts'
import type { Block, Note, Proposal, Vote } from './types.ts'

const viewsMax = 64

export class BlockAvailability {
  private readonly ballots: Ballots
  private readonly chain: Chain
  private readonly content: Pick<Content, 'lacks'>

  constructor(ballots: Ballots, chain: Chain, content: Pick<Content, 'lacks'>) {
    this.ballots = ballots
    this.chain = chain
    this.content = content
  }

  /**
   * Returns the undecided, unnullified views before `view` whose block, ancestors or batches are missing locally.
   * Newest first, at most 64.
   */
  missingViewsBefore(view: number): readonly number[] {
    const { ballots } = this
    const lost: number[] = []
    for (let before = view - 1; before > ballots.finalView && lost.length < viewsMax; before--) {
      const round = ballots.known(before)
      if (round?.certificates.nullify === undefined && this.isLost(round?.certified?.hash)) lost.push(before)
    }
    return lost
  }

  private isLost(hash: string | undefined): boolean {
    const block = hash !== undefined && this.chain.hasAllUpTo(hash) ? this.chain.get(hash) : undefined
    return block === undefined || this.content.lacks(block.batches)
  }

  /** Returns the vote log records for a notarize vote: the ancestors that are not logged yet, then the proposal. */
  notesFor(proposal: Proposal): readonly Note[] {
    this.ballots.of(proposal.block.view).loggedHash = proposal.vote.hash
    return [...this.notesUpTo(proposal.block.parentHash), { type: 'proposal', proposal }]
  }

  /** Whether a certified block and its ancestors are available with all their batches. Requests the missing ones. */
  isComplete(hash: string): boolean {
    return this.chain.hasAllUpTo(hash) && !this.content.lacks([...this.chain.takenUpTo(hash)])
  }

  /**
   * Returns vote log records for a certified block and its ancestors, oldest first. Skips blocks that are unavailable
   * or already logged.
   */
  notesUpTo(newest: string): readonly Note[] {
    const { chain } = this
    const notes: Note[] = []
    let hash = newest
    for (
      let block = chain.get(hash);
      block !== undefined && block.view > chain.delivered.view;
      block = chain.get(hash)
    ) {
      const round = this.ballots.of(block.view)
      if (round.loggedHash !== hash && !this.content.lacks(block.batches)) {
        const vote = round.certified?.votes[0] ?? placeholderVote(block, hash)
        notes.unshift({ type: 'proposal', proposal: { block, proof: [], vote } })
        round.loggedHash = hash
      }
      hash = block.parentHash
    }
    return notes
  }
}

/**
 * A proposal record stores its block's hash in a vote. This placeholder is for an ancestor whose certificate is
 * missing. It is never counted or sent.
 */
function placeholderVote({ epoch, view }: Block, hash: string): Vote {
  return { kind: 'notarize', epoch, view, hash, clock: 0, wall: 0, signer: 0, signature: new Uint8Array(64) }
}
