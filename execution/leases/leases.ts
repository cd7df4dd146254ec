/**
 * Grants, renews and revokes leases, and deletes the attached keys when a lease
 * ends. All time comes from the log, so every node agrees about every lease at each index of the log. The time of an ordinary
 * lease is log time. For the automatic leases of expiring keys, the cluster's downtime counts too.
 *
 * A lease expires when its time reaches its deadline. From then on every operation treats the lease as ended, although
 * it may take some entries until the lease is swept (`leaseExpiriesPerEntry`) and its keys are deleted. If the id of an
 * overdue lease is granted anew, the old lease is swept at that moment.
 *
 * A lease that a signed command grants belongs to its signer. {@link LeaseRights} says what others may do with it.
 */
import { NitroError, assert } from '../../base/index.ts'
import type { Hash128 } from '../../base/index.ts'
import type { Lease, LeaseKind } from './lease.ts'
import { StoredLeases } from './stored-leases.ts'
import type { LeaseKeysListener } from '../keys/lease-keys.ts'
import { isDocumentKey } from '../format/document-key.ts'
import type { MachineLimits } from '../format/limits.ts'
import { damaged } from '../keys/record.ts'
import type { State } from '../keys/state.ts'
import { isReserved } from '../format/reserved.ts'

/** Leases up to this time to live may be those of sessions, so they are still granted when others are refused. */
export const shortLeaseMsMax = 60_000

/** How long an emptied lease stays, for programs that revoke a key's previous lease or attach another key to it. */
const emptiedMs = 10_000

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

export class Leases implements LeaseKeysListener {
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
  /** The sum of all time that log time has missed, such as while every member was stopped. */
  downtimeMs = 0
  /** Added to every time to live, because log time may lag by this much when a lease is granted. */
  graceMs = 0
  /** How many automatic leases the running command has granted. */
  newAutomatic = 0
  readonly stored: StoredLeases = new StoredLeases()
  private readonly state: State
  private readonly limits: MachineLimits

  constructor(state: State, limits: MachineLimits) {
    this.state = state
    this.limits = limits
    state.leaseKeys.listener = this
  }

  /** Leases that have not been swept. */
  get count(): number {
    return this.stored.size
  }

  /** The leases that count against quotas. */
  get chargedCount(): number {
    return this.stored.ordinary.size + this.stored.automatic.size + this.chargedOrphans
  }

  /** The orphaned leases that count against quotas. */
  get chargedOrphans(): number {
    return this.state.hasReclaimingFlag() ? 0 : this.stored.orphaned.size
  }

  /** The earliest log time at which a lease expires, or Infinity. */
  get nextDeadline(): number {
    return Math.min(this.stored.ordinary.nextDeadline, this.nextAutomaticDeadline)
  }

  /** As {@link nextDeadline}, without the ordinary leases. */
  get nextAutomaticDeadline(): number {
    const { automatic, emptied, orphaned } = this.stored
    return Math.min(automatic.nextDeadline, emptied.nextDeadline, orphaned.nextDeadline) - this.downtimeMs
  }

  /** The time with which the deadlines of a kind of leases are compared. */
  timeOf(kind: LeaseKind, logTime = this.logTime): number {
    return kind === 'ordinary' ? logTime : logTime + this.downtimeMs
  }

  /** More than the longest time to live would end no further lease, and a wrong clock could make the sum overflow. */
  addDowntime(ms: number): void {
    this.downtimeMs += Math.min(ms, this.limits.leaseTtlMsMax + this.graceMs)
  }

  /** The lease of this id, unless there is none or it is overdue. */
  find(id: number): Lease | undefined {
    const lease = this.stored.get(id)
    return lease !== undefined && lease.deadline > this.timeOf(lease.kind) ? lease : undefined
  }

  /** The lease of this id. Throws `LeaseNotFound`. */
  get(id: number): Lease {
    const lease = this.find(id)
    if (lease === undefined) throw new NitroError('LeaseNotFound', `no lease ${id}`, { details: { lease: id } })
    return lease
  }

  /** The owner of a lease, overdue or not; empty if it has none, or does not exist. */
  ownerOf(id: number): string {
    return this.stored.get(id)?.owner ?? ''
  }

  /** Throws `PermissionDenied` unless the running command may end this lease. */
  checkEnd(id: number): void {
    if (!this.rights.mayEnd(this.ownerOf(id))) throw notOwned(id)
  }

  /** Throws `PermissionDenied` unless the running command may use this lease. */
  checkUse(id: number): void {
    if (!this.rights.mayUse(this.ownerOf(id))) throw notOwned(id)
  }

  /** How many ordinary leases there may be after a grant by the running command. A member can't take those that signers need. */
  get countMax(): number {
    const { leases } = this.limits
    return this.rights.isRestricted ? Math.ceil(leases / 2) : leases
  }

  /** The first ids above `after` of the leases that are not overdue, ascending. */
  ids(after = 0, limit = Infinity): Float64Array {
    return this.stored.ids((kind) => this.timeOf(kind), after, limit)
  }

  /** The time that a lease has left at a log time, as its owner may count on. */
  remainingMs(lease: Lease, logTime = this.logTime): number {
    return Math.max(0, lease.deadline - this.graceMs - this.timeOf(lease.kind, logTime))
  }

  /** Whether there is a lease of this id, overdue or not. */
  has(id: number): boolean {
    return this.stored.has(id)
  }

