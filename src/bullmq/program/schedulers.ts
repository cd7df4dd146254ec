/**
 * Job schedulers. Each has one job for its next run, and the worker that takes that job asks for the one after it. BullMQ
 * computes the times of a cron pattern, and the program those of a fixed interval.
 */
import { create } from './adding.ts'
import {
  between,
  fittingOneValue,
  flag,
  json,
  jsonObject,
  jsonString,
  name,
  optional,
  priority,
  shape,
  textUpTo,
  time,
} from './checks.ts'
import { schedulerIdBytesMax } from './limits.ts'
import { type Refusal, refusal } from './messages.ts'
import { operation } from './operation.ts'
import type { Queue } from './queue.ts'
import type { Job, Scheduler } from './records.ts'
import { discard, purge } from './removal.ts'

/** How many later runs are tried if the job of a run exists already. */
const laterRunsMax = 32

const schedulerId = textUpTo(schedulerIdBytesMax)
const interval = between(1, Number.MAX_SAFE_INTEGER)

/** The options of the job of one run. */
const runOptions = shape({
  opts: jsonObject,
  priority: optional(priority),
  lifo: flag,
  deduplicationId: optional(name),
})

const definition = shape({
  name: jsonString,
  data: json,
  opts: jsonObject,
  rule: jsonObject,
  every: optional(interval),
  offset: optional(time),
})

const upsert = shape({
  id: schedulerId,
  /** The time of the next run of a cron pattern. */
  next: optional(time),
  startDate: optional(time),
  scheduler: fittingOneValue(definition, 'the template of a scheduler'),
  run: runOptions,
})

const runId = (id: string, at: number): string => `repeat:${id}:${at}`

function schedulerOf(queue: Queue, id: string): Scheduler | undefined {
  return queue.storage.getJson<Scheduler>(queue.keys.scheduler(id))
}

/** Without this job its scheduler would stop, so only the scheduler may remove it. */
export function isNextRun(queue: Queue, job: Job): boolean {
  if (job.schedulerId === undefined) return false
  const scheduler = schedulerOf(queue, job.schedulerId)
  return scheduler !== undefined && job.id === runId(job.schedulerId, scheduler.next)
}

/** The first multiple of `every`, shifted by `offset`, that lies in the future. */
function nextOnGrid(now: number, every: number, offset: number): number {
  const inThisInterval = Math.floor(now / every) * every + offset
  return Math.floor(inThisInterval > now ? inThisInterval : inThisInterval + every)
}

/** Runs that were missed are skipped. */
function runAfter(previous: number, now: number, every: number, offset: number): number {
  return previous + every < now ? nextOnGrid(now, every, offset) : Math.floor(previous + every)
}

function firstRun(now: number, every: number, offset: number, startDate: number | undefined): number {
  if (startDate !== undefined) return Math.max(startDate, now)
  return offset > 0 ? nextOnGrid(now, every, offset) : now
}

export function deleteScheduler(queue: Queue, id: string): Scheduler | undefined {
  const scheduler = schedulerOf(queue, id)
  if (scheduler === undefined) return undefined
  queue.storage.delete(queue.keys.scheduler(id))
  queue.storage.delete(queue.keys.scheduleEntry(id, scheduler.next))
  queue.header.schedulers--
  return scheduler
}

/** Stores a scheduler with the job of its next run, whose id must be free. Returns that id and the job's delay. */
function schedule(
  queue: Queue,
  id: string,
  scheduler: Scheduler,
  run: ReturnType<typeof runOptions>,
): [string, number] {
  const { storage, keys, header, call } = queue
  deleteScheduler(queue, id)
  storage.put(keys.scheduler(id), JSON.stringify(scheduler))
  storage.put(keys.scheduleEntry(id, scheduler.next), JSON.stringify([id, scheduler.next]))
  header.schedulers++
  header.lastId++
  const jobId = runId(id, scheduler.next)
  const delay = Math.max(scheduler.next - call.now, 0)
  const deduplication = run.deduplicationId === undefined ? undefined : { id: run.deduplicationId }
  const { name, data } = scheduler
  create(queue, jobId, { ...run, name, data, timestamp: call.now, delay, deduplication, schedulerId: id }, delay)
  return [jobId, delay]
}

/** The job of the next run, unless it has started. As on Redis, a paused queue also keeps one that is waiting. */
function replaceableRun(queue: Queue, id: string, old: Scheduler | undefined): Job | undefined {
  const job = old && queue.job(runId(id, old.next))
  const isReplaceable =
    job?.state === 'delayed' || job?.state === 'prioritized' || (job?.state === 'wait' && !queue.isPaused)
  return isReplaceable ? job : undefined
}

function upsertScheduler(queue: Queue, args: ReturnType<typeof upsert>): [string, number] | Refusal {
  const { id, scheduler } = args
  const { now } = queue.call
  const old = schedulerOf(queue, id)
  const replaced = replaceableRun(queue, id, old)
  const isTaken = (at: number): boolean => (queue.job(runId(id, at)) ?? replaced) !== replaced
  const { every } = scheduler
  let next = args.next ?? now
  let offset = scheduler.offset ?? 0
  if (every !== undefined) {
    const previous = old?.every === every ? old.next : undefined
    next =
      previous === undefined ? firstRun(now, every, offset, args.startDate) : runAfter(previous, now, every, offset)
    offset ||= Math.floor(next % every)
    if (replaced !== undefined) next = previous ?? next
    for (let tries = 0; isTaken(next); tries++) {
      if (tries === laterRunsMax) return refusal('runsExist')
      next = Math.floor(next + every)
    }
  } else if (isTaken(next) && replaced === undefined) {
    return refusal('runExists')
  } else if (old !== undefined && queue.job(runId(id, next))?.state === 'active') {
    // That run was promoted, and its worker needs the job to finish it.
    next = old.next
  }
  if (replaced !== undefined) {
    purge(queue, replaced)
    const earlierRun = queue.job(runId(id, next))
    if (earlierRun !== undefined) discard(queue, earlierRun)
  }
  const keptOffset = replaced === undefined ? offset : (scheduler.offset ?? old?.offset)
  return schedule(queue, id, { ...scheduler, next, offset: keptOffset, iterations: old?.iterations ?? 1 }, args.run)
}

export const schedulerOperations = {
  /** Answers with the id and the delay of the next run's job. */
  upsertScheduler: operation(upsert, upsertScheduler),

  /** Adds the job that follows the job `after`, and answers with its id. Asking twice adds one job. */
  scheduleNext: operation(
    shape({ id: schedulerId, after: optional(name), next: optional(time), run: runOptions }),
    (queue, { id, after, run, ...args }) => {
      const scheduler = schedulerOf(queue, id)
      if (scheduler === undefined || after !== runId(id, scheduler.next)) return null
      const { every, offset = 0, iterations } = scheduler
      const next = every === undefined ? args.next : runAfter(scheduler.next, queue.call.now, every, offset)
      if (next === undefined) return null
      if (queue.job(runId(id, next)) === undefined)
        return schedule(queue, id, { ...scheduler, next, iterations: iterations + 1 }, run)[0]
      queue.tell('duplicated', { id: runId(id, next) })
      return null
    },
  ),

  /** Answers whether the scheduler existed. */
  removeScheduler: operation(shape({ id: name }), (queue, { id }) => {
    const scheduler = deleteScheduler(queue, id)
    const job = scheduler && queue.job(runId(id, scheduler.next))
    if (job?.state === 'delayed') {
      discard(queue, job)
      queue.tell('removed', job, 'prev', 'delayed')
    }
    return scheduler !== undefined
  }),
}
