/**
 * Who works on a view. While the clients of one member write in quick succession, nobody else waits for these blocks, and a quorum is
 * enough to make them final: that member, the leader, the next leader, and as many others as it takes. They are the crew of the view. The
 * spare members hold their votes back, and the crew tells each vote only to those who need it to go on:
 *
 *   sender A, leader B, next leader C, spare D        proposal   B to A, C, D
 *                                                     notarize   A to B, C       C to A, B
 *                                                     finalize   B to A          C to A
 *
 * The others learn what is final from the proof in A's next proposal, or in every eighth view, which has no crew.
 *
 * This only makes votes late or leaves them out, as any network may do, so safety does not depend on it, nor on members agreeing who the
 * crew is. Each vote that counts is signed and verified as ever. Progress does not depend on it either: unless a later view has taken its
 * place, what is held back leaves after `patienceMs`. A view that took so long is soon followed by views without a crew.
 */
import type { Content, SimplexOptions } from './options.ts'
import type { Turns } from './turns.ts'
import { quorumOf } from './types.ts'
import type { Block, MemberId, Message } from './types.ts'

const patienceMsMax = 20
const quickBlocksDefault = 5
const viewsBetweenAll = 8

type CrewOptions = Pick<SimplexOptions, 'delayMs' | 'members' | 'quickBlocks' | 'self'> & {
  readonly content: Pick<Content, 'senderOf'>
}

interface Crew {
  readonly view: number
  /** The member that has sent all batches of the block. */
  readonly sender: MemberId
  readonly spares: readonly MemberId[]
}

export class Crews {
  /** How long a vote is held back at most. */
  readonly patienceMs: number
  /** The view in which this member is a spare, and when it votes there after all. */
  standby: { readonly view: number; readonly untilMs: number } | undefined
  private readonly options: CrewOptions
  private readonly turns: Turns
  /** The last block that was good, and how many of its sender have come quickly up to it. */
  private last = { view: 0, logTime: 0, sender: 0, run: 0 }
  /** Votes for finality leave when they are durable, so perhaps in the next view. */
  private crews: readonly (Crew | undefined)[] = []

  constructor(options: CrewOptions, turns: Turns) {
    this.options = options
    this.turns = turns
    this.patienceMs = Math.min(patienceMsMax, options.delayMs / 5)
  }

  /** This member is ready to vote for the block of its view. Returns whether it waits with that, as a spare. */
  meet(block: Block, nowMs: number): boolean {
    const { view, logTime } = block
    const { last } = this
    if (view === last.view) return this.standsBy(view)
    const { content, quickBlocks = quickBlocksDefault, self } = this.options
    const sender = content.senderOf(block.batches)
    const isQuick = sender === last.sender && view === last.view + 1 && logTime - last.logTime < this.patienceMs
    this.last = { view, logTime, sender, run: isQuick ? last.run + 1 : 1 }
    const crew = this.last.run < quickBlocks ? undefined : this.crewOf(view, sender)
    this.crews = [crew, this.crews[0]]
    const isSpare = this.isSpare(self)
    this.standby = isSpare ? { view, untilMs: nowMs + this.patienceMs } : undefined
    return isSpare
  }

  private crewOf(view: number, sender: MemberId): Crew | undefined {
    const { turns } = this
    const { members } = this.options
    const at = members.indexOf(sender)
    if (at < 0 || view % viewsBetweenAll === 0 || members.some((id) => turns.isSilent(id, view))) return undefined
    const ranks = new Set([sender, turns.leaderOf(view), turns.leaderOf(view + 1)])
    // In this order a spare mostly stays one for the next view, and coming back costs signatures.
    for (let step = 2; ranks.size < members.length; step++) ranks.add(turns.leaderOf(at + step))
    return { view, sender, spares: [...ranks].slice(quorumOf(members.length)) }
  }

  /** Whether a member is a spare for the newest block. */
  isSpare(member: MemberId): boolean {
    return this.crews[0]?.spares.includes(member) === true
  }

  standsBy(view: number): boolean {
    return this.standby?.view === view
  }

  /** The view in which this member has stood by for long enough; it is told once. */
  overdue(nowMs: number): number | undefined {
    const { standby } = this
    if (standby === undefined || nowMs < standby.untilMs) return undefined
    this.standby = undefined
    return standby.view
  }

  /** Whether a member needs a message of this one to go on. */
  isAwaited(to: MemberId, message: Message): boolean {
    if (message.type !== 'vote') return true
    const { kind, view } = message.vote
    const crew = this.crews.find((one) => one?.view === view)
    if (crew === undefined || kind === 'nullify') return true
    return kind === 'finalize' ? to === crew.sender : !crew.spares.includes(to)
  }
}
