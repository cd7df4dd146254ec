/**
 * Which keys are attached to which lease: the index from a lease to its keys.
 *
 * The index is derived from the current records, which name their lease, so the index itself is neither stored nor hashed. The order
 * within a set is the order of attaching, which differs after a restart: code that acts on the keys sorts them first.
 */
const none: ReadonlySet<string> = new Set()

export class LeaseKeys {
  private readonly byLease = new Map<number, Set<string>>()

  /** Moves a key from the lease `from` to the lease `to`; 0 is no lease. */
  move(key: string, from: number, to: number): void {
    if (from === to) return
    if (from !== 0) {
      const keys = this.byLease.get(from)
      keys?.delete(key)
      if (keys?.size === 0) this.byLease.delete(from)
    }
    if (to === 0) return
    const keys = this.byLease.get(to)
    if (keys === undefined) this.byLease.set(to, new Set([key]))
    else keys.add(key)
  }

  count(lease: number): number {
    return this.byLease.get(lease)?.size ?? 0
  }

  has(lease: number, key: string): boolean {
    return this.byLease.get(lease)?.has(key) === true
  }

  every(lease: number, holds: (key: string) => boolean): boolean {
    for (const key of this.byLease.get(lease) ?? none) if (!holds(key)) return false
    return true
  }

  /** A lease's keys in byte order. */
  sorted(lease: number): string[] {
    return [...(this.byLease.get(lease) ?? none)].sort()
  }

  /** Every lease that has keys, in no particular order. */
  leases(): Iterable<number> {
    return this.byLease.keys()
  }
}
