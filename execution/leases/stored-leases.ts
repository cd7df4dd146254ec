/** All leases that have not been swept, with their hash and the changes that the next flush must write. */
import { addHash, subtractHash } from '../../base/index.ts'
import type { Hash128, KvChange } from '../../base/index.ts'
import { damaged } from '../keys/record.ts'
import type { Lease, LeaseKind } from './lease.ts'
import { decodeLease, encodeLease, hashLease, leaseKey } from './lease-record.ts'
import { LeaseTable } from './lease-table.ts'

/** Bytes that a lease adds to what the next flush writes. */
const recordBytes = 48

export class StoredLeases {
  readonly ordinary: LeaseTable = new LeaseTable('ordinary')
  readonly automatic: LeaseTable = new LeaseTable('automatic')
  readonly emptied: LeaseTable = new LeaseTable('emptied')
  readonly orphaned: LeaseTable = new LeaseTable('orphaned')
  /** The sum of the hashes of all leases. */
  readonly sum: Hash128 = new Uint32Array(4)
  private readonly changedIds = new Set<number>()

  get size(): number {
    return this.ordinary.size + this.automatic.size + this.emptied.size + this.orphaned.size
  }

  /** The memory outside the heap. */
  get bytes(): number {
    return this.ordinary.bytes + this.automatic.bytes + this.emptied.bytes + this.orphaned.bytes
  }

  /** Roughly what the next seal will write, in bytes. */
  get dirtyBytes(): number {
    return recordBytes * this.changedIds.size
  }

  has(id: number): boolean {
    return this.ordinary.has(id) || this.automatic.has(id) || this.emptied.has(id) || this.orphaned.has(id)
  }

  get(id: number): Lease | undefined {
    return this.ordinary.get(id) ?? this.automatic.get(id) ?? this.emptied.get(id) ?? this.orphaned.get(id)
  }

  add(lease: Lease): void {
    this.insert(lease)
    this.changedIds.add(lease.id)
  }

  remove(lease: Lease): void {
    this[lease.kind].remove(lease.id)
    subtractHash(this.sum, hashLease(lease))
    this.changedIds.add(lease.id)
  }

  change(lease: Lease, kind: Lease['kind'], deadline: number, fullDeadline = 0): void {
    this.remove(lease)
    const { id, ttlMs, owner, isImported } = lease
    this.insert({ kind, id, ttlMs, deadline, fullDeadline, owner, isImported })
  }

  /** Moves a lease between the automatic and the orphaned ones, which changes neither its record nor its hash. */
  setOrphaned(id: number, isOrphaned: boolean): void {
    const from = isOrphaned ? this.automatic : this.orphaned
    const lease = from.get(id)
    if (lease === undefined) return
    from.remove(id)
    this[isOrphaned ? 'orphaned' : 'automatic'].add(lease)
  }

  /** The `limit` smallest ids above `after` of the leases that end after the time of their kind, ascending. */
  ids(timeOf: (kind: LeaseKind) => number, after: number, limit: number): Float64Array {
    const found = new Float64Array(Math.min(this.size, 2 * limit))
    let count = 0
    let highest = Infinity
    const visit = (id: number): void => {
      if (id <= after || id > highest) return
      if (count === found.length) {
        highest = found.sort()[limit - 1] as number
        count = limit
      }
      found[count++] = id
    }
    for (const kind of ['ordinary', 'automatic', 'emptied', 'orphaned'] as const)
      this[kind].visitIds(timeOf(kind), visit)
    return found.subarray(0, count).sort().subarray(0, limit)
  }

  /** Returns the database writes for all changes since the last call. */
  seal(): KvChange[] {
    const changes: KvChange[] = []
    for (const id of this.changedIds) {
      const lease = this.get(id)
      changes.push({ key: leaseKey(id), value: lease && encodeLease(lease) })
    }
    this.changedIds.clear()
    return changes
  }

  /** Loads a stored lease. Throws `StateDamaged`. */
  load(key: Uint8Array, value: Uint8Array): void {
    const lease = decodeLease(key, value)
    if (this.has(lease.id)) throw damaged('a lease is stored twice')
    this.insert(lease)
  }

  private insert(lease: Lease): void {
    this[lease.kind].add(lease)
    addHash(this.sum, hashLease(lease))
  }
}
