/**
 * Hands jobs to workers and takes them back. In one *exchange* a worker reports outcomes, renews its deadline, and takes
 * jobs. It names all that it still runs, so the jobs of an answer that it never got are put back by its next exchange.
 */
import { NitroError, fromLatin1, latin1 } from '../../base/index.ts'
import { encode, queueLimits } from '../format/queue-codec.ts'
import type { ExchangeArgs, ExchangeResult, JobRecord, Outcome, WholeJob } from '../format/queue-codec.ts'
import { bytesOf, prioritized, sortable, tags, workerRecord } from './keys.ts'
import type { WorkerRecord } from './keys.ts'
import type { Queue } from './queue.ts'

const crashReason = 'its worker died or lost the cluster while it ran'
const withoutDetails = { delayMs: 0, reason: '' } as const

/** Throws `Superseded` for an exchange that a later one has overtaken. */
export function exchange(queue: Queue, args: ExchangeArgs): Pick<ExchangeResult, 'lost' | 'taken'> {
  const { worker, firstToken } = args
  const before = queue.worker(worker)
  if (before !== undefined && firstToken <= before.firstToken) throw new NitroError('Superseded', '')
  if (before !== undefined) queue.delete(deadlineKey(worker, before.deadline))
  const unmatched = new Set(args.running)
  const outcomes = new Map(args.outcomes.map((outcome) => [outcome.token, outcome]))
  const stackOf = (token: number): string | undefined => args.stacks?.find((one) => one.token === token)?.stack
  const claims: WorkerRecord['claims'][number][] = []
  for (const { token, sequence } of before?.claims ?? []) {
    const isAbandoned = outcomes.get(token)?.kind === 'abandoned'
    if ((isAbandoned || unmatched.has(token)) && queue.has(tags.running + sortable(sequence))) {
      unmatched.delete(token)
      claims.push({ token, sequence, isAbandoned })
    } else
      settle(
        queue,
        queue.running(sequence),
        outcomes.get(token) ?? { kind: 'released', ...withoutDetails },
        stackOf(token),
      )
  }
  const mayHaveLostJobs = expireWorkers(queue)
  const hasDueJobs = queue.releaseDue()
  // A job that has yet to become ready may be more urgent than any with a priority. The notice makes the worker ask again at once.
  const end = queue.hasOverdueJobsFlag && (hasDueJobs || mayHaveLostJobs) ? prioritized : undefined
  const wanted = queue.isPaused ? 0 : Math.min(args.wanted, queueLimits.jobs - claims.length)
  const taken = take(queue, wanted, args.takesSuspect, end)
  claims.push(...taken.map(({ job }, at) => ({ token: firstToken + at, sequence: job.sequence, isAbandoned: false })))
  if (claims.length > 0) {
    const deadline = Math.min(queue.logTime + args.ttlMs + queue.graceMs, queueLimits.timeMs)
    queue.put(tags.worker + worker, encode(workerRecord, { deadline, firstToken, claims }))
    queue.put(deadlineKey(worker, deadline), fromLatin1(worker))
  } else if (before !== undefined) queue.delete(tags.worker + worker)
  return { lost: [...unmatched], taken }
}

/** Takes back the jobs of workers whose deadline has passed, up to a bound. Returns whether it has reached that. */
export function expireWorkers(queue: Queue): boolean {
  for (let jobs = 0; jobs < queueLimits.jobs;) {
    const [key] = queue.due(1, tags.deadline, queue.logTime)
    if (key === undefined) return false
    const worker = latin1(queue.value(key))
    for (const claim of queue.worker(worker)?.claims ?? []) {
      settle(queue, queue.running(claim.sequence), expiryOf(claim))
      jobs++
    }
    queue.delete(key)
    queue.delete(tags.worker + worker)
  }
  return true
}

/** How an attempt ends at the deadline of its worker. */
export function expiryOf({ isAbandoned }: { readonly isAbandoned: boolean }): Omit<Outcome, 'token'> {
  return { kind: isAbandoned ? 'released' : 'lost', ...withoutDetails }
}

function settle(queue: Queue, job: JobRecord | undefined, outcome: Omit<Outcome, 'token'>, stack?: string): void {
  if (job === undefined) return
  const after = afterAttempt(job, outcome)
  if (after === undefined) queue.remove(job)
  else if (after.hasFailed) queue.fail(after.job, stack)
  else queue.putBack(after.job, outcome.delayMs)
}

/** The job with its attempt counted, and whether that was its last. Undefined if it has succeeded. */
export function afterAttempt(
  job: JobRecord,
  { kind, reason }: Omit<Outcome, 'token'>,
): { readonly job: JobRecord; readonly hasFailed: boolean } | undefined {
  if (kind === 'done' || job.isCommitted) return undefined
  if (kind === 'released') return { job, hasFailed: false }
  const counts =
    kind === 'lost'
      ? { crashes: job.crashes + 1, reason: crashReason }
      : { crashes: 0, failures: job.failures + 1, reason }
  const after = { ...job, ...counts, attempts: job.attempts + 1 }
  // Workers of 0.4.0 do not know the attempts of a job.
  const isUsedUp = after.failures >= (job.options?.maxAttempts || Infinity)
  return { job: after, hasFailed: kind === 'failed' || isUsedUp || after.crashes >= queueLimits.losses }
}

/** Takes ready jobs only up to the index key `end`, if there is one. */
function take(queue: Queue, wanted: number, takesSuspect: boolean, end: string | undefined): readonly WholeJob[] {
  const suspects = takesSuspect ? queue.first(Math.min(wanted, 1), tags.suspect) : []
  const taken: WholeJob[] = []
  let bytes = 0
  for (const key of suspects.length > 0 ? suspects : queue.first(wanted, tags.ready, end)) {
    const whole = queue.whole(queue.jobAt(key))
    queue.start(whole.job)
    taken.push(whole)
    bytes += bytesOf(whole)
    if (bytes >= queueLimits.answerBytes) break
  }
  return taken
}

function deadlineKey(worker: string, deadline: number): string {
  return tags.deadline + sortable(deadline) + worker
}
