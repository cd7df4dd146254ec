/**
 * Removes jobs with everything that belongs to them.
 *
 * A job itself goes at once. But it can have any number of log rows, children and ancestors, so what does not fit into the
 * piece of a call is stored as a cleanup, which later calls work off.
 */
import { releaseClaim } from './claims.ts'
import { type KeySpan, sortable, under } from './keys.ts'
import { childCount, isSameJob, linkOf } from './parents.ts'
import type { Queue } from './queue.ts'
import { type Job, type JobReference, type LinkKind, linkKinds } from './records.ts'

/** How deep one call descends into a flow. That keeps the stack small on every member. */
const depthMax = 32

/** How many descendants are checked for locks before a flow is removed. Locked ones beyond them stay, and finish. */
const lockChecksMax = 5000

/** Which descendants go with a job: all of them, or those that have not finished. */
export type Descendants = 'all' | 'unprocessed'

type Cleanup =
  /** Deletes rows that nothing refers to. */
  | { readonly type: 'rows'; readonly span: KeySpan }
  /** Removes the children of a removed job, and then its rows. */
  | {
      readonly type: 'children'
      readonly of: Pick<Job, 'id' | 'serial'>
      readonly which: Descendants
      after?: string | undefined
    }
  /** Purges a parent whose last child has been purged. */
  | { readonly type: 'parent'; readonly of: Pick<Job, 'id' | 'serial'> }

export function isLocked(queue: Queue, job: Job): boolean {
  return (job.lockedUntil ?? 0) > queue.storage.logTime
}

function defer(queue: Queue, cleanup: Cleanup): void {
  queue.storage.put(queue.keys.cleanups + sortable(++queue.header.sequence), JSON.stringify(cleanup))
  queue.header.cleanups++
}

export function deleteRows(queue: Queue, span: KeySpan): void {
  if (!queue.storage.deleteSpan(span)) defer(queue, { type: 'rows', span })
}

function deleteWithRows(queue: Queue, job: Job): void {
  queue.delete(job)
  if (job.logs !== undefined || job.children !== undefined) deleteRows(queue, under(queue.keys.rows(job.serial)))
}

/** Stops a parent from waiting for this child, and returns whether it did wait. */
export function detach(queue: Queue, child: Job): boolean {
  const link = linkOf(queue, child)
  if (link?.unfile('unprocessed') !== true) return false
  if (link.isParentFree) {
    link.queue.move(link.parent, 'wait', { atFront: true })
    link.queue.tell('waiting', link.parent, 'prev', 'waiting-children')
  }
  return true
}

/** Removes a job that has finished or is replaced. Its parent goes on without it. */
export function discard(queue: Queue, job: Job): void {
  detach(queue, job)
  releaseClaim(queue, job, true)
  deleteWithRows(queue, job)
}

/** Removes a job without an event, as draining and cleaning do. A parent in the same queue goes with its last child. */
export function purge(queue: Queue, first: Job): void {
  for (let job = first; ;) {
    const link = linkOf(queue, job)
    const freesParent = link?.unfile('unprocessed') === true && link.isParentFree && link.parent !== job
    releaseClaim(queue, job, false)
    deleteWithRows(queue, job)
    if (!freesParent) return
    const { parent } = link
    if (link.queue !== queue) return link.queue.move(parent, 'wait', { atFront: true })
    if (!queue.storage.takeRoom()) return defer(queue, { type: 'parent', of: { id: parent.id, serial: parent.serial } })
    job = parent
  }
}

/** Removes a job and some of its descendants, the descendants first, with an event for each. */
export function remove(queue: Queue, job: Job, which?: Descendants, ancestors: readonly Job[] = []): void {
  detach(queue, job)
  const isComplete =
    which === undefined ||
    job.children === undefined ||
    (ancestors.length < depthMax && removeChildren(queue, job, which, undefined, [...ancestors, job]) === undefined)
  queue.tell('removed', job, 'prev', job.state)
  releaseClaim(queue, job, false)
  if (isComplete) return deleteWithRows(queue, job)
  queue.delete(job)
  defer(queue, { type: 'children', of: { id: job.id, serial: job.serial }, which })
}

