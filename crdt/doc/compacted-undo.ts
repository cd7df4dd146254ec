/** Detects updates that a compacted document must reject because they undo an event that it has discarded. */
import { ByteReader, NitroError } from '../../base/index.ts'
import type { WireSpan } from '../codec/spans.ts'
import type { Update } from '../codec/update.ts'
import type { VersionVector } from '../graph/graph.ts'
import type { Dot } from '../kernel/dot.ts'
import type { RunColumns } from '../text/run-codec.ts'
import { readRuns } from '../text/run-codec.ts'

/** Returns the first event of an update that is not `known` and undoes one of the `forgotten` events, or undefined. */
export function findUndoOfCompacted(
  { takesBack, sections, spans, bytes }: Update,
  forgotten: Pick<VersionVector, 'get'>,
  known: (rid: number) => number,
): Dot | undefined {
  if (!takesBack) return undefined
  const events = spans.reduce((sum, { length }) => sum + length, 0)
  for (const { start, end } of sections) {
    if (start === end) continue
    const found = firstUndo(readRuns(new ByteReader(bytes, start, end), events), spans, forgotten, known)
    if (found !== undefined) return found
  }
  return undefined
}

function firstUndo(
  runs: RunColumns,
  spans: readonly WireSpan[],
  forgotten: Pick<VersionVector, 'get'>,
  known: (rid: number) => number,
): Dot | undefined {
  let found: Dot | undefined
  let at = 0
  let before = 0
  runs.eachTakeBack((start, end, back) => {
    for (let event = start; event < end;) {
      let span = spans[at] as WireSpan
      for (; event >= before + span.length; span = spans[at] as WireSpan) {
        before += span.length
        at++
      }
      const stop = Math.min(end, before + span.length)
      const { rid, seq } = span
      const first = Math.max(seq + event - before, known(rid))
      if (first < seq + stop - before && first - back < (forgotten.get(rid) ?? 0)) found ??= { rid, seq: first }
      event = stop
    }
  })
  return found
}

/** The `HistoryCompacted` error for an event. */
export function compactedEventError({ rid, seq }: Dot, why: string): NitroError {
  return new NitroError('HistoryCompacted', `event ${rid}:${seq} ${why}`, { details: { rid, seq } })
}