  /** The id that the machine would choose after `counter`: the first id above it that no lease has and that is not `taken` otherwise. */
  nextId(counter: number, taken: (id: number) => boolean = () => false): number {
    let id = counter + 1
    while (this.has(id) || taken(id)) id++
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
    const known = this.stored.get(id)
    if (known !== undefined) {
      this.end(known)
      this.ended?.settle()
    }
    const hasReserve = ttlMs <= shortLeaseMsMax && !this.rights.isRestricted && this.state.hasExpiryFlag()
    const reserve = hasReserve ? Math.floor(this.countMax / 10) : 0
    if (this.stored.ordinary.size >= this.countMax + reserve) throw tooMany('leases', this.countMax)
    return this.add('ordinary', id, ttlMs)
  }

  /** Makes the lease of a put with a time to live that {@link ttlOf} accepts. An id other than 0 must be free. */
  grantAutomatic(requestedMs: number, id = 0): Lease {
    this.newAutomatic++
    return this.add('automatic', id, this.ttlOf(requestedMs))
  }

  /** Adds a lease of another store. Throws as {@link grant}. */
  import(id: number, ttlMs: number, deadline: number): void {
    const granted = this.grant(id, ttlMs)
    this.stored.remove(granted)
    this.stored.add({ ...granted, deadline, isImported: true })
  }

  /** Renews a lease. Returns for how long, or 0 if the running command has no such lease. */
  keepAlive(id: number): number {
    const lease = this.find(id)
    if (lease === undefined || !this.rights.mayUse(lease.owner)) return 0
    const deadline = this.deadlineAfter(lease.kind, lease.ttlMs)
    if (lease.kind === 'emptied') this.shorten(lease, deadline)
    else if (deadline !== lease.deadline) this.stored.change(lease, lease.kind, deadline)
    return renewalMs(lease)
  }

  emptied(id: number): void {
    const lease = this.stored.automatic.get(id)
    if (lease !== undefined) this.shorten(lease, lease.deadline)
  }

  orphaned(id: number): void {
    this.stored.setOrphaned(id, true)
  }

  attached(id: number): void {
    this.stored.setOrphaned(id, false)
    const lease = this.stored.emptied.get(id)
    if (lease !== undefined) this.stored.change(lease, 'automatic', lease.fullDeadline)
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
    const lease = this.stored.get(id)
    assert(lease !== undefined, () => `lease ${id} is there`)
    this.stored.remove(lease)
  }

  /** Sweeps the lease of a kind that ends first. Returns how many keys it had. */
  endFirst(kind: LeaseKind): number {
    const { first } = this.stored[kind]
    assert(first !== undefined, 'there is a lease to end')
    return this.end(first)
  }

  /** Throws `LeaseNotFound`, `PermissionDenied`, or `LimitExceeded` if `more` keys do not fit the lease. */
  checkAttach(id: number, more: number): void {
    this.get(id)
    this.checkUse(id)
    // A lease can be above the limit after an import or a change of the setting. Its keys stay writable.
    if (more <= 0 && this.state.hasExpiryFlag()) return
    const { leaseKeys } = this.limits
    if (this.state.leaseKeys.count(id) + more > leaseKeys) throw tooMany('leaseKeys', leaseKeys)
  }

  /** The sum of the hashes of all leases. */
  hash(): Hash128 {
    return this.stored.sum
  }

  /** To be called when the keys are loaded, too: every lease that a key names must be there. Throws `StateDamaged`. */
  finishLoad(counter: number): void {
    for (const id of this.state.leaseKeys.leases()) if (!this.has(id)) throw damaged(`lease ${id} is missing`)
    const withoutKeys: number[] = []
    this.stored.automatic.visitIds(-Infinity, (id) => {
      if (this.state.leaseKeys.count(id) === 0) withoutKeys.push(id)
    })
    for (const id of withoutKeys) this.orphaned(id)
    this.counter = counter
  }

  private end(lease: Lease): number {
    const { state } = this
    this.stored.remove(lease)
    const keys = state.leaseKeys.inOrder(lease.id)
    if (keys.length === 0) return 0
    const revision = state.revision + 1
    for (const [position, attached] of keys.entries()) {
      if (typeof attached !== 'string' && state.keys.bytes(attached)[state.keys.start(attached)] !== 0) {
        state.remove(attached, revision, position)
        continue
      }
      // A key that begins with the byte 0 is the store's own, and more may end with it.
      const key = typeof attached === 'string' ? attached : state.keys.text(attached)
      const entry = state.index.get(key)
      if (entry !== undefined) state.remove(entry, revision, position)
      if (isDocumentKey(key)) this.documents?.remove(key, revision)
      else if (isReserved(key)) this.ended?.removed(key)
    }
    state.revision = revision
    return keys.length
  }

  private add(kind: LeaseKind, wanted: number, ttlMs: number): Lease {
    const id = wanted === 0 ? this.nextId(this.counter) : wanted
    if (wanted === 0) this.counter = id
    const lease = {
      kind,
      id,
      ttlMs,
      deadline: this.deadlineAfter(kind, ttlMs),
      fullDeadline: 0,
      owner: this.rights.newOwner,
      isImported: false,
    }
    this.stored.add(lease)
    return lease
  }

  private shorten(lease: Lease, fullDeadline: number): void {
    this.stored.change(lease, 'emptied', Math.min(fullDeadline, this.deadlineAfter('emptied', emptiedMs)), fullDeadline)
  }

  private deadlineAfter(kind: LeaseKind, ttlMs: number): number {
    return this.timeOf(kind) + ttlMs + this.graceMs
  }
}

/** For how long a renewal keeps a lease. */
export function renewalMs({ kind, ttlMs }: Lease): number {
  return kind === 'emptied' ? Math.min(ttlMs, emptiedMs) : ttlMs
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