/**
 * Removes a piece of a job's children. It begins behind the link `after`, and returns where to go on, or undefined at the end.
 * A caller can make a job its own descendant, so `ancestors` are left alone.
 */
export function removeChildren(
  queue: Queue,
  parent: Pick<Job, 'id' | 'serial'>,
  which: Descendants,
  after: string | undefined,
  ancestors: readonly Job[],
): string | undefined {
  const { storage, keys } = queue
  const rows = keys.rows(parent.serial)
  const kinds: readonly LinkKind[] = which === 'all' ? linkKinds : ['unprocessed']
  const prefixes = kinds.map((kind) => keys.links(parent.serial, kind))
  const resumed = prefixes.findIndex((prefix) => after !== undefined && (rows + after).startsWith(prefix))
  for (const [index, prefix] of prefixes.entries()) {
    if (index < resumed) continue
    let last = index === resumed ? rows + after : prefix
    for (;;) {
      if (storage.roomLeft === 0) return last.slice(rows.length)
      const [entry] = storage.scan({ start: `${last}\0`, end: under(prefix).end }, 1)
      if (entry === undefined) break
      storage.takeRoom()
      last = entry.key
      removeChild(queue, parent, keys.linkedChild(parent.serial, last), which, ancestors)
    }
  }
  return undefined
}

function removeChild(
  parentQueue: Queue,
  parent: Pick<Job, 'id'>,
  reference: JobReference,
  which: Descendants,
  ancestors: readonly Job[],
): void {
  const queue = parentQueue.call.queue(reference.queue)
  const child = queue.job(reference.id)
  if (child === undefined || ancestors.includes(child) || isLocked(queue, child)) return
  // The link to a finished child outlives that child, whose id another job may have by now.
  if (!isSameJob(child.parent, { queue: parentQueue.name, id: parent.id })) return
  if (which === 'all' || child.state !== 'failed') remove(queue, child, which, ancestors)
}

/** Whether a worker has this job, or one of its unprocessed descendants. */
export function isFlowLocked(rootQueue: Queue, root: Job): boolean {
  const found = new Map<Job, Queue>([[root, rootQueue]])
  for (const [job, queue] of found) {
    if (isLocked(queue, job)) return true
    if (childCount(job, 'unprocessed') === 0 || found.size >= lockChecksMax) continue
    const links = under(queue.keys.links(job.serial, 'unprocessed'))
    for (const { key } of queue.storage.scan(links, lockChecksMax - found.size)) {
      const reference = queue.keys.linkedChild(job.serial, key)
      const childQueue = queue.call.queue(reference.queue)
      found.set(childQueue.job(reference.id) as Job, childQueue)
    }
  }
  return false
}

/** Works off a piece of the queue's cleanups. */
export function cleanUp(queue: Queue): void {
  const { storage, keys, header } = queue
  while (header.cleanups > 0 && storage.roomLeft > 0) {
    const [entry] = storage.scan(under(keys.cleanups), 1)
    if (entry === undefined) return
    storage.delete(entry.key)
    header.cleanups--
    resume(queue, JSON.parse(entry.value) as Cleanup)
    storage.takeRoom()
  }
}

function resume(queue: Queue, cleanup: Cleanup): void {
  if (cleanup.type === 'rows') return deleteRows(queue, cleanup.span)
  const { of } = cleanup
  if (cleanup.type === 'parent') {
    const job = queue.job(of.id)
    const isFree = job?.state === 'waiting-children' && childCount(job, 'unprocessed') === 0
    if (isFree && job.serial === of.serial) purge(queue, job)
    return
  }
  const after = removeChildren(queue, of, cleanup.which, cleanup.after, [])
  if (after === undefined) deleteRows(queue, under(queue.keys.rows(of.serial)))
  else defer(queue, { ...cleanup, after })
}
