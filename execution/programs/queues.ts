/** The commands of the queues program. They add no job, so only a pause that creates its queue can be refused for lack of room. */
import type { ByteReader } from '../../base/index.ts'
import { changeResult, decode, encode, exchangeResult, optionsOf, readsOptionsMark } from '../format/queue-codec.ts'
import type { ChangeArgs, JobAction, JobRecord, StoredState } from '../format/queue-codec.ts'
import { okResult } from '../format/result.ts'
import { headPrefix, tags } from '../queues/keys.ts'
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
  return space.exempt(() => {
    const { lost, taken } = exchange(queue, { ...args, outcomes, stacks })
    const notice = queue.finish()
    // A worker has no use for priorities.
    const hasAttempts = taken.some(({ job }) => (job.options?.maxAttempts ?? 0) > 0)
    const isSent = hasAttempts && args.worker.startsWith(readsOptionsMark)
    const options = isSent ? optionsOf(taken.map(({ job }) => job)) : undefined
    return okResult(encode(exchangeResult, { revision: state.revision, notice, lost, taken, options }))
  })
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

function select(queue: Queue, action: JobAction, { id, limit }: ChangeArgs): readonly JobRecord[] {
  if (id !== '') {
    const job = queue.job(id)
    return job !== undefined && statesOf[action].includes(job.state) ? [job] : []
  }
  const jobs: JobRecord[] = []
  for (const state of statesOf[action]) jobs.push(...queue.jobsIn(state, limit - jobs.length))
  return jobs
}
