/** The note of `nitrostate status` on read leases. */
import type { NodeStatus } from '../api/index.ts'

/** Says nothing while no member holds a lease, since every election with a member missing adds to the wait too. */
export function readLeaseNotes(statuses: readonly NodeStatus[]): readonly string[] {
  const holders = [...new Set(statuses.flatMap(({ readLeases }) => readLeases?.holders ?? []))].toSorted()
  if (holders.length === 0) return []
  const note = `Read leases are held by ${holders.join(', ')}.`
  const leader = statuses.find(({ role }) => role === 'leader')
  const waitedMs = leader?.readLeases?.waitedMs ?? 0
  if (leader === undefined || waitedMs === 0) return [note]
  return [`${note} Since ${leader.name} started, its writes have waited ${(waitedMs / 1000).toFixed(3)}s for holders.`]
}
