/**
 * Anchors: positions in a collaborative text or list that follow edits, for cursors and the ends of marks.
 *
 * An anchor refers to an item by its dot (id), and to one side of it. If the item is deleted, the anchor stays, because
 * a tombstone keeps its place in the order. The start and the end of the sequence are anchors, too.
 *
 *     a b|c d    "before c" stays at c whatever is typed to its left; "after b" stays at b
 */

/** The side of its item that an anchor stands at. */
export type Side = 'before' | 'after'

/** A position in a text or list that follows edits. It is plain data, valid on all replicas, and a canonical value. */
export type Anchor =
  | { readonly at: 'start' }
  | { readonly at: 'end' }
  | { readonly at: Side; readonly rid: number; readonly seq: number }

/** The beginning of a sequence, whatever is inserted there. */
export const startAnchor: Anchor = { at: 'start' }

/** The end of a sequence, whatever is inserted there. */
export const endAnchor: Anchor = { at: 'end' }
