/**
 * Which batches were ordered shortly before the place where this member began. Whoever has taken a state gets the blocks behind it from
 * one member, whose log may begin too late, or who may lie about that. Until it knows them, it can't tell whether a batch comes twice, and
 * votes for none. So it asks all others in turn. The blocks need no votes: their hashes lead to one that is final here.
 */
import { latin1 } from '../../../base/index.ts'
import type { Block, Simplex } from '../../../consensus/simplex/index.ts'
import type { Batches } from './batches.ts'
import type { Electorate } from './electorate.ts'
import type { FinalLog } from './final-log.ts'
import type { Post } from './post.ts'

export interface PastOptions {
  readonly electorate: Pick<Electorate, 'epochs' | 'others'>
  readonly post: Pick<Post, 'add' | 'past'>
  readonly batches: Pick<Batches, 'blindUntil' | 'recall'>
  readonly finalLog: Pick<FinalLog, 'blocksBefore'>
}

export class Past {
  private readonly options: PastOptions
  private asked = 0
  /** The final block that an answer has to end with. */
  private lastHash: string | undefined

  constructor(options: PastOptions) {
    this.options = options
  }

  /** Asks the next member, if there is something to vote for that this one can't judge. */
  tick(core: Pick<Simplex, 'chain' | 'isBusy' | 'view'>): void {
    const { batches, electorate, post } = this.options
    this.lastHash = undefined
    if (core.view > batches.blindUntil || !core.isBusy) return
    const { others } = electorate
    const to = others[this.asked++ % others.length]
    if (to === undefined) return
    const { hash, nextIndex } = core.chain.delivered
    this.lastHash = hash
    post.past(to, nextIndex)
  }

  /** Somebody wants the blocks before an index. Returns those that were sent. */
  wanted(from: number, index: number): readonly Block[] {
    const blocks = this.options.finalLog.blocksBefore(index)
    if (blocks.length > 0) this.options.post.add(from, { type: 'chain', blocks, certificate: undefined })
    return blocks
  }

  /** Takes blocks that a peer has sent. Returns whether they are those that were asked for. */
  hear(blocks: readonly Block[]): boolean {
    const { batches, electorate } = this.options
    let hash = this.lastHash
    if (hash === undefined || blocks.length === 0) return false
    for (const block of blocks.toReversed()) {
      if (electorate.epochs.hashOf(block) !== hash) return false
      hash = block.parentHash
    }
    batches.recall(blocks, hash === latin1(electorate.epochs.clusterId))
    return true
  }
}
