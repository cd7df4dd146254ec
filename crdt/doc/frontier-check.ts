/**
 * Checks incoming events against a document's compaction frontier using only event counts, for callers such as the
 * `Ledger` that have no event graph.
 */
import type { WireSpan } from '../codec/spans.ts'
import type { Dot } from '../kernel/dot.ts'
import type { EventCounts } from './ledger-counts.ts'

/** Returns the first new event that has not seen the whole frontier with these `heads`; see `CompactionFrontier`. */
export function firstConcurrentEvent(
  spans: readonly WireSpan[],
  heads: readonly Dot[],
  counts: Pick<EventCounts, 'floorOf' | 'nextSeq'>,
): Dot | undefined {
  for (const { rid, seq, length, parents } of spans) {
    // Skip the known events, which include all before the frontier.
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
