/** One lease, which expires when its time reaches its deadline. Its keys are in `keys/lease-keys.ts`. */

/**
 * - `ordinary`: somebody has asked for it, and it counts against the limit `leases`.
 * - `automatic`: a put with a time to live has made it. Only quotas and memory bound these.
 * - `emptied`: an automatic one whose last key was rewritten. It ends soon, and counts against nothing.
 * - `orphaned`: an automatic one whose last key was deleted. It keeps its deadline, so that the key can be put back, unless
 *   a shortage ends it. It is stored as an automatic one.
 */
export type LeaseKind = 'ordinary' | 'automatic' | 'emptied' | 'orphaned'

export interface Lease {
  readonly kind: LeaseKind
  readonly id: number
  /** Time to live, in ms of log time. */
  readonly ttlMs: number
  /** When the lease expires: in log time if it is ordinary, and otherwise in log time plus downtime. */
  readonly deadline: number
  /** The deadline that an emptied lease gets back with a key; 0 for the other kinds. */
  readonly fullDeadline: number
  /** The user whose signed command granted the lease, as latin1; empty for any other lease. */
  readonly owner: string
  /** Whether it came from etcd. Such a lease is ordinary and has no owner. */
  readonly isImported: boolean
}
