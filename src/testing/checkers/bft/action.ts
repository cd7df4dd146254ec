/** What honest members of a BFT cluster are seen to do, beside voting. */
import type { NitroError } from '../../../../base/index.ts'
import type { Block, Note } from '../../../../consensus/simplex/index.ts'

/** An action that goes to several peers, or is retransmitted, is reported each time. */
export type BftAction =
  /** These notes are durable in its vote log. */
  | { readonly kind: 'noted'; readonly notes: readonly Note[] }
  | { readonly kind: 'proposed'; readonly block: Block }
  /** It sends a small batch that it has just made. */
  | { readonly kind: 'submitted'; readonly batch: Uint8Array }
  /** It sends a batch that was requested, or a large or late one of its own. */
  | { readonly kind: 'served'; readonly peer: string; readonly bytes: number }
  /** It ends a link. */
  | { readonly kind: 'closed'; readonly peer: string; readonly error: NitroError }
