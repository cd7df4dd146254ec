/**
 * Decides whether a Simplex member may vote for a proposed block, by validating its position in the chain, its
 * timestamp and its content.
 */
import type { Chain } from './chain.ts'
import type { Clocks } from './clocks.ts'
import { staleMs } from './options.ts'
import type { Content } from './options.ts'
import type { Validity, ChainRules } from './chain-rules.ts'
import type { Proposal } from './types.ts'

export class ProposalValidator {
  private readonly chainRules: ChainRules
  private readonly chain: Chain
  private readonly clocks: Clocks
  private readonly content: Pick<Content, 'judge'>

  constructor(chainRules: ChainRules, chain: Chain, clocks: Clocks, content: Pick<Content, 'judge'>) {
    this.chainRules = chainRules
    this.chain = chain
    this.clocks = clocks
    this.content = content
  }

  validate(proposal: Proposal): Validity {
    const { block } = proposal
    const validity = this.chainRules.validate(proposal)
    if (validity !== 'yes') return validity
    const isEmpty = block.batches.length === 0 && block.change === undefined
    if (!isEmpty && this.clocks.isOld(block, staleMs)) return 'never'
    return this.content.judge(block, this.chain.takenUpTo(block.parentHash))
  }
}
