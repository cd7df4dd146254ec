/** The queries of the queues program. None visits more jobs than it answers. */
import { latin1, prefixEnd } from '../../base/index.ts'
import {
  decode,
  encode,
  getArgs,
  listArgs,
  listResult,
  pageArgs,
  pageResult,
  queueLimits,
  statusArgs,
  statusResult,
  wholeJobs,
} from '../format/queue-codec.ts'
import type { ShownState, WholeJob } from '../format/queue-codec.ts'
import { okResult } from '../format/result.ts'
import { prices } from '../fuel/prices.ts'
import { QueueKeys, bytesOf, headPrefix, sortable, tags } from '../queues/keys.ts'
import type { QueueContext } from '../queues/queue.ts'

/** The tags of the states are in this order. A job whose delay is over is waiting, even if no worker has noticed. */
function rangesAt(nowMs: number): Readonly<Record<ShownState, readonly [start: string, end: string]>> {
  const notDue = tags.delayed + sortable(nowMs + 1)
  return {
    waiting: [tags.suspect, notDue],
    delayed: [notDue, tags.running],
    running: [tags.running, tags.failed],
    failed: [tags.failed, `${tags.failed}\xff`],
  }
}

export function queueStatus(context: QueueContext, args: Uint8Array): Uint8Array {
  const { queue: name, nowMs } = decode(statusArgs, args)
  const queue = new QueueKeys(context, name)
  const { waiting, running, delayed, failed } = rangesAt(nowMs)
  const firsts = (['suspect', 'ready', 'blocked', 'running'] as const).flatMap((state) => queue.jobsIn(state, 1))
  return okResult(
    encode(statusResult, {
      waiting: queue.count(...waiting),
      running: queue.count(...running),
      delayed: queue.count(...delayed),
      failed: queue.count(...failed),
      oldestAgeMs: nowMs - Math.min(nowMs, queue.earliest(tags.delayed), ...firsts.map(({ sinceMs }) => sinceMs)),
    }),
  )
}

export function getJob(context: QueueContext, args: Uint8Array): Uint8Array {
  const { queue: name, id } = decode(getArgs, args)
  const queue = new QueueKeys(context, name)
  const job = queue.job(id)
  return okResult(encode(wholeJobs, job === undefined ? [] : [queue.whole(job)]))
}

export function pageOfJobs(context: QueueContext, args: Uint8Array): Uint8Array {
  const { queue: name, nowMs, state, after, limit } = decode(pageArgs, args)
  const queue = new QueueKeys(context, name)
  const [start, end] = rangesAt(nowMs)[state]
  const keys = queue.first(limit + 1, after < start ? start : `${after}\0`, end)
  const jobs: WholeJob[] = []
  let bytes = 0
  for (const key of keys.slice(0, limit)) {
    const whole = queue.whole(queue.jobAt(key))
    jobs.push(whole)
    bytes += bytesOf(whole)
    if (bytes >= queueLimits.answerBytes) break
  }
  return okResult(encode(pageResult, { jobs, next: jobs.length < keys.length ? (keys[jobs.length - 1] ?? '') : '' }))
}

export function listQueues({ state, meter }: QueueContext, args: Uint8Array): Uint8Array {
  const { prefix, after } = decode(listArgs, args)
  const names: string[] = []
  const start = headPrefix + (after < prefix ? prefix : `${after}\0`)
  state.index.ascend(start, prefixEnd(headPrefix + prefix), (key) => {
    return names.push(latin1(state.keys.view(key), headPrefix.length)) < queueLimits.jobs
  })
  meter.charge(prices.operation * names.length)
  return okResult(encode(listResult, names))
}
