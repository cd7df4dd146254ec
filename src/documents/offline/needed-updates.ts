/**
 * Finds the updates of other journals on which a journal builds. Only those may be loaded with it: two tabs can have stored the same
 * change in different rebased forms, and no document takes both.
 */
import { isNitroError } from '../../../base/index.ts'
import type { Doc } from '../../../crdt/index.ts'
import { spansIn } from '../../../crdt/internal.ts'
import { countOf } from '../shared-changes.ts'

/** Returns those of the `others`, in their order, that `doc` needs before it can apply `updates`. */
export function neededUpdates(doc: Doc, updates: readonly Uint8Array[], others: readonly Uint8Array[]): Uint8Array[] {
  const counts = new Map<number, number>()
  const countWithOwn = (writer: number): number => counts.get(writer) ?? countOf(doc, writer)
  for (const { rid, seq, length } of updates.flatMap(readableSpans))
    if (seq <= countWithOwn(rid)) counts.set(rid, Math.max(countWithOwn(rid), seq + length))
  /** By writer, the updates with further events of it. The one with the earliest event is last. */
  const sources = new Map<number, { readonly seq: number; readonly update: Uint8Array }[]>()
  for (const update of others) {
    for (const { rid, seq, length } of readableSpans(update)) {
      if (seq + length <= countWithOwn(rid)) continue
      if (!sources.has(rid)) sources.set(rid, [])
      sources.get(rid)?.push({ seq: Math.max(seq, countWithOwn(rid)), update })
    }
  }
  for (const ofWriter of sources.values()) ofWriter.sort((a, b) => b.seq - a.seq)
  // The loop also visits the updates that it adds.
  const needed = new Set(updates)
  for (const update of needed) {
    for (const { rid, seq } of readableSpans(update).flatMap(({ parents }) => parents)) {
      const ofWriter = sources.get(rid) ?? []
      for (let next = ofWriter.at(-1); next !== undefined && next.seq <= seq; next = ofWriter.at(-1)) {
        needed.add(next.update)
        ofWriter.pop()
      }
    }
  }
  return others.filter((update) => needed.has(update))
}

/** A damaged journal must not keep the others from being read. */
function readableSpans(update: Uint8Array): ReturnType<typeof spansIn> {
  try {
    return spansIn(update)
  } catch (error) {
    if (isNitroError(error)) return []
    throw error
  }
}
