/** For replicas that exchange events without a log between them: what an update holds, what another replica lacks, and parts of that. */
import { ByteReader } from '../../base/index.ts'
import { decoding, notCanonical } from '../codec/errors.ts'
import { readSpans } from '../codec/spans.ts'
import type { WireSpan } from '../codec/spans.ts'
import type { Span } from '../graph/graph.ts'
import { completed } from '../graph/versions.ts'
import type { Dot } from '../kernel/dot.ts'
import { collectSpans, dotsOf } from './collect.ts'
import { encodeSpans } from './encode.ts'
import type { Doc, Version } from './doc.ts'
import { missingFor } from './receive.ts'
import { withoutFloor } from './without-floor.ts'
import { includes } from './versions.ts'

/** The events of an update, without a look at what they do. Throws `NotCanonical`. */
export function spansIn(update: Uint8Array): readonly WireSpan[] {
  return decoding(() => {
    const reader = new ByteReader(update)
    reader.u8()
    if (reader.u8() !== 0) throw notCanonical('a whole document where an update is due')
    return readSpans(reader)
  })
}

/** Whether a document has all that these events build on. Throws `HistoryCompacted` if it has forgotten their writer. */
export function hasPastOf(doc: Doc, spans: readonly WireSpan[]): boolean {
  return missingFor(doc.core.state, { spans }) === undefined
}

/** The events on which no others build. Whoever has them has everything. */
export function headsOf(doc: Doc): readonly Dot[] {
  const { graph } = doc.core.state
  return dotsOf(graph, graph.frontier)
}

/** What a version lacks, parents first; undefined if some of that is forgotten. */
export function spansLackedBy(doc: Doc, version: Version): Span[] | undefined {
  const { graph } = doc.core.state
  const known = completed(graph, version)
  return includes(known, doc.settledAt) ? [...graph.spansSince(known)] : undefined
}

/** The events `[from, upTo)` of one writer. */
export function spansOfWriter(doc: Doc, rid: number, from: number, upTo: number): Span[] {
  const { graph } = doc.core.state
  return [...graph.spans(graph.lvOf(rid, from), graph.lvOf(rid, upTo - 1) + 1)].filter((span) => span.rid === rid)
}

/** The same, as an update names them. */
export function wireSpansOf(doc: Doc, rid: number, from: number, upTo: number): readonly WireSpan[] {
  return collectSpans(doc.core.state.graph, spansOfWriter(doc, rid, from, upTo))
}

/** Whether one of these events was made without all that lies below a floor. */
export type FloorCheck = (spans: readonly WireSpan[]) => boolean

/** The floor of a document, for copies that still have the history below it. */
export function floorOf(doc: Doc): FloorCheck {
  const { graph } = doc.core.state
  const counts = doc.settledAt
  const heads = dotsOf(graph, graph.frontierOf(counts))
  const countOf = (rid: number): number => counts.get(rid) ?? 0
  return (spans) => withoutFloor(spans, heads, { floorOf: countOf, nextSeq: countOf }) !== undefined
}

/** An update with the first of these events: all, or a part that takes at most so many bytes, but at least one. */
export function updateOfSpans(doc: Doc, all: readonly Span[], bytesMax: number = Infinity): Uint8Array {
  const { state } = doc.core
  for (let eventsMax = bytesMax; ;) {
    const spans: Span[] = []
    let events = 0
    for (const span of all) {
      const length = Math.min(span.length, eventsMax - events)
      if (length === 0) break
      spans.push({ ...span, length })
      events += length
    }
    const update = encodeSpans(state, collectSpans(state.graph, spans), undefined)
    if (update.length <= bytesMax || events <= 1) return update
    eventsMax = Math.max(1, Math.floor((0.8 * events * bytesMax) / update.length))
  }
}
