/**
 * The options of the Simplex core, and the interfaces through which it gets signatures, clocks and batches of commands.
 */
import type { Validity } from './chain-rules.ts'
import type { Base, Block, MemberId, Vote } from './types.ts'

/**
 * A member does not vote for a non-empty block whose timestamp is older than this by its own clock. The value can't
 * scale with the configured delay, because the fixed grace period of leases, which is part of the state machine, must
 * cover it.
 */
export const staleMs = 1_000

export interface SimplexPorts {
  hashOf(block: Block): string
  /** Signs a vote as this member. */
  sign(vote: Omit<Vote, 'signer' | 'signature'>): Uint8Array
  /** Verifies a vote's signature. */
  verify(vote: Vote): boolean
  /** Reports two conflicting votes of one member. The signatures of votes that arrived late have not been verified. */
  suspect(one: Vote, other: Vote): void
  /** Returns this member's current log time and wall time. */
  times(): Pick<Vote, 'clock' | 'wall'>
  /** Reports that f + 1 peers have clocks at or below `clock`, while this member's clock shows `own`. */
  middle(clock: number, own: number): void
}

/** The batches of commands that wait to be ordered. */
export interface Content {
  /** Whether any content is still waiting to become final. */
  readonly isWaiting: boolean
  /** The pending membership change, if any. */
  readonly change: Uint8Array | undefined
  /** Selects the batches for a block of this view. `taken` has the batches of its ancestors. */
  next(view: number, taken: ReadonlySet<string>): readonly string[]
  /**
   * Validates the content of a block whose ancestors have the batches in `taken`. All of those must be available
   * locally.
   */
  judge(block: Block, taken: ReadonlySet<string>): Validity
  /** Whether any of these batches of certified blocks is missing locally. */
  lacks(batches: readonly string[]): boolean
  /** Called when a block is final. No other block may include its batches. */
  ordered(block: Block): void
}

export interface SimplexOptions {
  readonly self: MemberId
  /** All members of the epoch that the base is in, ascending. */
  readonly members: readonly MemberId[]
  readonly base: Base
  /** The expected bound on message delay, in ms. A view without a proposal times out after twice this. */
  readonly delayMs: number
  readonly ports: SimplexPorts
  readonly content: Content
}
