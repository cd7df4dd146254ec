/** The commands of the queues program. They add no job, so they are never refused for lack of room. */
import type { ByteReader } from '../../base/index.ts'
import { changeArgs, changeResult, decode, encode, exchangeArgs, exchangeResult } from '../format/queue-codec.ts'
import type { ChangeArgs, JobRecord, StoredState } from '../format/queue-codec.ts'
import { okResult } from '../format/result.ts'
import { tags } from '../queues/keys.ts'
import { Queue, ownRevisions } from '../queues/queue.ts'
import type { QueueContext } from '../queues/queue.ts'
import { exchange, expireWorkers } from '../queues/workers.ts'

/** What is kept of the reason of a failure while there is no room. */
const shortReasonBytes = 64

export function exchangeJobs(context: QueueContext, reader: ByteReader): Uint8Array {
  const { state, space } = context
  const args = decode(exchangeArgs, reader.rest())
  const queue = new Queue(context, args.queue, ownRevisions(state))
  const outcomes = space.isFull
    ? args.outcomes.map((one) => ({ ...one, reason: one.reason.slice(0, shortReasonBytes) }))
    : args.outcomes
  return space.exempt(() => {
    const { lost, taken } = exchange(queue, { ...args, outcomes })
    const notice = queue.finish()
    return okResult(encode(exchangeResult, { revision: state.revision, notice, lost, taken }))
  })
}

/** Blocked jobs come first, because removing another job can change their state. */
const statesOf: Readonly<Record<ChangeArgs['action'], readonly StoredState[]>> = {
  cancel: ['blocked', 'delayed', 'suspect', 'ready'],
  retry: ['failed'],
  discard: ['failed'],
  remove: ['blocked', 'delayed', 'suspect', 'ready', 'failed', 'running'],
}

export function changeJobs(context: QueueContext, reader: ByteReader): Uint8Array {
  const args = decode(changeArgs, reader.rest())
  const queue = new Queue(context, args.queue, ownRevisions(context.state))
  return context.space.exempt(() => {
    expireWorkers(queue)
    const jobs = select(queue, args)
    for (const job of jobs) {
      if (args.action === 'retry') queue.retry(job)
      else queue.remove(job)
    }
    if (args.action === 'remove' && !queue.hasAny(tags.job)) queue.forget()
    else queue.finish()
    return okResult(encode(changeResult, jobs.length))
  })
}

function select(queue: Queue, { action, id, limit }: ChangeArgs): readonly JobRecord[] {
  if (id !== '') {
    const job = queue.job(id)
    return job !== undefined && statesOf[action].includes(job.state) ? [job] : []
  }
  const jobs: JobRecord[] = []
  for (const state of statesOf[action]) jobs.push(...queue.jobsIn(state, limit - jobs.length))
  return jobs
}
