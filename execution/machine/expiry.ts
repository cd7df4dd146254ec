/** Expires leases and time-limited lock grants at the start of each log entry. */
import type { Leases } from '../leases/leases.ts'
import type { MachineLimits } from '../format/limits.ts'
import type { Sync } from '../sync/sync.ts'
import type { MachineParts } from './parts.ts'

/**
 * Expires the due leases and grants in deadline order, leases first on a tie, up to the per-entry limits on expiries
 * and keys. Then grants the freed resources to their waiters.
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

/** The earliest log time at which a lease or grant expires or a deployed module becomes active. */
export function nextDeadline({ leases, sync, modules }: MachineParts): number | undefined {
  const next = Math.min(
    leases.nextDeadline ?? Infinity,
    sync.nextDeadline ?? Infinity,
    modules.nextSwitch(leases.logTime),
  )
  return next === Infinity ? undefined : next
}
