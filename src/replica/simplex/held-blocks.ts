/**
 * Own batches and proposals that a spare does not need for now (`consensus/simplex/crews.ts`). They leave together, and those that are
 * final by then as one chain: the spare verifies one certificate for all of them.
 */
import type { Ballots, Certificate, MemberId, Message, Proposal } from '../../../consensus/simplex/index.ts'

export type OfBlock = Extract<Message, { readonly type: 'batch' | 'proposal' }>

/** What is decided by the time that they leave. */
export interface Decided {
  readonly chain: { readonly certificate: Certificate | undefined }
  readonly ballots: Pick<Ballots, 'known'>
}

interface Held {
  readonly messages: OfBlock[]
  untilMs: number
}

export class HeldBlocks {
  private readonly held = new Map<MemberId, Held>()

  /** When the next ones are to leave. */
  get dueAtMs(): number {
    let atMs = Infinity
    for (const { untilMs } of this.held.values()) atMs = Math.min(atMs, untilMs)
    return atMs
  }

  has(member: MemberId): boolean {
    return this.held.has(member)
  }

  /** Each proposal shows that the crew gets on, so the time begins anew. */
  hold(to: MemberId, message: OfBlock, untilMs: number): void {
    const held = this.held.get(to) ?? { messages: [], untilMs }
    if (message.type === 'proposal') held.untilMs = untilMs
    held.messages.push(message)
    this.held.set(to, held)
  }

  /** The members whose time has come, or who have to order a batch that no proposal names. */
  due(nowMs: number, needsBatches: (member: MemberId) => boolean): readonly MemberId[] {
    const isDue = ([to, { messages, untilMs }]: [MemberId, Held]): boolean =>
      untilMs <= nowMs || (messages.at(-1)?.type === 'batch' && needsBatches(to))
    return [...this.held].filter(isDue).map(([to]) => to)
  }

  /** Gives out all that was held back from a member. */
  take(to: MemberId, decided: Decided | undefined): readonly Message[] {
    const messages = this.held.get(to)?.messages ?? []
    this.held.delete(to)
    if (messages.length === 0 || decided === undefined) return messages
    const proposals = messages.flatMap((one) => (one.type === 'proposal' ? [one.proposal] : []))
    return [...messages.filter(({ type }) => type === 'batch'), ...inShort(proposals, decided)]
  }
}

function inShort(proposals: readonly Proposal[], { ballots, chain: { certificate } }: Decided): readonly Message[] {
  const final = proposals.slice(0, proposals.findIndex(({ vote }) => vote.hash === certificate?.hash) + 1)
  const open = proposals.slice(final.length)
  const messages: Message[] = open.map((proposal) => ({ type: 'proposal', proposal }))
  if (final.length > 0) messages.unshift({ type: 'chain', blocks: final.map(({ block }) => block), certificate })
  const newest = open.at(-1)
  const certified = newest && ballots.known(newest.block.view)?.certified
  return certified === undefined ? messages : [...messages, { type: 'certificate', certificate: certified }]
}
