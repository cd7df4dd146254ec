/** The rule of the floor, for whoever has only the counts of a document. */
import type { WireSpan } from '../codec/spans.ts'
import type { Dot } from '../kernel/dot.ts'
import type { Counts } from './ledger-counts.ts'

/** The first new event that was made without all that lies below the floor, whose last events are `heads`; see `Floor`. */
export function withoutFloor(
  spans: readonly WireSpan[],
  heads: readonly Dot[],
  counts: Pick<Counts, 'floorOf' | 'nextSeq'>,
): Dot | undefined {
  for (const { rid, seq, length, parents } of spans) {
    // What lies below the floor is known.
    const first = Math.max(seq, counts.nextSeq(rid))
    if (first >= seq + length) continue
    const own = first === seq ? parents : [{ rid, seq: first - 1 }]
    const seen =
      own.some((parent) => parent.seq >= counts.floorOf(parent.rid)) ||
      heads.every((head) => own.some((parent) => parent.rid === head.rid && parent.seq === head.seq))
    if (!seen) return { rid, seq: first }
  }
  return undefined
}
