/**
 * The lease operations of a user program's transaction. Like its key changes, they are buffered until the transaction
 * commits.
 */
import { NitroError } from '../../base/index.ts'
import type { ByteReader, ByteWriter } from '../../base/index.ts'
import { leaseExists, renewalMs } from '../leases/leases.ts'
import type { Leases } from '../leases/leases.ts'
import type { MachineLimits } from '../format/limits.ts'
import type { LeaseInfo, LeaseTransaction } from './program.ts'

/** The transaction that lease changes belong to, which knows the keys of the leases. */
export interface LeaseOwner {
  /** Throws when the transaction has ended. */
  mustBeOpen(): void
  /** Deletes every key that is attached to the lease, as part of the transaction. */
  deleteKeysOf(lease: number): void
}

/** Pending changes over the machine's leases. */
export class TransactionLeases implements LeaseTransaction {
  private readonly leases: Leases
  private readonly limits: MachineLimits
  private readonly owner: LeaseOwner
  private readonly granted = new Map<number, number>()
  /** Those of `granted` that puts have made. */
  private readonly automatic = new Set<number>()
  private readonly renewed = new Set<number>()
  private readonly ended = new Set<number>()
  private endedOrdinary = 0
  private counter: number

  constructor(leases: Leases, limits: MachineLimits, owner: LeaseOwner) {
    this.leases = leases
    this.limits = limits
    this.owner = owner
    this.counter = leases.counter
  }

  /** How many more leases count against quotas after the commit, apart from the automatic ones that end. */
  get added(): number {
    return this.granted.size - this.endedOrdinary
  }

  get(id: number): LeaseInfo | undefined {
    this.owner.mustBeOpen()
    const ttlMs = this.granted.get(id)
    if (ttlMs !== undefined) return { id, ttlMs, remainingMs: ttlMs }
    const lease = this.ended.has(id) ? undefined : this.leases.find(id)
    if (lease === undefined) return undefined
    const remainingMs = this.renewed.has(id) ? renewalMs(lease) : lease.deadline - this.leases.timeOf(lease.kind)
    return { id, ttlMs: lease.ttlMs, remainingMs }
  }

  grant(ttlMs: number, id = 0): number {
    if (!Number.isSafeInteger(id) || id < 0) throw new NitroError('InvalidArgument', `a lease can't have the id ${id}`)
    const granted = this.leases.ttlOf(ttlMs)
    if (id !== 0 && this.get(id) !== undefined) throw leaseExists(id)
    this.owner.mustBeOpen()
    if (id !== 0 && this.leases.has(id) && !this.ended.has(id)) this.end(id)
    const countMax = Math.min(this.limits.leases, this.leases.countMax)
    if (this.leases.stored.ordinary.size + this.added - this.automatic.size >= countMax) throw tooManyLeases(countMax)
    const chosen = id === 0 ? this.choose() : id
    this.granted.set(chosen, granted)
    return chosen
  }

  /** Makes the lease of a put with a time to live. Throws `InvalidArgument`, `LimitExceeded`. */
  grantAutomatic(ttlMs: number): number {
    const granted = this.leases.ttlOf(ttlMs)
    const limit = this.limits.transactionKeys
    if (this.automatic.size >= limit) {
      const details = { name: 'transactionKeys', limit }
      throw new NitroError('LimitExceeded', `a transaction has at most ${limit} puts with ttlMs`, { details })
    }
    const id = this.choose()
    this.granted.set(id, granted)
    this.automatic.add(id)
    return id
  }

  revoke(id: number): void {
    this.known(id)
    if (!this.granted.has(id)) this.leases.checkEnd(id)
    if (this.granted.has(id)) this.owner.deleteKeysOf(id)
    else this.end(id)
    this.granted.delete(id)
    this.automatic.delete(id)
  }

  keepAlive(id: number): void {
    this.checkUse(id)
    if (!this.granted.has(id)) this.renewed.add(id)
  }

  /** Throws `LeaseNotFound`, or `PermissionDenied` for a lease that the caller may not renew or attach keys to. */
  checkUse(id: number): void {
    this.known(id)
    if (!this.granted.has(id)) this.leases.checkUse(id)
  }

  /** Throws `LeaseNotFound` for a lease that this transaction doesn't see. */
  private known(id: number): void {
    if (this.get(id) === undefined) throw new NitroError('LeaseNotFound', `no lease ${id}`, { details: { lease: id } })
  }

  /** Whether this transaction made the lease, so that no stored key is attached to it. */
  isNew(id: number): boolean {
    return this.granted.has(id)
  }

  /** Applies the changes of leases; the transaction then applies the changes of keys. */
  commit(): void {
    const { leases } = this
    for (const id of this.ended) leases.forget(id)
    for (const [id, ttlMs] of this.granted) {
      if (this.automatic.has(id)) leases.grantAutomatic(ttlMs, id)
      else leases.grant(id, ttlMs)
    }
    for (const id of this.renewed) if (!this.ended.has(id)) leases.keepAlive(id)
    leases.counter = this.counter
  }

  /** After the keys are committed: lets the automatic leases end whose puts the method has overwritten. */
  endUnused(hasNoKeys: (lease: number) => boolean): void {
    for (const id of this.automatic) if (hasNoKeys(id)) this.leases.emptied(id)
  }

  /** Deletes a document whose lease was revoked. */
  endDocument(key: string, revision: number): boolean {
    return this.leases.documents?.remove(key, revision) === true
  }

  /** Writes what {@link commit} would do, as bytes that do not depend on the order in which the method did it. */
  describe(writer: ByteWriter): void {
    const ascending = (ids: Iterable<number>): number[] => [...ids].sort((a, b) => a - b)
    for (const ids of [ascending(this.ended), ascending(this.granted.keys()), ascending(this.renewed)]) {
      writer.uint(ids.length)
      for (const id of ids) {
        writer.uint(id)
        writer.uint(this.granted.get(id) ?? 0)
      }
    }
    writer.uint(this.counter)
    for (const id of this.automatic) writer.uint(id)
  }

  /** Writes all that {@link commit} needs, in the method's order. Nothing may follow it. */
  save(writer: ByteWriter): void {
    for (const ids of [this.ended, this.renewed]) {
      writer.uint(ids.size)
      for (const id of ids) writer.uint(id)
    }
    writer.uint(this.granted.size)
    for (const [id, ttlMs] of this.granted) {
      writer.uint(id)
      writer.uint(ttlMs)
    }
    writer.uint(this.counter)
    for (const id of this.automatic) writer.uint(id)
  }

  restore(reader: ByteReader): void {
    for (const ids of [this.ended, this.renewed])
      for (let left = reader.uint(); left > 0; left--) ids.add(reader.uint())
    for (let left = reader.uint(); left > 0; left--) this.granted.set(reader.uint(), reader.uint())
    this.counter = reader.uint()
    while (reader.remaining > 0) this.automatic.add(reader.uint())
    for (const id of this.ended) this.countEnd(id)
  }

  private end(id: number): void {
    this.owner.deleteKeysOf(id)
    this.ended.add(id)
    this.renewed.delete(id)
    this.countEnd(id)
  }

  private countEnd(id: number): void {
    if (this.leases.stored.ordinary.get(id) !== undefined) this.endedOrdinary++
  }

  private choose(): number {
    this.counter = this.leases.nextId(this.counter, (id) => this.granted.has(id))
    return this.counter
  }
}

function tooManyLeases(limit: number): NitroError {
  return new NitroError('LimitExceeded', `leases: at most ${limit}`, { details: { name: 'leases', limit } })
}
