/** The actions of honest BFT members, other than votes, that are reported to checkers. */
import type { NitroError } from '../../../../base/index.ts'
import type { Block, Note } from '../../../../consensus/simplex/index.ts'

/** An action that goes to several peers, or is retransmitted, is reported each time. */
export type BftAction =
  /** These records are durable in the member's vote log. */
  | { readonly kind: 'noted'; readonly notes: readonly Note[] }
  | { readonly kind: 'proposed'; readonly block: Block }
  /** The member sends a small batch that it has just created. */
  | { readonly kind: 'submitted'; readonly batch: Uint8Array }
  /** The member sends a requested batch, or a large or late batch of its own. */
  | { readonly kind: 'served'; readonly peer: string; readonly bytes: number }
  /** A frame of this kind, which the member has meant for `peer`, has reached a Byzantine member that took its name in this way. */
  | { readonly kind: 'misaddressed'; readonly peer: string; readonly frame: number; readonly way: string }
  /** The member closes a link. */
  | { readonly kind: 'closed'; readonly peer: string; readonly error: NitroError }
