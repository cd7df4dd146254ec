/** The in-memory state of one lease, which expires when log time reaches its deadline. */
import type { Hash128 } from '../../base/index.ts'

/** A lease of the machine. Its keys are in `lease-keys.ts`. */
export class Lease {
  readonly id: number
  /** Time to live, in ms of log time. */
  readonly ttlMs: number
  /** The user whose signed command granted the lease, as latin1; empty for any other lease. */
  readonly owner: string
  /** The log time at which the lease expires. It never decreases. */
  deadline: number
  /** Its index in the deadline heap, or -1 once it has ended. */
  heapAt = -1
  /** The hash of its stored record, as last computed. */
  readonly hash: Hash128 = new Uint32Array(4)
  /** Whether the hash must be computed again. */
  isStale = false
  /** Whether the next seal must write the record. */
  isDirty = false

  constructor(id: number, ttlMs: number, deadline: number, owner = '') {
    this.owner = owner
    this.id = id
    this.ttlMs = ttlMs
    this.deadline = deadline
  }

  /** Whether the lease has been neither revoked nor swept. It may be overdue. */
  get isOpen(): boolean {
    return this.heapAt >= 0
  }
}
