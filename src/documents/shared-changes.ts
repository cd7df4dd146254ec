/**
 * Tracks shared changes: document changes that reached peers before they were committed. Any of those peers may commit
 * them, and the log deduplicates by event id. So a shared change must keep its ids. It is rebased only if it can never
 * be committed as it is (`rebase.ts`).
 */
import { isNitroError } from '../../base/index.ts'
import type { Doc, Span } from '../../crdt/index.ts'
import {
  Substitutes,
  frontierCheckOf,
  hasPastOf,
  spansIn,
  spansOfWriter,
  updateOfSpans,
  wireSpansOf,
} from '../../crdt/internal.ts'
import type { CommitPipeline } from './commit-pipeline.ts'
import { StoredChanges } from './offline/stored-changes.ts'
import { newWriter, rangeOf } from './pending-changes.ts'
import type { PendingChange, Writer } from './pending-changes.ts'

export function isShared({ writer, from }: PendingChange): boolean {
  return from < writer.shared
}

export function countOf(doc: Doc, writer: number): number {
  return doc.core.state.graph.nextSeq(writer)
}

/** Whether `log` lacks events of a writer in `old` below `upTo`, and can never take them because it has compacted their past. */
export function isVoid(old: Doc, { replica, anchored }: Writer, upTo: number, log: Doc): boolean {
  const from = Math.max(anchored, countOf(log, replica))
  return from < upTo && frontierCheckOf(log)(wireSpansOf(old, replica, from, upTo))
}

/** Records that peers may have the writer's events below this number. */
export function markShared(writer: Writer, upTo: number): void {
  writer.shared = upTo
  writer.sent = Math.max(writer.sent, upTo)
}

/**
 * The part of `spans`, which come parents first, that peers may get. Events that are not marked as shared yet are held back,
 * and so are those of other writers that build on them.
 */
export function sharedPartOf(doc: Doc, spans: readonly Span[], writers: readonly Writer[]): Span[] {
  const { graph } = doc.core.state
  const ends = new Map(writers.map(({ replica, anchored, shared }) => [replica, Math.max(anchored, shared)]))
  const heldBack: number[] = []
  return spans.flatMap((span) => {
    if (heldBack.some((lv) => graph.includes([span.lv], lv))) return []
    const length = Math.max(0, Math.min(span.length, (ends.get(span.rid) ?? Infinity) - span.seq))
    if (length < span.length) heldBack.push(span.lv + length)
    return length > 0 ? { ...span, length } : []
  })
}

/**
 * Applies updates that may be uncommitted. Their new events become pending, and count as foreign unless the writer is
 * known to be local. `taken` runs before the application is notified, and so before it can build on them. Throws as
 * `Doc.apply`.
 */
export function takeShared(
  { copy, changes }: CommitPipeline,
  updates: readonly Uint8Array[],
  origin: 'local' | 'remote',
  taken: () => void,
): void {
  const { graph } = copy.doc.core.state
  const before = graph.length
  copy.apply(updates, origin, () => {
    const bytesEach = updates.reduce((sum, { length }) => sum + length, 0) / (graph.length - before)
    const writers = new Map(changes.writers().map((writer) => [writer.replica, writer]))
    const stored = origin === 'local' ? new StoredChanges(updates) : undefined
    for (const span of graph.spans(before, graph.length)) {
      const range = sharedRange(writers, span, Math.ceil(bytesEach * span.length))
      for (const change of stored?.divide(range) ?? [range]) changes.add(change)
    }
    taken()
  })
}

/** Whether updates have changes that `doc` has under other ids, because one of the two has them rebased. */
export function hasRival(doc: Doc, updates: readonly Uint8Array[]): boolean {
  return Substitutes.of(doc).rivalsOf(updates).length > 0
}

/** Applies a peer's update to a copy that is being rebuilt, and appends its new events to the changes that were `kept`. */
export function keepForeign(doc: Doc, bytes: Uint8Array, kept: KeptChange[]): void {
  const { graph } = doc.core.state
  const before = graph.length
  const writers = new Map(kept.map(({ writer }) => [writer.replica, writer]))
  doc.load([bytes])
  for (const span of graph.spans(before, graph.length)) {
    const update = updateOfSpans(doc, [span])
    kept.push({ ...sharedRange(writers, span, update.length), update })
  }
}

/** A span as a shared change. A writer that is not among `writers` is added as a foreign one. */
export function sharedRange(
  writers: Map<number, Writer>,
  { rid, seq: from, length }: { readonly rid: number; readonly seq: number; readonly length: number },
  bytes: number,
): PendingChange {
  const writer = writers.get(rid) ?? { ...newWriter(rid), anchored: from, isForeign: true }
  writers.set(rid, writer)
  markShared(writer, from + length)
  return { ...rangeOf(writer, from + length, bytes), from }
}

/** A change that keeps its event ids in a rebuilt copy. */
export type KeptChange = PendingChange & { readonly update: Uint8Array }

/**
 * Applies to `log` the changes of `old` that it lacks and can accept unmodified. Returns a map from each of them to its
 * new queue entry.
 */
export function keepShared(old: Doc, changes: readonly PendingChange[], log: Doc): Map<PendingChange, KeptChange> {
  const kept = new Map<PendingChange, KeptChange>()
  const writers = new Map<Writer, Writer>()
  for (const change of changes) {
    const { replica, isForeign } = change.writer
    const from = countOf(log, replica)
    if (from < change.from || from >= change.upTo) continue
    const update = updateOfSpans(old, spansOfWriter(old, replica, from, change.upTo))
    try {
      if (!hasPastOf(log, spansIn(update)) || hasRival(log, [update])) continue
      log.load([update])
    } catch (error) {
      if (isNitroError(error)) continue
      throw error
    }
    const writer = writers.get(change.writer) ?? { ...newWriter(replica), anchored: from, isForeign }
    writers.set(change.writer, writer)
    markShared(writer, change.upTo)
    kept.set(change, { ...change, writer, from, update })
  }
  return kept
}
