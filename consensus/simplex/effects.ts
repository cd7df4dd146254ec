/**
 * The output of the Simplex core, like Raft's Ready: messages to send, records to persist, and final blocks to apply.
 */
import type { Block, Certificate, MemberId, Message, Note, Vote } from './types.ts'

/** A message and its recipient; 0 means all peers. */
export interface Outgoing {
  readonly to: MemberId
  readonly message: Message
}

/** A finalized block, ready to apply. */
export interface FinalBlock {
  readonly block: Block
  readonly hash: string
  /** The finalization; undefined for a block that is final because a descendant is. */
  readonly certificate: Certificate | undefined
  /**
   * If the block ends its epoch: the empty blocks after it, the last of which the certificate refers to. They are not
   * in the log.
   */
  readonly tail: readonly Block[]
}

/**
 * The driver sends `messages` at once and applies the `final` blocks in order. It writes `notes` to the vote log. Once
 * they are durable, it sends the `held` messages and calls {@link Simplex.saved}, which counts this member's `votes`.
 */
export class Effects {
  readonly messages: Outgoing[] = []
  readonly final: FinalBlock[] = []
  readonly notes: Note[] = []
  readonly held: Outgoing[] = []
  readonly votes: Vote[] = []
  /** How often this member has voted to nullify a view because its leader was late. Only for metrics. */
  timeouts = 0

  get isEmpty(): boolean {
    return this.messages.length + this.final.length + this.notes.length + this.held.length === 0
  }
}
