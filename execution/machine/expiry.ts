/** Ends whatever is due at the start of an entry: leases, and grants with a longest holding time. */
import type { Leases } from '../leases/leases.ts'
import type { MachineLimits } from '../format/limits.ts'
import type { Sync } from '../sync/sync.ts'
import type { Parts } from './parts.ts'

/**
 * Ends the leases and grants that are due, in the order of deadlines, leases before grants: as many of them, and with as many keys, as
 * one entry may end. Then grants the resources that have become free.
 */
export function expire(leases: Leases, sync: Sync, limits: MachineLimits): void {
  let ends = limits.leaseExpiriesPerEntry
  let keys = limits.transactionKeys
  while (ends > 0 && keys > 0) {
    const lease = leases.nextDeadline ?? Number.POSITIVE_INFINITY
    const grant = sync.nextDeadline ?? Number.POSITIVE_INFINITY
    if (Math.min(lease, grant) > leases.logTime) break
    ends--
    keys -= lease <= grant ? leases.endFirst() : sync.endFirst()
  }
  sync.settle()
}

/** The earliest log time at which a lease or a grant is due, or a module takes force. */
export function nextDeadline({ leases, sync, modules }: Parts): number | undefined {
  const next = Math.min(
    leases.nextDeadline ?? Infinity,
    sync.nextDeadline ?? Infinity,
    modules.nextSwitch(leases.logTime),
  )
  return next === Infinity ? undefined : next
}
