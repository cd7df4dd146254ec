/**
 * The lease table of the state machine: grants, renews and revokes leases, and deletes the attached keys when a lease
 * ends. All time is log time, so every node agrees about every lease at each index of the log.
 *
 * A lease expires when log time reaches its deadline. From then on every operation treats the lease as ended, although
 * it may take some entries until the lease is swept (`leaseExpiriesPerEntry`) and its keys are deleted. If the id of an
 * overdue lease is granted anew, the old lease is swept at that moment.
 *
 * A lease that a signed command grants belongs to its signer. {@link LeaseRights} says what others may do with it.
 */
import { NitroError, addHash, assert, subtractHash } from '../../base/index.ts'
import type { Hash128, KvChange } from '../../base/index.ts'
import { DeadlineHeap } from './deadline-heap.ts'
import { Lease } from './lease.ts'
import { decodeLease, encodeLease, hashLease, leaseKey } from './lease-record.ts'
import { isDocumentKey } from '../format/document-key.ts'
import type { MachineLimits } from '../format/limits.ts'
import { damaged } from '../keys/record.ts'
import type { State } from '../keys/state.ts'
import { isReserved } from '../format/reserved.ts'

/** Bytes that a lease adds to what the next flush writes. */
const recordBytes = 48

/** Notified of the keys that are deleted with a lease. */
export interface KeyRemovalListener {
  /** A reserved key was deleted. */
  removed(key: string): void
  /** The revision that deleted the keys is complete: changes that follow from it may be made now. */
  settle(): void
}

/** Deletes the documents that are attached to an ended lease. */
export interface DocumentRemover {
  /**
   * Deletes the document with this base key, in a revision that may contain other deletions. Returns false if there is
   * none.
   */
  remove(key: string, revision: number): boolean
}

/** What the running command may do with leases, by the name of their owner, which is empty if they have none. */
export interface LeaseRights {
  /** The owner of the leases that it grants. */
  readonly newOwner: string
  /** Whether it may revoke a lease, and end or change the grants under it. */
  mayEnd(owner: string): boolean
  /** Whether it may renew a lease, attach keys to it, and acquire under it. */
  mayUse(owner: string): boolean
  /** Whether it is unsigned although signatures are required. */
  readonly isRestricted: boolean
}

export class Leases {
  /** Set once, when the machine is assembled. */
  rights: LeaseRights = { newOwner: '', mayEnd: () => true, mayUse: () => true, isRestricted: false }
  /** Set once, when the machine is assembled. */
  documents: DocumentRemover | undefined
  /** Set once, when the machine is assembled. */
  ended: KeyRemovalListener | undefined
  /** The last id that the machine chose. */
  counter = 0
  /** The machine's log time, which decides whether a lease is overdue. */
  logTime = 0
  /** Added to every time to live, because log time may lag by this much when a lease is granted. */
  graceMs = 0
  /** Roughly what the next seal will write, in bytes. */
  dirtyBytes = 0
  private readonly state: State
  private readonly limits: MachineLimits
  private readonly byId = new Map<number, Lease>()
  private readonly heap = new DeadlineHeap<Lease>()
  private dirty: Lease[] = []
  private removedIds: number[] = []
  private stale: Lease[] = []
  private readonly sum: Hash128 = new Uint32Array(4)

  constructor(state: State, limits: MachineLimits) {
    this.state = state
    this.limits = limits
  }

  /** Leases that have not been swept. */
  get count(): number {
    return this.byId.size
  }

  /** The earliest log time at which a lease expires. */
  get nextDeadline(): number | undefined {
    return this.heap.first?.deadline
  }

  /** The lease of this id, unless there is none or it is overdue. */
  find(id: number): Lease | undefined {
    const lease = this.byId.get(id)
    return lease !== undefined && lease.deadline > this.logTime ? lease : undefined
  }

