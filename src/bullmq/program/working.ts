/** The operations of workers: taking a job, keeping its lock, and the ways in which it leaves the active state. */
import { passClaimOn } from './adding.ts'
import { between, count, flag, json, jsonString, name, oneOf, optional, shape, textUpTo, time } from './checks.ts'
import { numberAt } from './keys.ts'
import { type Refusal, type Taken, refusal } from './messages.ts'
import { countFinished } from './metrics.ts'
import { jobOperation, operation } from './operation.ts'
import { childCount, reportToParent } from './parents.ts'
import { type Queue, placeOf } from './queue.ts'
import { countStart, limitedMs, limiter, windowMsLeft } from './rate-limit.ts'
import { type FinishedState, type Job, type JobRow, rowOf, textFields } from './records.ts'
import { discard, isLocked } from './removal.ts'
import { enqueue, postpone, promoteDue, requeue } from './waiting.ts'

/** With this token a job gets no lock, and its lock is not checked. */
const noToken = '0'

/** The idle processes that a queue remembers. Others ask for a job a little later. */
const idleMax = 16

/** The jobs that a finishing job may prune when the piece of its call is used up. With two, a backlog still shrinks. */
const prunedAtLeast = 2

const taker = shape({
  token: name,
  lockMs: count,
  workerName: optional(name),
  limiter: optional(limiter),
  /** Names the process, which is called when the queue has work again. */
  process: optional(textUpTo(32)),
})

const failure = shape({ reason: optional(jsonString), stacktrace: optional(json) })

/** Which finished jobs stay: at most `count`, and none older than `age` seconds, of which `limit` go at a time. */
const retention = shape({
  count: optional(time),
  age: optional(between(-Number.MAX_VALUE, Number.MAX_VALUE)),
  limit: optional(time),
})

/** Hands the next job to a worker, or says why there is none. */
function take(queue: Queue, { token, lockMs, workerName, limiter, process }: ReturnType<typeof taker>): Taken {
  promoteDue(queue)
  const waitMs = limitedMs(queue, limiter)
  if (waitMs > 0) return { limitedMs: waitMs }
  const entry = queue.isReady ? (queue.first('wait') ?? queue.first('prioritized')) : undefined
  if (entry === undefined) {
    if (process !== undefined && queue.exists) noteIdle(queue, process)
    return { due: queue.due }
  }
  const job = queue.jobAt(entry)
  if (job.deferredFailure === undefined) countStart(queue, limiter)
  queue.move(job, 'active')
  if (token !== noToken) {
    job.token = token
    job.lockedUntil = queue.storage.logTime + lockMs
  }
  job.processedOn = queue.call.now
  job.processedBy = workerName ?? job.processedBy
  job.attemptsStarted = (job.attemptsStarted ?? 0) + 1
  queue.tell('active', job, 'prev', 'waiting')
  return { job: [job.id, rowWithTexts(queue, job)] }
}

function noteIdle({ header: { idle } }: Queue, process: string): void {
  if (idle.includes(process)) return
  if (idle.push(process) > idleMax) idle.shift()
}

/** A copy of the job, since later operations of the call may change it. */
function rowWithTexts(queue: Queue, job: Job): JobRow {
  const shown = { ...job, token: undefined, logs: undefined }
  for (const field of textFields) {
    const length = job[field]
    if (typeof length !== 'number' || length > queue.call.replyCharsLeft) continue
    queue.call.replyCharsLeft -= length
    shown[field] = queue.text(job, field)
  }
  return rowOf(shown)
}

function checkLock(queue: Queue, job: Job, token: string): Refusal | undefined {
  if (token === noToken) return undefined
  if (!isLocked(queue, job)) return refusal('missingLock')
  return job.token === token ? undefined : refusal('otherLock')
}

function checkActive(queue: Queue, job: Job, token: string): Refusal | undefined {
  return checkLock(queue, job, token) ?? (job.state === 'active' ? undefined : refusal('wrongState'))
}

