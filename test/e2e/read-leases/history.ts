/** What the replicas of the scenario `read-leases` have seen, and the search for stale reads in it. */

/** A request that has succeeded, or an event of a watch. Times are by the system's one monotonic clock. */
export interface Sighting {
  readonly replica: number
  readonly kind: 'leased' | 'write' | 'other'
  /** Each replica writes the key with its own number. */
  readonly key: number
  readonly revision: number
  readonly beganMs: number
  readonly endedMs: number
}

/** The leased reads from the position `from` on that began after some replica had seen a later revision of their key. */
export function staleReads(history: readonly Sighting[], from: number): Sighting[] {
  const byEnd = history.toSorted((a, b) => a.endedMs - b.endedMs)
  const reads = history.slice(from).filter(({ kind }) => kind === 'leased')
  const newest: number[] = []
  let next = 0
  return reads
    .toSorted((a, b) => a.beganMs - b.beganMs)
    .filter((read) => {
      for (; byEnd[next]?.endedMs < read.beganMs; next++) {
        const { key, revision } = byEnd[next]
        newest[key] = Math.max(newest[key] ?? 0, revision)
      }
      return read.revision < newest[read.key]
    })
}
