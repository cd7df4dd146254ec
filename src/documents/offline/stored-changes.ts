/**
 * Finds the calls of `change` among the events of a journal, which has one update for each. Without their borders, the
 * refusal of one change would take its neighbours with it.
 */
import { spansIn } from '../../../crdt/internal.ts'
import type { PendingChange } from '../pending-changes.ts'

export class StoredChanges {
  /** By writer: where its updates end, in descending order, and its share of their lengths. */
  private readonly ends = new Map<number, (readonly [upTo: number, bytes: number])[]>()

  constructor(updates: readonly Uint8Array[]) {
    const lengths = new Map<number, Map<number, number>>()
    for (const update of updates) {
      const lastEnds = new Map(spansIn(update).map(({ rid, seq, length }) => [rid, seq + length]))
      for (const [rid, upTo] of lastEnds) {
        const ofWriter = lengths.get(rid) ?? new Map<number, number>()
        // A committed update that repeats a change is stored after it.
        if (!ofWriter.has(upTo)) ofWriter.set(upTo, Math.ceil(update.length / lastEnds.size))
        lengths.set(rid, ofWriter)
      }
    }
    for (const [rid, ofWriter] of lengths)
      this.ends.set(
        rid,
        [...ofWriter].sort(([a], [b]) => b - a),
      )
  }

  /** Divides a range of events into its changes. The ranges of one writer must come in ascending order. */
  divide(range: PendingChange): PendingChange[] {
    const ends = this.ends.get(range.writer.replica) ?? []
    const changes: PendingChange[] = []
    let { from } = range
    for (let next = ends.at(-1); next !== undefined && next[0] <= range.upTo; next = ends.at(-1)) {
      const [upTo, bytes] = next
      ends.pop()
      if (upTo > from) changes.push({ ...range, from, upTo, bytes, update: undefined, whole: { valueBytes: 0 } })
      from = Math.max(from, upTo)
    }
    if (from === range.upTo) return changes
    const bytes = Math.ceil((range.bytes * (range.upTo - from)) / (range.upTo - range.from))
    return [...changes, { ...range, from, bytes, update: undefined }]
  }
}
