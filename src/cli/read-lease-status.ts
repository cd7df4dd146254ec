/** The note of `nitrostate status` on read leases. */
import type { NodeStatus } from '../api/index.ts'

/** Says nothing while no member holds a lease, since every election with a member missing adds to the wait too. */
export function readLeaseNotes(statuses: readonly NodeStatus[]): readonly string[] {
  const holders = [...new Set(statuses.flatMap(({ readLeases }) => readLeases?.holders ?? []))].toSorted()
  if (holders.length === 0) return []
  const leader = statuses.find(({ role }) => role === 'leader')
  // A follower knows only of its own lease.
  if (leader === undefined)
    return [`Read leases are held by at least ${holders.join(', ')}. The leader knows all holders.`]
  const note = `Read leases are held by ${holders.join(', ')}.`
  const waitedMs = leader.readLeases?.waitedMs ?? 0
  if (waitedMs === 0) return [note]
  return [`${note} Since ${leader.name} started, its writes have waited ${(waitedMs / 1000).toFixed(3)}s for holders.`]
}