  /** The lease of this id. Throws `LeaseNotFound`. */
  get(id: number): Lease {
    const lease = this.find(id)
    if (lease === undefined) throw new NitroError('LeaseNotFound', `no lease ${id}`, { details: { lease: id } })
    return lease
  }

  /** The owner of a lease, overdue or not; empty if it has none, or does not exist. */
  ownerOf(id: number): string {
    return this.byId.get(id)?.owner ?? ''
  }

  /** Throws `PermissionDenied` unless the running command may end this lease. */
  checkEnd(id: number): void {
    if (!this.rights.mayEnd(this.ownerOf(id))) throw notOwned(id)
  }

  /** Throws `PermissionDenied` unless the running command may use this lease. */
  checkUse(id: number): void {
    if (!this.rights.mayUse(this.ownerOf(id))) throw notOwned(id)
  }

  /** How many leases there may be after a grant by the running command. A member can't take those that signers need. */
  get countMax(): number {
    const { leases } = this.limits
    return this.rights.isRestricted ? Math.ceil(leases / 2) : leases
  }

  /** The ids of all leases that are not overdue, ascending. */
  ids(): number[] {
    const ids: number[] = []
    for (const lease of this.byId.values()) if (lease.deadline > this.logTime) ids.push(lease.id)
    return ids.sort((a, b) => a - b)
  }

  /** Whether there is a lease of this id, overdue or not. */
  has(id: number): boolean {
    return this.byId.has(id)
  }

  /** The id that the machine would choose after `counter`: the first id above it that no lease has and that is not `taken` otherwise. */
  nextId(counter: number, taken: (id: number) => boolean = () => false): number {
    let id = counter + 1
    while (this.byId.has(id) || taken(id)) id++
    return id
  }

  /** Returns the time to live to grant for a requested one. Throws `InvalidArgument`. */
  ttlOf(requestedMs: number): number {
    const { leaseTtlMsMin, leaseTtlMsMax } = this.limits
    if (!Number.isSafeInteger(requestedMs) || requestedMs < 1 || requestedMs > leaseTtlMsMax) {
      const details = { name: 'leaseTtlMsMax', limit: leaseTtlMsMax }
      throw new NitroError('InvalidArgument', `a time to live of ${requestedMs} ms`, { details })
    }
    return Math.max(requestedMs, leaseTtlMsMin)
  }

  /** Makes a lease; id 0 lets the machine choose. Throws `LeaseExists`, `LimitExceeded`, `InvalidArgument`. */
  grant(id: number, requestedMs: number): Lease {
    const ttlMs = this.ttlOf(requestedMs)
    if (id !== 0 && this.find(id) !== undefined) throw leaseExists(id)
    const known = this.byId.get(id)
    if (known !== undefined) {
      this.end(known)
      this.ended?.settle()
    }
    if (this.byId.size >= this.countMax) throw tooMany('leases', this.countMax)
    const chosen = id === 0 ? this.nextId(this.counter) : id
    if (id === 0) this.counter = chosen
    const lease = new Lease(chosen, ttlMs, this.logTime + ttlMs + this.graceMs, this.rights.newOwner)
    this.byId.set(chosen, lease)
    this.heap.add(lease)
    this.touch(lease)
    return lease
  }

  /** Renews a lease. Returns its time to live, or 0 if the running command has no such lease. */
  keepAlive(id: number): number {
    const lease = this.find(id)
    if (lease === undefined || !this.rights.mayUse(lease.owner)) return 0
    const deadline = this.logTime + lease.ttlMs + this.graceMs
    if (deadline !== lease.deadline) {
      lease.deadline = deadline
      this.heap.moved(lease)
      this.touch(lease)
    }
    return lease.ttlMs
  }

  /** Ends a lease and deletes its keys in one revision. Returns how many keys it had. Throws `LeaseNotFound`, `PermissionDenied`. */
  revoke(id: number): number {
    const lease = this.get(id)
    this.checkEnd(id)
    const deleted = this.end(lease)
    this.ended?.settle()
    return deleted
  }

