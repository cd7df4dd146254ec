/**
 * Votes for a block leave before the disk knows them. So when the power fails for all, a certificate may be all that is left of a block,
 * for example at a member that lies: the block itself and its batches are lost. Nobody builds on such a block, and its view is given up.
 */
import type { Ballots } from './ballots.ts'
import type { Chain } from './chain.ts'
import type { Content } from './options.ts'
import type { Note, Proposal } from './types.ts'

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

  /** What must be on disk before a block can be final: the block, and those before it that this member has not noted yet. */
  notesFor(proposal: Proposal): readonly Note[] {
    const notes: Note[] = [{ type: 'proposal', proposal }]
    this.ballots.of(proposal.block.view).isNoted = true
    const { chain } = this
    for (let at = chain.get(proposal.block.parentHash); at !== undefined && at.view > chain.delivered.view;) {
      const round = this.ballots.of(at.view)
      const vote = round.certified?.votes[0]
      if (!round.isNoted && vote !== undefined)
        notes.unshift({ type: 'proposal', proposal: { block: at, proof: [], vote } })
      round.isNoted = true
      at = chain.get(at.parentHash)
    }
    return notes
  }
}
