/** The in-memory state of one lock, semaphore or election: its holders, and its waiters in arrival order. */
import type { Expirable } from '../leases/deadline-heap.ts'

/** One acquisition. The value of its key has the remaining fields. */
export class QueueEntry implements Expirable {
  readonly resource: Resource
  /** The revision at which the entry was enqueued. */
  readonly id: number
  readonly key: string
  readonly lease: number
  readonly acquireId: string
  readonly isExclusive: boolean
  readonly maxHoldMs: number
  /** The revision of the grant; 0 while the entry waits. */
  token = 0
  /** The log time at which `maxHoldMs` expires; 0 for never. */
  deadline = 0
  heapAt = -1
  /** The neighbours of the entry in the queue. */
  before: QueueEntry | undefined
  after: QueueEntry | undefined

  constructor(
    resource: Resource,
    id: number,
    key: string,
    of: { lease: number; acquireId: string; isExclusive: boolean; maxHoldMs: number },
  ) {
    this.resource = resource
    this.id = id
    this.key = key
    this.lease = of.lease
    this.acquireId = of.acquireId
    this.isExclusive = of.isExclusive
    this.maxHoldMs = of.maxHoldMs
  }
}

/** One resource that is held or waited for. */
export class Resource {
  /** The string that `resourceName` makes of the resource. */
  readonly name: string
  /** How many holders may share the resource; 0 for any number. */
  readonly capacity: number
  /** By token, in the order of tokens. */
  readonly holders = new Map<number, QueueEntry>()
  first: QueueEntry | undefined
  waiting = 0
  private last: QueueEntry | undefined

  constructor(name: string, capacity: number) {
    this.name = name
    this.capacity = capacity
  }

  /** Whether nobody holds the resource or waits for it. */
  get isIdle(): boolean {
    return this.holders.size === 0 && this.waiting === 0
  }

  /** Whether one more holder of this mode is allowed beside the present holders. */
  admits(isExclusive: boolean): boolean {
    const { holders, capacity } = this
    if (holders.size === 0) return true
    if (isExclusive || (capacity !== 0 && holders.size >= capacity)) return false
    return !(holders.values().next().value as QueueEntry).isExclusive
  }

  /** Lets an entry wait behind all others. */
  enqueue(entry: QueueEntry): void {
    entry.before = this.last
    if (this.last === undefined) this.first = entry
    else this.last.after = entry
    this.last = entry
    this.waiting++
  }

  /** Removes a waiting entry from any position in the queue. */
  dequeue(entry: QueueEntry): void {
    const { before, after } = entry
    if (before === undefined) this.first = after
    else before.after = after
    if (after === undefined) this.last = before
    else after.before = before
    entry.before = undefined
    entry.after = undefined
    this.waiting--
  }

  /** How many holders there are, and waiters before this one. */
  aheadOf(entry: QueueEntry): number {
    let ahead = this.holders.size
    for (let other = entry.before; other !== undefined; other = other.before) ahead++
    return ahead
  }

  /** The waiters, in order. */
  *waiters(): Generator<QueueEntry> {
    for (let entry = this.first; entry !== undefined; entry = entry.after) yield entry
  }
}
