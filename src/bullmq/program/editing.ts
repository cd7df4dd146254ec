/** The operations that change jobs from outside a worker's cycle: their contents, their logs, their order and their state. */
import { count, flag, json, jsonString, name, oneOf, optional, priority, shape, time } from './checks.ts'
import { sortable } from './keys.ts'
import { refusal } from './messages.ts'
import { jobOperation, operation } from './operation.ts'
import { reopenLink } from './parents.ts'
import type { Queue } from './queue.ts'
import type { Job } from './records.ts'
import { deleteRows } from './removal.ts'
import { enqueue, postpone, promote, requeue } from './waiting.ts'

/** Drops all but the newest `keep` rows, and returns how many are left. */
function trimLog(queue: Queue, job: Job, [first, next]: readonly [number, number], keep: number): number {
  const kept = Math.max(first, next - keep)
  if (kept > first)
    deleteRows(queue, { start: queue.keys.log(job.serial, first), end: queue.keys.log(job.serial, kept) })
  job.logs = [kept, next]
  queue.touch(job)
  return next - kept
}

/** Forgets the outcome of a finished job that is to run again. */
function reopen(queue: Queue, job: Job): void {
  job.finishedOn = undefined
  job.processedOn = undefined
  queue.setText(job, job.state === 'failed' ? 'failedReason' : 'returnvalue', undefined)
  reopenLink(queue, job)
}

export const editingOperations = {
  setData: jobOperation(shape({ id: name, data: json }), (queue, job, { data }) => queue.setText(job, 'data', data)),

  setProgress: jobOperation(shape({ id: name, progress: json }), (queue, job, { progress }) => {
    queue.setText(job, 'progress', progress)
    queue.events.add('progress', ['jobId', job.id], progress)
  }),

  /** Answers how many rows the log has. */
  log: jobOperation(shape({ id: name, row: jsonString, keep: optional(count) }), (queue, job, { row, keep }) => {
    const [first, next] = job.logs ?? [0, 0]
    queue.storage.put(queue.keys.log(job.serial, next), row)
    return trimLog(queue, job, [first, next + 1], keep || Infinity)
  }),

  trimLog: operation(shape({ id: name, keep: count }), (queue, { id, keep }) => {
    const job = queue.job(id)
    if (job?.logs !== undefined) trimLog(queue, job, job.logs, keep)
  }),

  setDelay: jobOperation(shape({ id: name, delay: time }), (queue, job, { delay }) =>
    job.state === 'delayed' ? postpone(queue, job, queue.call.now, delay) : refusal('wrongState'),
  ),

  setPriority: jobOperation(shape({ id: name, priority, lifo: flag }), (queue, job, args) => {
    job.priority = args.priority
    queue.touch(job)
    if (job.state === 'wait' || job.state === 'prioritized') enqueue(queue, job, args.lifo)
  }),

  promote: operation(shape({ id: name }), (queue, { id }) => {
    const job = queue.job(id)
    return job?.state === 'delayed' ? promote(queue, job) : refusal('wrongState')
  }),

  /** Lets a finished job run again. */
  rerun: jobOperation(
    shape({ id: name, state: oneOf(['completed', 'failed']), lifo: flag, resetsMade: flag, resetsStarted: flag }),
    (queue, job, args) => {
      if (job.state !== args.state) return refusal('wrongState')
      if (args.resetsMade === true) job.attemptsMade = undefined
      if (args.resetsStarted === true) job.attemptsStarted = undefined
      reopen(queue, job)
      return requeue(queue, job, args.lifo)
    },
  ),

  /** Lets a piece of the jobs in a state wait, up to the time `until`, and answers whether more are left. */
  moveToWait: operation(
    shape({ state: oneOf(['completed', 'failed', 'delayed']), until: optional(time) }),
    (queue, { state, until }) => {
      const wanted = queue.storage.roomLeft + 1
      const entries = queue.entries(state, wanted, undefined, until === undefined ? undefined : sortable(until + 1))
      for (const entry of entries) {
        if (!queue.storage.takeRoom()) return true
        const job = queue.jobAt(entry)
        if (state !== 'delayed') reopen(queue, job)
        requeue(queue, job)
      }
      return false
    },
  ),
}
