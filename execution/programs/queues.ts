/** The commands of the queues program. They add no job, so only a pause that creates its queue can be refused for lack of room. */
import { isNitroError } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import { jobDetailsFlag } from '../format/flags.ts'
import { changeResult, decode, encode, exchangeResult, optionsOf, readsOptionsMark } from '../format/queue-codec.ts'
import type { ChangeArgs, JobAction, JobRecord, StoredState } from '../format/queue-codec.ts'
import { okResult } from '../format/result.ts'
import { headPrefix, sortable, tags } from '../queues/keys.ts'
import { Queue, argumentLayouts, ownRevisions } from '../queues/queue.ts'
import type { QueueContext } from '../queues/queue.ts'
import { exchange, expireWorkers } from '../queues/workers.ts'

/** What is kept of the reason of a failure while there is no room. */
const shortReasonBytes = 64

export function exchangeJobs(context: QueueContext, reader: ByteReader): Uint8Array {
  const { state, space } = context
  const args = decode(argumentLayouts(context).exchange, reader.rest())
  const queue = new Queue(context, args.queue, ownRevisions(state))
  const outcomes = space.isFull
    ? args.outcomes.map((one) => ({ ...one, reason: one.reason.slice(0, shortReasonBytes) }))
    : args.outcomes
  const stacks = space.isFull ? undefined : args.stacks
  const isNew = queue.sequenceBefore === 0 && args.wanted > 0 && context.activation.flagOn(jobDetailsFlag)
  const createsQueue = isNew && hasRoomForHead(context, queue)
  return space.exempt(() => {
    const { lost, taken } = exchange(queue, { ...args, outcomes, stacks })
    if (createsQueue) queue.create()
    const notice = queue.finish()
    // A worker has no use for priorities.
    const hasAttempts = taken.some(({ job }) => (job.options?.maxAttempts ?? 0) > 0)
    const isSent = hasAttempts && args.worker.startsWith(readsOptionsMark)
    const options = isSent ? optionsOf(taken.map(({ job }) => job)) : undefined
    return okResult(encode(exchangeResult, { revision: state.revision, notice, lost, taken, options }))
  })
}

/** A worker is never refused for lack of room. Its queue is then not listed. */
function hasRoomForHead({ space }: QueueContext, queue: Queue): boolean {
  try {
    space
      .growth()
      ?.put(headPrefix + queue.name, 1)
      .check()
    return true
  } catch (error) {
    if (isNitroError(error)) return false
    throw error
  }
}

/** Blocked jobs come first, because removing another job can change their state. */
const statesOf: Readonly<Record<JobAction, readonly StoredState[]>> = {
  cancel: ['blocked', 'delayed', 'suspect', 'ready'],
  retry: ['failed'],
  discard: ['failed'],
  remove: ['blocked', 'delayed', 'suspect', 'ready', 'failed', 'running'],
}

export function changeJobs(context: QueueContext, reader: ByteReader): Uint8Array {
  const args = decode(argumentLayouts(context).change, reader.rest())
  const { action } = args
  const queue = new Queue(context, args.queue, ownRevisions(context.state))
  if (action === 'pause' || action === 'resume') return setPaused(context, queue, action === 'pause')
  return context.space.exempt(() => {
    expireWorkers(queue)
    const jobs = select(queue, action, args)
    for (const job of jobs) {
      if (action === 'retry') queue.retry(job)
      else queue.remove(job)
    }
    if (action === 'remove' && !queue.hasAny(tags.job)) queue.forget()
    else queue.finish()
    return okResult(encode(changeResult, jobs.length))
  })
}

function setPaused({ space, state }: QueueContext, queue: Queue, isPaused: boolean): Uint8Array {
  const head = headPrefix + queue.name
  if (isPaused && state.index.get(head) === undefined)
    space
      .growth()
      ?.put(head, 1)
      .put(queue.prefix + tags.paused, 0)
      .check()
  return space.exempt(() => {
    queue.setPaused(isPaused)
    queue.finish()
    return okResult(encode(changeResult, 0))
  })
}

function select(queue: Queue, action: JobAction, { id, limit, lastSequence }: ChangeArgs): readonly JobRecord[] {
  if (id !== '') {
    const job = queue.job(id)
    return job !== undefined && statesOf[action].includes(job.state) ? [job] : []
  }
  if (lastSequence !== undefined) return statesOf[action].includes('failed') ? counted(queue, limit, lastSequence) : []
  const jobs: JobRecord[] = []
  for (const state of statesOf[action]) jobs.push(...queue.jobsIn(state, limit - jobs.length))
  return jobs
}

/** The first of the failed jobs that a status with this sequence has counted. */
function counted(queue: Queue, limit: number, lastSequence: number): readonly JobRecord[] {
  // The queue has been removed since.
  if (lastSequence > queue.sequenceBefore) return []
  // A status also counts the last attempts of overdue workers, whose jobs have got their sequences only in this command.
  if (lastSequence === queue.sequenceBefore) return queue.jobsIn('failed', limit)
  return queue.first(limit, tags.failed, tags.failed + sortable(lastSequence + 1)).map((key) => queue.jobAt(key))
}
