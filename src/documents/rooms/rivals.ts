/**
 * Lets devices that have rebased the same changes go on working together without the cluster. The one whose substitute has
 * the higher id takes the other's, and rebases the rest onto it. The log accepts only one of them in any case.
 */
import { Substitutes, hasPastOf, paddingWriters, spansIn } from '../../../crdt/internal.ts'
import type { CommitPipeline } from '../commit-pipeline.ts'
import { openState } from '../log.ts'
import type { Writer } from '../pending-changes.ts'
import { committedStateOf, rebuildCopy } from '../recovery.ts'
import { hasRival, isShared, keepShared } from '../shared-changes.ts'

/** Rebuilds the working copy with a peer's update if that wins, and returns whether it did. Throws as `Doc.apply`. */
export function giveWay(pipeline: CommitPipeline, update: Uint8Array): boolean {
  const { copy, changes } = pipeline
  const records = Substitutes.of(copy.doc)
  const rivals = records.rivalsOf([update])
  const losers = new Set(rivals.map(([, ours]) => ours))
  const areSubstitutes = rivals.every(([theirs, ours]) => (records.get(ours)?.origin ?? theirs) !== theirs)
  const wins = Math.min(...rivals.map(([theirs]) => theirs)) < Math.min(...losers)
  if (!areSubstitutes || !wins) return false
  const state = committedStateOf(pipeline)
  const doc = openState(state, { replica: 0 })
  const rest = changes.all.filter((change) => isShared(change) && !losers.has(change.writer.replica))
  const kept = keepShared(copy.doc, rest, doc)
  // A writer outside the mesh has built on our substitute, so the log has that. Its changes could not be rebased either.
  const inMesh = paddingWriters(copy.doc.core.state)
  const isOutside = ({ replica, isForeign }: Writer): boolean =>
    isForeign && !inMesh.has(replica) && records.get(replica) === undefined
  if (rest.some((change) => !kept.has(change) && isOutside(change.writer))) return false
  if (!hasPastOf(doc, spansIn(update)) || hasRival(doc, [update])) return false
  rebuildCopy(pipeline, state, { rival: { update, losers } })
  return true
}