  /** Ends a lease that is there, overdue or not. The caller deletes its keys. */
  forget(id: number): void {
    const lease = this.byId.get(id)
    assert(lease !== undefined, () => `lease ${id} is there`)
    this.heap.remove(lease)
    this.byId.delete(lease.id)
    subtractHash(this.sum, lease.hash)
    this.removedIds.push(lease.id)
    this.dirtyBytes += recordBytes
  }

  /** Sweeps the lease that ends first. Returns how many keys it had. */
  endFirst(): number {
    const { first } = this.heap
    assert(first !== undefined, 'there is a lease to end')
    return this.end(first)
  }

  /** Throws `LeaseNotFound`, `PermissionDenied`, or `LimitExceeded` if `more` keys do not fit the lease. */
  checkAttach(id: number, more: number): void {
    this.get(id)
    this.checkUse(id)
    const { leaseKeys } = this.limits
    if (this.state.leaseKeys.count(id) + more > leaseKeys) throw tooMany('leaseKeys', leaseKeys)
  }

  /** The sum of the hashes of all leases; leases that changed since the last call are hashed now. */
  hash(): Hash128 {
    for (const lease of this.stale) {
      lease.isStale = false
      if (!lease.isOpen) continue
      subtractHash(this.sum, lease.hash)
      hashLease(lease)
      addHash(this.sum, lease.hash)
    }
    this.stale.length = 0
    return this.sum
  }

  /** Returns the database writes for all changes since the last call. */
  seal(): KvChange[] {
    const changes: KvChange[] = []
    for (const id of this.removedIds) if (!this.byId.has(id)) changes.push({ key: leaseKey(id), value: undefined })
    for (const lease of this.dirty) {
      lease.isDirty = false
      if (lease.isOpen) changes.push({ key: leaseKey(lease.id), value: encodeLease(lease) })
    }
    this.removedIds = []
    this.dirty = []
    this.dirtyBytes = 0
    return changes
  }

  /** Loads a stored lease. Throws `StateDamaged`. */
  load(key: Uint8Array, value: Uint8Array): void {
    const lease = decodeLease(key, value)
    if (this.byId.has(lease.id)) throw damaged('a lease is stored twice')
    this.byId.set(lease.id, lease)
    this.heap.add(lease)
    addHash(this.sum, lease.hash)
  }

  /** To be called when the keys are loaded, too: every lease that a key names must be there. Throws `StateDamaged`. */
  finishLoad(counter: number): void {
    for (const id of this.state.leaseKeys.leases()) if (!this.byId.has(id)) throw damaged(`lease ${id} is missing`)
    this.counter = counter
  }

  private end(lease: Lease): number {
    const { state } = this
    this.forget(lease.id)
    const keys = state.leaseKeys.sorted(lease.id)
    if (keys.length === 0) return 0
    const revision = state.revision + 1
    for (const [position, key] of keys.entries()) {
      const entry = state.index.get(key)
      if (entry !== undefined) state.remove(entry, revision, position)
      if (isDocumentKey(key)) this.documents?.remove(key, revision)
      else if (isReserved(key)) this.ended?.removed(key)
    }
    state.revision = revision
    return keys.length
  }

  private touch(lease: Lease): void {
    if (!lease.isStale) {
      lease.isStale = true
      this.stale.push(lease)
    }
    if (!lease.isDirty) {
      lease.isDirty = true
      this.dirty.push(lease)
      this.dirtyBytes += recordBytes
    }
  }
}

/** The error of a grant under an id that is taken. */
export function leaseExists(id: number): NitroError {
  return new NitroError('LeaseExists', `lease ${id} exists`, { details: { lease: id } })
}

function notOwned(id: number): NitroError {
  return new NitroError('PermissionDenied', '', { details: { lease: id } })
}

function tooMany(name: 'leases' | 'leaseKeys', limit: number): NitroError {
  return new NitroError('LimitExceeded', `${name}: at most ${limit}`, { details: { name, limit } })
}
