/** What Simplex takes from outside. */
import type { Judgement } from './succession.ts'
import type { Base, Block, MemberId, Vote } from './types.ts'

/**
 * No block with commands is voted for whose time lies further back than this, by the member's own clock. It can't follow the configured
 * delay, because the fixed grace of leases, which is part of the state machine, must cover it.
 */
export const staleMs = 1_000

export interface SimplexPorts {
  hashOf(block: Block): string
  /** Signs a vote as this member. */
  sign(vote: Omit<Vote, 'signer' | 'signature'>): Uint8Array
  /** Whether the signer of a vote has signed it. */
  verify(vote: Vote): boolean
  /** Two votes that one member may not give both. The signatures of those that came late are not verified. */
  suspect(one: Vote, other: Vote): void
  /** The log time as this member's clock tells it, and its wall clock. */
  times(): Pick<Vote, 'clock' | 'wall'>
  /** More peers than may lie have clocks that show `clock` or less, while this member's shows `own`. */
  middle(clock: number, own: number): void
}

/** The batches of commands that wait to be ordered. */
export interface Content {
  /** Whether there is any that is not final. */
  readonly isWaiting: boolean
  /** A change of members that waits. */
  readonly change: Uint8Array | undefined
  /** Batches for a block of this view whose ancestors have those in `taken`. */
  next(view: number, taken: ReadonlySet<string>): readonly string[]
  /** Whether a block may come into the log behind blocks with the batches in `taken`, all of which must be here. */
  judge(block: Block, taken: ReadonlySet<string>): Judgement
  /** Whether one of these batches of certified blocks is not here. */
  lacks(batches: readonly string[]): boolean
  /** A block is final: no other may have its batches. */
  ordered(block: Block): void
}

export interface SimplexOptions {
  readonly self: MemberId
  /** All members of the epoch that the base is in, ascending. */
  readonly members: readonly MemberId[]
  readonly base: Base
  /** Twice this without a proposal gives a view up, in ms. */
  readonly delayMs: number
  readonly ports: SimplexPorts
  readonly content: Content
}