function endAttempt(queue: Queue, job: Job, failed: ReturnType<typeof failure> | undefined): void {
  job.attemptsMade = (job.attemptsMade ?? 0) + 1
  if (failed?.reason !== undefined) queue.setText(job, 'failedReason', failed.reason)
  if (failed?.stacktrace !== undefined) queue.setText(job, 'stacktrace', failed.stacktrace)
}

function prune(
  queue: Queue,
  state: FinishedState,
  { count = -1, age, limit = 1000 }: ReturnType<typeof retention>,
): void {
  for (let pruned = 0; ; pruned++) {
    const isTooMany = count > 0 && queue.count(state) > count
    const oldest = isTooMany || (age !== undefined && pruned < limit) ? queue.first(state) : undefined
    if (oldest === undefined) return
    if (!isTooMany && numberAt(oldest.place, 0) > queue.call.now - (age ?? 0) * 1000) return
    if (pruned >= prunedAtLeast && !queue.storage.takeRoom()) return
    discard(queue, queue.jobAt(oldest))
  }
}

const finishing = shape({
  id: name,
  token: name,
  state: oneOf(['completed', 'failed']),
  /** The result, or the reason of the failure. */
  value: json,
  stacktrace: optional(json),
  attempts: optional(time),
  keep: retention,
  metricsPoints: optional(count),
  next: optional(taker),
})

function finish(queue: Queue, job: Job, args: ReturnType<typeof finishing>): Taken | Refusal {
  const { state, value, keep } = args
  if (state === 'completed' && childCount(job, 'unprocessed') > 0) return refusal('pendingChildren')
  if (state === 'completed' && childCount(job, 'failed') > 0) return refusal('failedChildren')
  const refused = checkActive(queue, job, args.token)
  if (refused !== undefined) return refused
  passClaimOn(queue, job)
  reportToParent(queue, job, state, value)
  endAttempt(queue, job, { stacktrace: args.stacktrace })
  if (keep.count === 0) {
    discard(queue, job)
  } else {
    queue.setText(job, state === 'failed' ? 'failedReason' : 'returnvalue', value)
    job.finishedOn = queue.call.now
    if (state === 'failed') job.deferredFailure = undefined
    queue.move(job, state, { rank: queue.call.now })
    prune(queue, state, keep)
  }
  queue.events.add(state, ['jobId', job.id, 'prev', 'active'], value)
  const { attemptsMade = 0 } = job
  if (state === 'failed' && attemptsMade >= (args.attempts ?? 0))
    queue.tell('retries-exhausted', job, 'attemptsMade', attemptsMade)
  if (args.metricsPoints) countFinished(queue, state, args.metricsPoints)
  const taken = args.next === undefined ? {} : take(queue, args.next)
  const expectsMore = Boolean(taken.limitedMs ?? taken.due) || (args.next !== undefined && queue.isPaused)
  if (!expectsMore && queue.readyCount + queue.count('active') === 0) queue.events.add('drained', [])
  return taken
}

/** Returns a job that has lost its lock to the front of the queue. After too many times, its next worker fails it. */
function recover(queue: Queue, job: Job, stallsMax: number): void {
  job.stalledCounter = (job.stalledCounter ?? 0) + 1
  const repeats =
    job.schedulerId !== undefined && queue.storage.get(queue.keys.scheduler(job.schedulerId)) !== undefined
  if (job.stalledCounter > stallsMax && !repeats) job.deferredFailure = 'job stalled more than allowable limit'
  queue.move(job, 'wait', { atFront: true })
  queue.tell('waiting', job, 'prev', 'active')
  queue.tell('stalled', job)
}

/** The active jobs that a check has yet to look at. */
const stallCursor = shape({ after: optional(name), sequence: count })
export type StallCursor = ReturnType<typeof stallCursor>

