/**
 * Gives a cluster that was restored from a backup the committed changes that only devices still have. They become pending
 * again under their own event ids, so they take effect once however many devices send them.
 */
import type { Doc } from '../../../crdt/index.ts'
import { spansLackedBy, updateOfSpans } from '../../../crdt/internal.ts'
import type { CommitPipeline } from '../commit-pipeline.ts'
import { newWriter } from '../pending-changes.ts'
import { spansRestore } from '../restore-gap.ts'
import { markShared } from '../shared-changes.ts'

/** Whether a cluster that is at `revision` may have been restored since the working copy last followed it. */
export function mayBeRestored({ created, parts, isOfOtherCluster }: CommitPipeline, revision: number): boolean {
  const reached = parts.owner.revision()
  return created !== 0 && (isOfOtherCluster || (reached > 0 && spansRestore(reached, revision)))
}

/**
 * Puts the committed events that `log` lacks at the front of the queue. Returns `compacted` if the working copy no longer
 * has them as events.
 */
export function requeueLost(pipeline: CommitPipeline, log: Doc): 'requeued' | 'none' | 'compacted' {
  const { changes, copy, parts } = pipeline
  const committed = changes.anchoredVersion(copy.doc)
  const spans = spansLackedBy(copy.doc, log.version())?.flatMap((span) => {
    const length = Math.min(span.length, (committed.get(span.rid) ?? 0) - span.seq)
    return length > 0 ? { ...span, length } : []
  })
  if (spans === undefined) return 'compacted'
  if (spans.length === 0) return 'none'
  const update = updateOfSpans(copy.doc, spans)
  const bytesEach = update.length / spans.reduce((sum, { length }) => sum + length, 0)
  const writers = new Map([pipeline.writer, ...changes.writers()].map((writer) => [writer.replica, writer]))
  const later = changes.all
  changes.clear()
  for (const { rid, seq: from, length } of spans) {
    const writer = writers.get(rid) ?? { ...newWriter(rid), anchored: from, isForeign: true }
    writers.set(rid, writer)
    writer.anchored = Math.min(writer.anchored, from)
    markShared(writer, Math.max(writer.shared, from + length))
    const bytes = Math.ceil(bytesEach * length)
    changes.add({ writer, from, upTo: from + length, bytes, update: undefined, receipts: [], isInitial: false })
  }
  for (const change of later) changes.add(change)
  pipeline.hasRequeued = true
  parts.journal?.addShared(update)
  pipeline.sender.wake()
  return 'requeued'
}
