/**
 * The replicated state of locks, semaphores and elections: queues waiters and grants resources to them.
 *
 * An acquisition is a key (`sync-entry.ts`) that lives as long as its session's lease; everything here is derived from
 * those keys. The queue of a resource is in the order of arrival, and only its head is ever granted, so nobody
 * overtakes: a writer that waits holds back the readers behind it. Every grant takes a revision of its own, which is
 * its fencing token.
 *
 * A grant ends when it is released, when its lease expires, or when its `maxHoldMs` expires. Log time decides the last
 * two, even before the entry is swept. After every command and every sweep, no resource is free for the head of its own
 * queue.
 */
import { fromLatin1, isNitroError, latin1 } from '../../base/index.ts'
import { DeadlineHeap } from '../leases/deadline-heap.ts'
import type { KeyRemovalListener, Leases } from '../leases/leases.ts'
import { damaged } from '../keys/record.ts'
import type { State } from '../keys/state.ts'
import type { Grant } from '../format/txn.ts'
import { decodeSyncEntry, encodeSyncEntry } from '../format/sync-entry.ts'
import type { SyncEntry } from '../format/sync-entry.ts'
import { decodeSyncKey, entryName, resourceName } from '../format/sync-key.ts'
import { QueueEntry, Resource } from './resource.ts'

export interface NewEntry {
  readonly resource: string
  readonly capacity: number
  readonly lease: number
  readonly content: Omit<SyncEntry, 'token' | 'sinceMs' | 'deadline' | 'capacity'>
}

/** Every acquisition of a machine. */
export class Sync implements KeyRemovalListener {
  /** The wall time of the entry being applied. */
  wallTime = 0
  readonly resources = new Map<string, Resource>()
  private readonly state: State
  private readonly leases: Leases
  private readonly byKey = new Map<string, QueueEntry>()
  private readonly byAcquireId = new Map<string, QueueEntry>()
  private readonly heap = new DeadlineHeap<QueueEntry>()
  /** Resources that have lost an entry and may now be able to grant a waiter. */
  private readonly touched = new Set<Resource>()

  constructor(state: State, leases: Leases) {
    this.state = state
    this.leases = leases
    leases.ended = this
  }

  /** The number of holders and waiters. */
  get count(): number {
    return this.byKey.size
  }

  /** The earliest log time at which the `maxHoldMs` of a grant expires. */
  get nextDeadline(): number | undefined {
    return this.heap.first?.deadline
  }

  /** The holder that a grant names, if the grant is still held. */
  holder(grant: Grant): QueueEntry | undefined {
    const entry = this.resources.get(resourceName(grant))?.holders.get(grant.token)
    return entry !== undefined && this.isLive(entry) ? entry : undefined
  }

  /** The entry with this acquire id among those of the lease's owner. */
  find(acquireId: Uint8Array, lease: number): QueueEntry | undefined {
    return this.byAcquireId.get(this.scopedId(acquireId, lease))
  }

  /** Each owner has its own ids, or a member that sees an acquisition could take its id first. */
  private scopedId(acquireId: Uint8Array, lease: number): string {
    return latin1(acquireId) + this.leases.ownerOf(lease)
  }

  /** Whether neither the entry's lease nor its `maxHoldMs` has expired. */
  isLive({ lease, deadline }: QueueEntry): boolean {
    return this.leases.find(lease) !== undefined && (deadline === 0 || deadline > this.leases.logTime)
  }

  /** The guaranteed remainder of a grant's `maxHoldMs`, in ms of log time; 0 if it has none. */
  remainingMs({ deadline }: QueueEntry, logTime: number): number {
    return deadline === 0 ? 0 : Math.max(0, deadline - this.leases.graceMs - logTime)
  }

  /** Sweeps a resource's expired entries and returns it, or undefined if it has no holders or waiters. */
  current(name: string): Resource | undefined {
    const resource = this.resources.get(name)
    if (resource !== undefined) this.advance(resource)
    return this.resources.get(name)
  }

  /** Grants the resource at once, or enqueues the entry. The resource must be current; the caller has checked the limits. */
  add({ resource: name, capacity, lease, content }: NewEntry): QueueEntry {
    const { state } = this
    const resource = this.resources.get(name) ?? new Resource(name, capacity)
    this.resources.set(name, resource)
    const revision = state.revision + 1
    const entry = this.entryOf(resource, revision, entryName(name, revision), lease, content)
    const isFree = resource.waiting === 0 && resource.admits(entry.isExclusive)
    if (isFree) this.hold(entry, revision)
    else resource.enqueue(entry)
    const { token, deadline } = entry
    this.write(entry, { ...content, capacity, token, deadline, sinceMs: this.wallTime }, revision)
    return entry
  }

  /**
   * Ends an entry and deletes its key in a revision of its own, which is returned. Then grants the resource to the next
   * waiters.
   */
  end(entry: QueueEntry): number {
    const revision = this.take(entry)
    this.settle()
    return revision
  }

  /**
   * Ends the grant with the earliest deadline; {@link settle} must follow. Returns the number of deleted keys, which is
   * 1.
   */
  endFirst(): number {
    if (this.heap.first !== undefined) this.take(this.heap.first)
    return 1
  }

