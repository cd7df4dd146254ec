/**
 * Who works on a view. While the clients of one member write in quick succession, nobody else waits for these blocks. So each of them names
 * that member as its heir (`turns.ts`), which then proposes its own batches, and a quorum alone makes them final: the heir and those who
 * follow it among the members. They are the crew. The others are spares, and are told nothing meanwhile:
 *
 *   heir A, crew B and C, spare D        batch and proposal   A to B, C
 *                                        notarize             B to A, C       C to A, B
 *                                        finalize             B to A          C to A
 *
 * All others learn what is final in the next view that no heir may lead.
 *
 * A crew only makes messages late or leaves them out, as any network may do, so safety does not depend on it. Each vote that counts is
 * signed and verified as ever. Progress does not depend on it either: unless a later view has taken its place, what is held back leaves
 * after `patienceMs`. A member that is gone soon counts as silent, and then no block names an heir.
 */
import type { Chain } from './chain.ts'
import type { Content, SimplexOptions } from './options.ts'
import { heirWithinMs } from './turns.ts'
import type { Turns } from './turns.ts'
import { quorumOf } from './types.ts'
import type { Block, MemberId, Message, Proposal } from './types.ts'

const patienceMsMax = 20
const quickBlocksDefault = 5

type CrewOptions = Pick<SimplexOptions, 'delayMs' | 'members' | 'quickBlocks' | 'self'> & {
  readonly content: Pick<Content, 'senderOf'>
}

/** A block, and how those up to it have come. */
interface Streak {
  readonly view: number
  /** The member that has sent all of its batches, or 0. */
  readonly sender: MemberId
  /** How many blocks of that member have followed each other quickly. */
  readonly count: number
}

export class Crews {
  /** How long a message is held back at most. */
  readonly patienceMs: number
  private readonly options: CrewOptions
  private readonly turns: Turns
  private readonly chain: Pick<Chain, 'get'>
  private last: Streak = { view: 0, sender: 0, count: 0 }
  /** The last two blocks that have a crew. Votes for finality leave when they are durable, so perhaps in the next view. */
  private crews: readonly (Block | undefined)[] = []

  constructor(options: CrewOptions, turns: Turns, chain: Pick<Chain, 'get'>) {
    this.options = options
    this.turns = turns
    this.chain = chain
    this.patienceMs = Math.min(patienceMsMax, options.delayMs / 5)
  }

  /** Whom a leader names in its block. An heir stays one at a slower pace than it took to become one. */
  heirFor(block: Block): MemberId | undefined {
    const { members, quickBlocks = quickBlocksDefault } = this.options
    const { count, sender } = this.streakOf(block)
    if (!members.includes(sender) || this.msBefore(block) > heirWithinMs) return undefined
    if (members.some((id) => this.turns.isSilent(id, block.view))) return undefined
    return this.chain.get(block.parentHash)?.heir === sender || count >= quickBlocks ? sender : undefined
  }

  /** This member votes for a block. */
  meet({ block, vote }: Proposal): void {
    this.last = this.streakOf(block)
    if (block.heir === vote.signer && this.turns.heirOf(block.view) === vote.signer) this.crews = [block, this.crews[0]]
  }

  private streakOf(block: Block): Streak {
    const { batches, view } = block
    const sender = this.options.content.senderOf(batches)
    const { last } = this
    const isQuick = last.view === view - 1 && last.sender === sender && this.msBefore(block) <= heirWithinMs / 2
    return { view, sender, count: isQuick ? last.count + 1 : 1 }
  }

  /** How long the view before a block has taken; infinite if it has no block. */
  private msBefore({ logTime, parentHash, view }: Block): number {
    const parent = this.chain.get(parentHash)
    return parent?.view === view - 1 ? logTime - parent.logTime : Infinity
  }

  /** Whether a member needs the batches of this one to go on in a view. */
  needsBatches(to: MemberId, view: number): boolean {
    const { self } = this.options
    return this.turns.heirOf(view) !== self || this.isInCrew(to, self)
  }

  /** Whether a member needs a message of this one to go on. */
  isAwaited(to: MemberId, message: Message): boolean {
    if (message.type !== 'vote' && message.type !== 'proposal') return true
    const { kind, signer, view } = message.type === 'vote' ? message.vote : message.proposal.vote
    const heir = this.crews.find((block) => block?.view === view)?.heir
    if (heir === undefined || kind === 'nullify' || signer !== this.options.self) return true
    return kind === 'finalize' ? to === heir : this.isInCrew(to, heir)
  }

  private isInCrew(member: MemberId, heir: MemberId): boolean {
    const { members } = this.options
    const behind = (members.indexOf(member) - members.indexOf(heir) + members.length) % members.length
    return members.includes(member) && behind < quorumOf(members.length)
  }
}