/** Only a job that was already active at the previous check can count as stalled. */
function beginStallCheck(queue: Queue, intervalMs: number): StallCursor | undefined {
  const { header, storage } = queue
  const previous = header.stallCheck
  if (!queue.exists || (previous?.until ?? 0) > storage.logTime) return undefined
  header.stallCheck = { until: storage.logTime + intervalMs, sequence: header.sequence }
  return previous && { sequence: previous.sequence }
}

export const workingOperations = {
  take: operation(taker, take),

  finish: jobOperation(finishing, finish),

  /** Delays an active job. With `failure`, that counts as an attempt. */
  delay: jobOperation(
    shape({ id: name, token: name, from: time, delay: time, failure: optional(failure), next: optional(taker) }),
    (queue, job, args): Taken | Refusal => {
      const refused = checkActive(queue, job, args.token)
      if (refused !== undefined) return refused
      if (args.failure !== undefined) endAttempt(queue, job, args.failure)
      postpone(queue, job, args.from, args.delay)
      return args.next === undefined ? {} : take(queue, args.next)
    },
  ),

  /** Ends a failed attempt, after which the job waits again. */
  retry: jobOperation(shape({ id: name, token: name, lifo: flag, failure }), (queue, job, args) => {
    const refused = checkActive(queue, job, args.token)
    if (refused !== undefined) return refused
    promoteDue(queue)
    endAttempt(queue, job, args.failure)
    return requeue(queue, job, args.lifo)
  }),

  /** Returns a job to the front without counting an attempt. Answers for how long the rate limiter's window lasts. */
  giveBack: jobOperation(shape({ id: name, token: name }), (queue, job, { token }) => {
    const refused = checkLock(queue, job, token)
    if (refused !== undefined) return refused
    if (job.state === 'active') {
      enqueue(queue, job, true)
      queue.tell('waiting', job, 'prev', 'active')
    }
    return windowMsLeft(queue)
  }),

  /** Answers whether the job now waits, which it does if `child`, or without that any child, is unprocessed. */
  waitForChildren: jobOperation(
    shape({ id: name, token: name, child: optional(shape({ queue: name, id: name })) }),
    (queue, job, { token, child }) => {
      if (childCount(job, 'failed') > 0) return refusal('failedChildren')
      if (childCount(job, 'unprocessed') === 0) return false
      if (child && queue.storage.get(queue.keys.link(job.serial, 'unprocessed', child)) === undefined) return false
      const refused = checkActive(queue, job, token)
      if (refused !== undefined) return refused
      queue.move(job, 'waiting-children', { rank: queue.call.now })
      queue.tell('waiting-children', job, 'prev', 'active')
      return true
    },
  ),

  /** Answers whether the token still held the lock. */
  extendLock: operation(shape({ id: name, token: name, lockMs: count }), (queue, { id, token, lockMs }) => {
    const job = queue.job(id)
    if (job?.token !== token || !isLocked(queue, job)) return false
    job.lockedUntil = queue.storage.logTime + lockMs
    queue.touch(job)
    return true
  }),

  /** One piece of a check for stalled jobs. The queue allows one check in `intervalMs`, however many workers ask. */
  recoverStalled: operation(
    shape({ intervalMs: count, stallsMax: count, cursor: optional(stallCursor) }),
    (queue, args): { ids: string[]; cursor?: StallCursor } => {
      const ids: string[] = []
      const cursor = args.cursor ?? beginStallCheck(queue, args.intervalMs)
      if (cursor === undefined) return { ids }
      let { after } = cursor
      for (const entry of queue.entries('active', queue.storage.roomLeft + 1, after, placeOf(cursor.sequence + 1))) {
        if (!queue.storage.takeRoom()) return { ids, cursor: { after, sequence: cursor.sequence } }
        after = entry.place
        const job = queue.jobAt(entry)
        if (isLocked(queue, job)) continue
        recover(queue, job, args.stallsMax)
        ids.push(job.id)
      }
      return { ids }
    },
  ),
}
