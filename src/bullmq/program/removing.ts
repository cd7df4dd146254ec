/** The operations that remove jobs. Those for many jobs do one piece, and say where the next call goes on. */
import { count, flag, list, name, oneOf, optional, shape, textUpTo, time } from './checks.ts'
import { sortable, under } from './keys.ts'
import { nameBytesMax } from './limits.ts'
import { refusal } from './messages.ts'
import { jobOperation, operation } from './operation.ts'
import { linkOf } from './parents.ts'
import type { Queue } from './queue.ts'
import { type Job, type State, states } from './records.ts'
import { cleanUp, detach, isFlowLocked, isLocked, purge, remove, removeChildren } from './removal.ts'
import { deleteScheduler, isNextRun } from './schedulers.ts'

/** The indexes that are left to go through, and the last place that was seen in the first of them. */
const purgeCursor = shape({ states: list(oneOf(states), states.length), after: optional(name) })
export type PurgeCursor = ReturnType<typeof purgeCursor>

const purging = shape({ cursor: purgeCursor, until: optional(time), limit: optional(count) })

/** The rank in these indexes is the time by which their jobs are cleaned. */
function isOrderedByAge(state: State): boolean {
  return state === 'completed' || state === 'failed' || state === 'waiting-children'
}

function mayPurge(queue: Queue, job: Job, until: number): boolean {
  if (isOrderedByAge(job.state)) return true
  const lastUsed = job.state === 'prioritized' ? job.timestamp : (job.processedOn ?? job.timestamp)
  return lastUsed <= until && !isLocked(queue, job) && !isNextRun(queue, job)
}

function purgePiece(queue: Queue, args: ReturnType<typeof purging>): { ids: string[]; cursor?: PurgeCursor } {
  const { cursor, until, limit = Infinity } = args
  const ids: string[] = []
  let { after } = cursor
  for (const [index, state] of cursor.states.entries()) {
    const before = until !== undefined && isOrderedByAge(state) ? sortable(until + 1) : undefined
    const listed: Job[] = []
    let isFull = false
    for (const entry of queue.entries(state, queue.storage.roomLeft + 1, after, before)) {
      if (ids.length >= limit) break
      isFull = !queue.storage.takeRoom()
      if (isFull) break
      after = entry.place
      // A parent may have gone with its child.
      const job = queue.job(entry.id)
      if (job?.place !== entry.place || !mayPurge(queue, job, until ?? Infinity)) continue
      if (state === 'wait' || state === 'active') listed.push(job)
      else purge(queue, job)
      ids.push(job.id)
    }
    // Each freed parent goes to the front of its queue. So these go newest first, as on Redis, and the parents keep their children's order.
    for (const job of listed.toReversed()) purge(queue, job)
    if (isFull) return { ids, cursor: { states: cursor.states.slice(index), after } }
    after = undefined
  }
  return { ids }
}

/** Returns whether nothing is left. After every piece the queue is consistent, so an interrupted caller harms nothing. */
function obliteratePiece(queue: Queue): boolean {
  const { storage, keys, header } = queue
  // Schedulers go first, since one without its job would never run again.
  for (const { value } of storage.scan(under(keys.schedule), storage.roomLeft + 1)) {
    if (!storage.takeRoom()) return false
    deleteScheduler(queue, (JSON.parse(value) as [string])[0])
  }
  for (const state of states) {
    for (let first = queue.first(state); first !== undefined; first = queue.first(state)) {
      if (!storage.takeRoom()) return false
      purge(queue, queue.jobAt(first))
    }
  }
  cleanUp(queue)
  queue.events.trim(header, 0, storage.roomLeft)
  const hasJobs = states.some((state) => queue.count(state) > 0)
  if (hasJobs || header.schedulers + header.cleanups + header.events > 0) return false
  if (!storage.deleteSpan(under(keys.claims))) return false
  storage.delete(keys.metrics('completed'))
  storage.delete(keys.metrics('failed'))
  queue.reset()
  return true
}

export const removingOperations = {
  /** Answers false if a worker has the job, or one of the children that would go with it. */
  remove: operation(shape({ id: name, withChildren: flag }), (queue, { id, withChildren }) => {
    const job = queue.job(id)
    if (job === undefined) return true
    if (isNextRun(queue, job)) return refusal('scheduledJob')
    if (withChildren === true ? isFlowLocked(queue, job) : isLocked(queue, job)) return false
    remove(queue, job, withChildren === true ? 'all' : undefined)
    return true
  }),

  /** Answers where to go on, or null at the end. */
  removeUnprocessedChildren: operation(
    shape({ id: name, after: optional(textUpTo(4 * nameBytesMax + 16)) }),
    (queue, { id, after }) => {
      const job = queue.job(id)
      return (job && removeChildren(queue, job, 'unprocessed', after, [job])) ?? null
    },
  ),

  /** Answers whether the parent was waiting for this job. */
  leaveParent: jobOperation(shape({ id: name }), (queue, job) => {
    if (linkOf(queue, job) === undefined) return refusal('missingParent')
    if (!detach(queue, job)) return false
    job.parent = undefined
    queue.touch(job)
    return true
  }),

  /** One piece of draining or cleaning: of the jobs that were last used up to the time `until`, at most `limit` go. */
  purge: operation(purging, purgePiece),

  /** Tells listeners how many jobs the pieces of a cleaning have removed. */
  reportCleaned: operation(shape({ count }), (queue, args) => void queue.events.add('cleaned', ['count', args.count])),

  /** Answers whether the queue is gone. */
  obliterate: operation(shape({ force: flag }), (queue, { force }) => {
    if (!queue.isPaused) return refusal('notPaused')
    if (queue.count('active') > 0 && force !== true) return refusal('activeJobs')
    return obliteratePiece(queue)
  }),

  cleanUp: operation(shape({}), cleanUp),
}
