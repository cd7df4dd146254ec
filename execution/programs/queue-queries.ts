/** The queries of the queues program. None visits more jobs than it answers, except for one job of each priority in the status, and those of workers. */
import { latin1, prefixEnd } from '../../base/index.ts'
import {
  decode,
  encode,
  getResult,
  listArgs,
  listResult,
  optionsOf,
  pageResult,
  queueLimits,
  statusResult,
} from '../format/queue-codec.ts'
import type { FoundJobs, JobRecord, QueryArgs, ShownState, WholeJob } from '../format/queue-codec.ts'
import { jobOptionsFlag, overdueJobsFlag } from '../format/flags.ts'
import { okResult } from '../format/result.ts'
import { prices } from '../fuel/prices.ts'
import {
  QueueKeys,
  bytesOf,
  firstDelayed,
  headPrefix,
  prioritized,
  priorityPrefixLength,
  sortable,
  tags,
  unplaced,
} from '../queues/keys.ts'
import { argumentLayouts } from '../queues/queue.ts'
import type { QueueContext } from '../queues/queue.ts'
import { ShownQueue } from '../queues/shown.ts'

/** The most priorities among which the status looks for the oldest job. */
const prioritiesMax = 100
/** The most workers among which a query looks for those of its jobs. */
const workersMax = 1000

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

function shownAt({ activation }: QueueContext, queue: QueueKeys, logTime: number): ShownQueue {
  return new ShownQueue(queue, activation.flagOn(overdueJobsFlag) ? logTime : undefined)
}

export function queueStatus(context: QueueContext, args: Uint8Array, logTime: number): Uint8Array {
  const { queue: name, nowMs, wantsAll, wantsDetails } = decode(argumentLayouts(context).status, args)
  const queue = new QueueKeys(context, name)
  const { waiting, running, delayed, failed } = rangesAt(nowMs)
  const shown = shownAt(context, queue, logTime)
  const firsts = (['suspect', 'ready', 'blocked'] as const).flatMap((state) => queue.jobsIn(state, 1))
  firsts.push(...shown.first(1, ...running).map((key) => shown.jobAt(key)), ...shown.waiting)
  if (context.activation.flagOn(jobOptionsFlag)) firsts.push(...firstOfEachPriority(queue))
  return okResult(
    encode(statusResult, {
      waiting: shown.count(...waiting),
      running: shown.count(...running),
      delayed: shown.count(...delayed),
      failed: shown.count(...failed),
      oldestAgeMs: nowMs - Math.min(nowMs, earliestDueMs(queue), ...firsts.map(({ sinceMs }) => sinceMs)),
      isPaused: wantsAll === true || wantsDetails === true ? queue.has(tags.paused) : undefined,
      lastSequence: wantsDetails === true ? queue.storedSequence() : undefined,
    }),
  )
}

/** Begins with the least urgent priority, because its jobs wait longest. */
function firstOfEachPriority(queue: QueueKeys): readonly JobRecord[] {
  const jobs: JobRecord[] = []
  for (let end: string = tags.blocked; jobs.length < prioritiesMax;) {
    const last = queue.last(prioritized, end)
    if (last === undefined) break
    end = last.slice(0, priorityPrefixLength)
    jobs.push(...queue.first(1, end).map((key) => queue.jobAt(key)))
  }
  return jobs
}

function earliestDueMs(queue: QueueKeys): number {
  const dueMs = queue.earliest(tags.delayed)
  if (dueMs > 0) return dueMs
  const arrivals = queue.first(1, unplaced).map((key) => queue.jobAt(key).sinceMs)
  return Math.min(...arrivals, ...queue.first(1, firstDelayed, tags.running).map((key) => queue.jobAt(key).dueMs))
}

function found(queue: QueueKeys, jobs: readonly WholeJob[], { wantsAll, wantsDetails }: QueryArgs): FoundJobs {
  const options = wantsAll === true ? optionsOf(jobs.map(({ job }) => job)) : undefined
  if (wantsDetails !== true) return { jobs, options }
  const workers = workersOf(queue, new Set(jobs.flatMap(({ job }) => (job.state === 'running' ? [job.sequence] : []))))
  const details = jobs.map(({ job }) => ({ stack: job.stack ?? '', worker: workers.get(job.sequence) ?? '' }))
  return { jobs, options: options ?? [], details }
}

/** The names of the workers of running jobs, by their sequences. A job does not name its worker, so that taking it writes less. */
function workersOf(queue: QueueKeys, sequences: ReadonlySet<number>): ReadonlyMap<number, string> {
  const workers = new Map<number, string>()
  for (const key of queue.first(sequences.size > 0 ? workersMax : 0, tags.worker)) {
    const name = key.slice(tags.worker.length)
    for (const { sequence } of queue.worker(name)?.claims ?? [])
      if (sequences.has(sequence)) workers.set(sequence, name)
    if (workers.size === sequences.size) break
  }
  return workers
}

export function getJob(context: QueueContext, args: Uint8Array, logTime: number): Uint8Array {
  const asked = decode(argumentLayouts(context).get, args)
  const { queue: name, id } = asked
  const queue = new QueueKeys(context, name)
  const job = shownAt(context, queue, logTime).job(id)
  return okResult(encode(getResult, found(queue, job === undefined ? [] : [queue.whole(job)], asked)))
}

export function pageOfJobs(context: QueueContext, args: Uint8Array, logTime: number): Uint8Array {
  const asked = decode(argumentLayouts(context).page, args)
  const { queue: name, nowMs, state, after, limit } = asked
  const queue = new QueueKeys(context, name)
  const [start, end] = rangesAt(nowMs)[state]
  const shown = shownAt(context, queue, logTime)
  const keys = shown.first(limit + 1, after < start ? start : `${after}\0`, end)
  const jobs: WholeJob[] = []
  let bytes = 0
  for (const key of keys.slice(0, limit)) {
    const whole = queue.whole(shown.jobAt(key))
    jobs.push(whole)
    bytes += bytesOf(whole) + (whole.job.stack?.length ?? 0)
    if (bytes >= queueLimits.answerBytes) break
  }
  const next = jobs.length < keys.length ? (keys[jobs.length - 1] ?? '') : ''
  return okResult(encode(pageResult, { ...found(queue, jobs, asked), next }))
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
