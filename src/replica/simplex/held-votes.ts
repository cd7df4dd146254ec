/**
 * Own votes that a member does not need to go on (`consensus/simplex/crews.ts`). The vote of a later view takes the place of one of its
 * kind, as a later block that is final makes all before it final. The last ones leave when nothing has followed them for a while.
 */
import type { MemberId, Message, Vote } from '../../../consensus/simplex/index.ts'

interface Held {
  readonly to: MemberId
  readonly vote: Vote
  readonly untilMs: number
}

export class HeldVotes {
  /** Oldest first. */
  private held: readonly Held[] = []
  /** Members that wait for all votes up to a view. */
  private readonly readers = new Map<MemberId, number>()

  /** When the next one is to leave. */
  get dueAtMs(): number {
    return this.held[0]?.untilMs ?? Infinity
  }

  /** A message is on its way to a member, to leave at once or by `untilMs`. Returns whether it is held back. */
  holds(to: MemberId, message: Message, untilMs: number | undefined): boolean {
    const vote =
      message.type === 'proposal' ? message.proposal.vote : message.type === 'vote' ? message.vote : undefined
    if (vote === undefined) return false
    const other = this.held.find((one) => one.to === to && one.vote.kind === vote.kind)
    // What is told again was missed.
    const isAgain = other !== undefined && other.vote.view >= vote.view
    if (other !== undefined && other.vote.view <= vote.view) this.held = this.held.filter((one) => one !== other)
    if (untilMs === undefined || isAgain || vote.view <= (this.readers.get(to) ?? 0)) return false
    this.held = [...this.held, { to, vote, untilMs }]
    return true
  }

  /** Gives out those whose time has come. */
  due(nowMs: number): readonly Held[] {
    return nowMs < this.dueAtMs ? [] : this.take(({ untilMs }) => untilMs <= nowMs)
  }

  /** A member reads, and may wait for any view up to this one. Gives out what was held back from it. */
  awaited(member: MemberId, view: number): readonly Held[] {
    this.readers.set(member, view)
    return this.take(({ to }) => to === member)
  }

  private take(isTaken: (one: Held) => boolean): readonly Held[] {
    const taken = this.held.filter(isTaken)
    this.held = this.held.filter((one) => !isTaken(one))
    return taken
  }
}
