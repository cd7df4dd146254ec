/**
 * Votes for a block leave before the disk knows them. So when the power fails for all, a certificate may be all that is left of a block,
 * for example at a member that lies: the block itself and its batches are lost. Nobody builds on such a block, and its view is given up.
 */
import type { Ballots } from './ballots.ts'
import type { Chain } from './chain.ts'
import type { Content } from './options.ts'
import type { Block, Note, Proposal, Vote } from './types.ts'

const viewsMax = 64

export class Losses {
  private readonly ballots: Ballots
  private readonly chain: Chain
  private readonly content: Pick<Content, 'lacks'>

  constructor(ballots: Ballots, chain: Chain, content: Pick<Content, 'lacks'>) {
    this.ballots = ballots
    this.chain = chain
    this.content = content
  }

  /** The views before this one that are not over and have no block here, or not all before it, the newest first; 64 at most. */
  before(view: number): readonly number[] {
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

  /** The notes for a vote to notarize: the proposal, after those of its ancestors that are not noted yet. */
  notesFor(proposal: Proposal): readonly Note[] {
    this.ballots.of(proposal.block.view).noted = proposal.vote.hash
    return [...this.notesUpTo(proposal.block.parentHash), { type: 'proposal', proposal }]
  }

  /** Whether a certified block and its ancestors are here with all their batches. Missing ones are requested. */
  isComplete(hash: string): boolean {
    return this.chain.hasAllUpTo(hash) && !this.content.lacks([...this.chain.takenUpTo(hash)])
  }

  /** The notes for a certified block and its ancestors, oldest first, as far as they are here and not noted yet. */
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
      if (round.noted !== hash && !this.content.lacks(block.batches)) {
        const vote = round.certified?.votes[0] ?? placeholderVote(block, hash)
        notes.unshift({ type: 'proposal', proposal: { block, proof: [], vote } })
        round.noted = hash
      }
      hash = block.parentHash
    }
    return notes
  }
}

/** A note has the hash of its block in a vote. This one is for an ancestor whose certificate is not here; it never counts or leaves. */
function placeholderVote({ epoch, view }: Block, hash: string): Vote {
  return { kind: 'notarize', epoch, view, hash, clock: 0, wall: 0, signer: 0, signature: new Uint8Array(64) }
}
