/**
 * Lets devices that have rebased the same changes go on working together without the cluster. The one whose substitute has
 * the higher id takes the other's, and rebases the rest onto it. The log accepts only one of them in any case.
 */
import { Substitutes, hasPastOf, spansIn } from '../../../crdt/internal.ts'
import type { CommitPipeline } from '../commit-pipeline.ts'
import { openState } from '../log.ts'
import { committedStateOf, rebuildCopy } from '../recovery.ts'
import { hasRival, isShared, keepShared } from '../shared-changes.ts'

/** Rebuilds the working copy with a peer's update if that wins, and returns whether it did. Throws as `Doc.apply`. */
export function giveWay(pipeline: CommitPipeline, update: Uint8Array): boolean {
  const { copy, changes } = pipeline
  const records = Substitutes.of(copy.doc)
  const rivals = records.rivalsOf([update])
  const losers = new Set(rivals.map(([, ours]) => ours))
  const areSubstitutes = rivals.every(([theirs, ours]) => (records.get(ours)?.origin ?? theirs) !== theirs)
  if (!areSubstitutes || Math.min(...rivals.map(([theirs]) => theirs)) >= Math.min(...losers)) return false
  const state = committedStateOf(pipeline)
  const doc = openState(state, { replica: 0 })
  const rest = changes.all.filter((change) => isShared(change) && !losers.has(change.writer.replica))
  keepShared(copy.doc, rest, doc)
  if (!hasPastOf(doc, spansIn(update)) || hasRival(doc, [update])) return false
  rebuildCopy(pipeline, state, { rival: { update, losers } })
  return true
}
