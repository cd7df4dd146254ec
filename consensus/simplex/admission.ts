/**
 * Decides whether a Simplex member may vote for a proposed block, by validating its position in the chain, its
 * timestamp and its content.
 */
import type { Chain } from './chain.ts'
import type { Clocks } from './clocks.ts'
import { staleMs } from './options.ts'
import type { Content } from './options.ts'
import type { Judgement, Succession } from './succession.ts'
import type { Proposal } from './types.ts'

export class Admission {
  private readonly succession: Succession
  private readonly chain: Chain
  private readonly clocks: Clocks
  private readonly content: Pick<Content, 'judge'>

  constructor(succession: Succession, chain: Chain, clocks: Clocks, content: Pick<Content, 'judge'>) {
    this.succession = succession
    this.chain = chain
    this.clocks = clocks
    this.content = content
  }

  judge(proposal: Proposal): Judgement {
    const { block } = proposal
    const judgement = this.succession.judge(proposal)
    if (judgement !== 'yes') return judgement
    const isEmpty = block.batches.length === 0 && block.change === undefined
    if (!isEmpty && this.clocks.isOld(block, staleMs)) return 'never'
    return this.content.judge(block, this.chain.takenUpTo(block.parentHash))
  }
}