  /** Replaces the value that a holder proclaims. Returns the revision. Throws `StateDamaged`. */
  proclaim(entry: QueueEntry, value: Uint8Array): number {
    const revision = this.state.revision + 1
    this.write(entry, { ...this.contentOf(entry), value }, revision)
    return revision
  }

  /** The content of an entry's key. Throws `StateDamaged`. */
  contentOf(entry: QueueEntry): SyncEntry {
    return decodeSyncEntry(this.valueOf(entry))
  }

  /** The bytes of an entry's key, a view. Throws `StateDamaged`. */
  valueOf({ key }: QueueEntry): Uint8Array {
    const known = this.state.index.get(key)
    if (known === undefined) throw damaged('an entry of the sync program has no key')
    return this.state.readValue(known)
  }

  removed(key: string): void {
    const entry = this.byKey.get(key)
    if (entry !== undefined) this.forget(entry)
  }

  settle(): void {
    for (const resource of this.touched) this.advance(resource)
    this.touched.clear()
  }

  /** Loads a stored entry; entries come in the order of keys. Throws `StateDamaged`. */
  load(key: string, value: Uint8Array, lease: number): void {
    const at = decodeSyncKey(fromLatin1(key))
    if (at === undefined) throw damaged('a sync entry under an impossible key')
    const content = storedEntry(value)
    const name = resourceName(at)
    const resource = this.resources.get(name) ?? new Resource(name, content.capacity)
    this.resources.set(name, resource)
    const entry = this.entryOf(resource, at.sequence, key, lease, content)
    if (content.token === 0) {
      resource.enqueue(entry)
      return
    }
    entry.token = content.token
    entry.deadline = content.deadline
    resource.holders.set(entry.token, entry)
    if (entry.deadline !== 0) this.heap.add(entry)
  }

  /** To be called when all stored entries are there: puts holders in the order of their tokens. */
  finishLoad(): void {
    for (const { holders } of this.resources.values()) {
      const sorted = [...holders.values()].sort((a, b) => a.token - b.token)
      holders.clear()
      for (const entry of sorted) holders.set(entry.token, entry)
    }
  }

  private entryOf(
    resource: Resource,
    sequence: number,
    key: string,
    lease: number,
    content: NewEntry['content'],
  ): QueueEntry {
    const acquireId = this.scopedId(content.acquireId, lease)
    const isExclusive = content.mode === 'exclusive'
    const entry = new QueueEntry(resource, sequence, key, {
      lease,
      acquireId,
      isExclusive,
      maxHoldMs: content.maxHoldMs,
    })
    this.byKey.set(key, entry)
    this.byAcquireId.set(acquireId, entry)
    return entry
  }

  /**
   * Removes the expired entries that block others, and grants the resource to waiters in order while it admits them.
   */
  private advance(resource: Resource): void {
    if (this.isAnythingDue) {
      for (const holder of [...resource.holders.values()]) if (!this.isLive(holder)) this.take(holder)
    }
    for (let first = resource.first; first !== undefined; first = resource.first) {
      if (!this.isLive(first)) this.take(first)
      else if (resource.admits(first.isExclusive)) this.grant(first)
      else break
    }
    this.touched.delete(resource)
  }

  private get isAnythingDue(): boolean {
    const { logTime, nextDeadline } = this.leases
    return (nextDeadline ?? logTime + 1) <= logTime || (this.nextDeadline ?? logTime + 1) <= logTime
  }

  private grant(entry: QueueEntry): void {
    const revision = this.state.revision + 1
    const content = this.contentOf(entry)
    entry.resource.dequeue(entry)
    this.hold(entry, revision)
    const { token, deadline } = entry
    this.write(entry, { ...content, token, deadline, sinceMs: this.wallTime }, revision)
  }

  private hold(entry: QueueEntry, revision: number): void {
    entry.token = revision
    entry.resource.holders.set(revision, entry)
    if (entry.maxHoldMs === 0) return
    entry.deadline = this.leases.logTime + entry.maxHoldMs + this.leases.graceMs
    this.heap.add(entry)
  }

  private write({ key, lease }: QueueEntry, content: SyncEntry, revision: number): void {
    const { state } = this
    const value = encodeSyncEntry(content)
    state.put(fromLatin1(key), value, revision, 0, lease)
    state.revision = revision
  }

  private take(entry: QueueEntry): number {
    const { state } = this
    const known = state.index.get(entry.key)
    if (known === undefined) throw damaged('an entry of the sync program has no key')
    const revision = state.revision + 1
    state.remove(known, revision, 0)
    state.revision = revision
    this.forget(entry)
    return revision
  }

  private forget(entry: QueueEntry): void {
    const { resource, token } = entry
    this.byKey.delete(entry.key)
    this.byAcquireId.delete(entry.acquireId)
    if (entry.heapAt >= 0) this.heap.remove(entry)
    if (token === 0) resource.dequeue(entry)
    else resource.holders.delete(token)
    if (resource.isIdle) this.resources.delete(resource.name)
    this.touched.add(resource)
  }
}

function storedEntry(value: Uint8Array): SyncEntry {
  try {
    return decodeSyncEntry(value)
  } catch (thrown) {
    if (isNitroError(thrown, 'MalformedFrame')) throw damaged(`a sync entry: ${thrown.message}`)
    throw thrown
  }
}
