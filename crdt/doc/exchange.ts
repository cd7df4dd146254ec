/** Functions for peer-to-peer sync of documents: find the events that a peer lacks, and encode them within a size limit. */
import { ByteReader } from '../../base/index.ts'
import { decoding } from '../codec/errors.ts'
import type { FrontierRecord } from '../codec/snapshot.ts'
import type { WireSpan } from '../codec/spans.ts'
import { readVersion, snapshotVersion } from '../codec/update.ts'
import type { Span } from '../graph/graph.ts'
import { completed } from '../graph/versions.ts'
import type { Dot } from '../kernel/dot.ts'
import { collectSpans, dotsOf } from './collect-spans.ts'
import { encodeSpans } from './encode.ts'
import type { Doc, Version } from './doc.ts'
import { openEnvelope } from './envelope.ts'
import { missingFor } from './receive.ts'
import { firstConcurrentEvent } from './frontier-check.ts'
import { readFrontier } from './snapshot.ts'
import { includes } from './versions.ts'

/**
 * Whether a document has all dependencies of these events. Throws `HistoryCompacted` if it has dropped their writer's
 * event count.
 */
export function hasPastOf(doc: Doc, spans: readonly WireSpan[]): boolean {
  return missingFor(doc.core.state, { spans }) === undefined
}

/** Returns the heads: the events without children. A replica that has them has every event. */
export function headsOf(doc: Doc): readonly Dot[] {
  const { graph } = doc.core.state
  return dotsOf(graph, graph.frontier)
}

/** Returns the events that a version lacks, parents first; undefined if some have been discarded. */
export function spansLackedBy(doc: Doc, version: Version): Span[] | undefined {
  const { graph } = doc.core.state
  const known = completed(graph, version)
  return includes(known, doc.settledAt) ? [...graph.spansSince(known)] : undefined
}

/** The events `[from, upTo)` of one writer. */
export function spansOfWriter(doc: Doc, rid: number, from: number, upTo: number): Span[] {
  return [...doc.core.state.graph.spansOfReplica(rid, from, upTo)]
}

/** As {@link spansOfWriter}, in the form that updates use. */
export function wireSpansOf(doc: Doc, rid: number, from: number, upTo: number): readonly WireSpan[] {
  return collectSpans(doc.core.state.graph, spansOfWriter(doc, rid, from, upTo))
}

/** Tests whether any of these events was made without having seen a compaction frontier. */
export type FrontierCheck = (spans: readonly WireSpan[]) => boolean

/** Returns the check for a document's compaction frontier, for use by copies that still have the older history. */
export function frontierCheckOf(doc: Doc): FrontierCheck {
  return frontierCheck(doc.core.state.graph.ground)
}

/**
 * As {@link frontierCheckOf} for the bytes of `Doc.encode`, of which it reads only the beginning. No bytes stand for a new
 * document. Throws `NotCanonical` or `UnsupportedFormat`.
 */
export function frontierCheckIn(document: Uint8Array): FrontierCheck {
  if (document.length === 0) return frontierCheck(undefined)
  return decoding(() => {
    const reader = new ByteReader(openEnvelope(document, undefined))
    if (readVersion(reader) !== snapshotVersion) return frontierCheck(undefined)
    // The flags of the update come before its snapshot.
    reader.u8()
    return frontierCheck(readFrontier(reader.blob()))
  })
}

function frontierCheck(frontier: FrontierRecord | undefined): FrontierCheck {
  if (frontier === undefined) return () => false
  const { counts, heads } = frontier
  const countOf = (rid: number): number => counts.get(rid) ?? 0
  return (spans) => firstConcurrentEvent(spans, heads, { floorOf: countOf, nextSeq: countOf }) !== undefined
}

/** Encodes these events, or a prefix of them that fits into `bytesMax`, but at least one event. */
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
    const update = encodeSpans(state, collectSpans(state.graph, spans))
    if (update.length <= bytesMax || events <= 1) return update
    eventsMax = Math.max(1, Math.floor((0.8 * events * bytesMax) / update.length))
  }
}
