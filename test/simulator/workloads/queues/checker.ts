/** Judges a queue by what its producers and handlers have seen, and by what is stored at the end. */
import type { JobState, QueueStatus, StoredJob } from '../../../../src/platform/service/index.ts'
import type { Violations } from '../../../../src/testing/checkers/violations.ts'
import type { Exempt, Exemption } from '../../coverage-table/exemptions.ts'

export const jobStates: readonly JobState[] = ['waiting', 'running', 'delayed', 'failed']
/** A delay that no jump of a clock ends. */
export const farMs = 1e11
/** The attempts of a job that has none of its own. */
export const workerAttempts = 3

type Answer = 'yes' | 'no' | 'maybe'

export interface JobRequest {
  readonly id: string
  readonly key: string | undefined
  readonly delayMs: number | undefined
  readonly priority?: number | undefined
  readonly attempts?: number | undefined
  /** It is added under the last pause, when no fault disturbs the order of jobs or their attempts. Its handler always fails. */
  readonly isProbe?: true
  /** It falls due together with more jobs than one command can release. Its handler returns at once. */
  readonly isInBatch?: true
  /** Its handler never returns, and all workers die while it runs. */
  readonly isDoomed?: true
}

export interface TrackedJob extends JobRequest {
  /** Its data. Labels count the jobs in the order in which they were asked for. */
  readonly label: number
  added: Answer
  /** Once it is acknowledged: the jobs from this label on were asked for later. */
  precedes: number
  /** Whether it was added in a transaction that also writes its {@link addedKey}. */
  isInTransaction?: true
  /** Whether it was cancelled or discarded. */
  removed: Answer
  /** Whether somebody has asked to retry it, which moves it behind the other jobs of its key. */
  isRetried?: true
  hasBegun?: true
  /** Whether a handler without a transaction has returned unaborted. */
  hasReturned?: true
  /** Whether the transaction of a handler, which writes its {@link doneKey}, was acknowledged. */
  isCommitted?: true
}

/** A queue in which nothing happens any more. */
export interface FinalQueue {
  readonly status: QueueStatus
  readonly jobs: readonly StoredJob<number>[]
  /** How often each key under {@link keyPrefix} was written. */
  readonly versions: ReadonlyMap<string, number>
}

export const keyPrefix = 'queue/'
export const addedKey = ({ label }: TrackedJob): string => `${keyPrefix}added/${label}`
export const doneKey = ({ label }: TrackedJob): string => `${keyPrefix}done/${label}`

export class QueueChecker {
  /** By label. */
  readonly jobs: TrackedJob[] = []
  /** Whether a pause was asked for since the last acknowledged resumption. */
  mayBePaused = false
  private readonly running = new Set<{ readonly job: TrackedJob; readonly excuse: () => Exemption | undefined }>()
  /** For each app, the priority of the probe that it has begun last. */
  private readonly lastPriorities = new Map<string, number>()
  /** How often each probe has run. */
  private readonly probeRuns = new Map<TrackedJob, number>()
  private readonly resumptions = { asked: 0, unanswered: 0 }
  /** While the queue is surely paused: the jobs from this label on were asked for under the pause. */
  private pausedFrom = Infinity
  private readonly violations: Violations
  private readonly exempt: Exempt

  constructor(violations: Violations, exempt: Exempt) {
    this.violations = violations
    this.exempt = exempt
  }

  asked(request: JobRequest): TrackedJob {
    const job: TrackedJob = { ...request, label: this.jobs.length, added: 'maybe', precedes: Infinity, removed: 'no' }
    this.jobs.push(job)
    return job
  }

  answered(job: TrackedJob, isAdded: boolean): void {
    job.added = isAdded ? 'yes' : 'no'
    job.precedes = this.jobs.length
  }

  /** Call the result when the pause is acknowledged. A resumption without an answer can still end it at any time. */
  pausing(): () => void {
    const { asked, unanswered } = this.resumptions
    this.mayBePaused = true
    return () => {
      if (unanswered === 0 && asked === this.resumptions.asked)
        this.pausedFrom = Math.min(this.pausedFrom, this.jobs.length)
    }
  }

  /** Call the result when the resumption is acknowledged. */
  resuming(): () => void {
    this.pausedFrom = Infinity
    this.resumptions.asked++
    this.resumptions.unanswered++
    return () => {
      this.resumptions.unanswered--
      this.mayBePaused = false
    }
  }

  /** `excuse` says why the handler can no longer rely on being alone, if that is so. Call the result when it has returned. */
  began(job: TrackedJob, excuse: () => Exemption | undefined): () => void {
    const { violations, running, exempt } = this
    const name = `job ${job.label}`
    const sharesKey = (other: TrackedJob): boolean => job.key !== undefined && other.key === job.key
    if (job.isCommitted) violations.add('jobs take effect once', `${name} runs after its transaction`)
    if (job.removed === 'yes') violations.add('queues keep their jobs', `${name} runs after it was removed`)
    if (job.delayMs === farMs) violations.add('queues keep their jobs', `${name} runs years early`)
    if (job.label >= this.pausedFrom) violations.add('paused queues start no job', `${name} begins under a pause`)
    for (const other of running) {
      if (other.job !== job && !sharesKey(other.job)) continue
      const exemption = other.excuse()
      if (exemption !== undefined) exempt(exemption)
      else violations.add('jobs of a key run alone', `${name} begins while job ${other.job.label} runs`)
    }
    const later = this.jobs.slice(job.precedes).find((other) => other.hasBegun && sharesKey(other))
    if (later !== undefined) {
      if (job.delayMs !== undefined) exempt('jobs of a key run in order: the job was delayed')
      else if (job.isRetried) exempt('jobs of a key run in order: somebody has asked to retry the job')
      else violations.add('jobs of a key run in order', `${name} runs after job ${later.label}`)
    }
    job.hasBegun = true
    const run = { job, excuse }
    running.add(run)
    return () => void running.delete(run)
  }

  /** All probes wait when the pause ends, so each worker must begin its share of them in the order of their priorities. */
  ranProbe(app: string, job: TrackedJob): void {
    const { label, priority = 0 } = job
    const runs = this.probeRuns.get(job) ?? 0
    this.probeRuns.set(job, runs + 1)
    if (runs > 0) return
    const last = this.lastPriorities.get(app) ?? 0
    if (priority < last)
      this.violations.add(
        'urgent jobs run first',
        `job ${label} with priority ${priority} begins after one with ${last}`,
      )
    this.lastPriorities.set(app, priority)
  }

  /** Workers begin the batch anew, whatever priority they had reached among the probes. */
  beginsBatch(): void {
    this.lastPriorities.clear()
  }

  /** All workers have been dead for longer than their `ttlMs`, and nothing has been written to the queue since. */
  outlivedWorkers({ status, jobs }: FinalQueue): void {
    const states = jobs.filter(({ data }) => this.jobs[data]?.isDoomed).map(({ state }) => state)
    if (status.running > 0 || status.waiting !== 1 || states.join() !== 'waiting')
      this.violations.add(
        'counts equal jobs',
        `the job of a dead worker is ${states.join()}: ${JSON.stringify(status)}`,
      )
  }

  /** Probes have failed for good, with an error of their own. */
  checkStacks({ jobs }: FinalQueue): void {
    for (const { data, stack } of jobs)
      if (this.jobs[data]?.isProbe && stack?.startsWith(`Error: probe ${data}\n`) !== true)
        this.violations.add('queues keep their jobs', `job ${data} has lost its stack`)
  }

  /** The stored jobs that workers have yet to finish. */
  unfinished(stored: readonly StoredJob<number>[]): readonly StoredJob<number>[] {
    return stored.filter(({ state, data }) => state !== 'failed' && this.jobs[data]?.delayMs !== farMs)
  }

  finished({ status, jobs, versions }: FinalQueue): void {
    for (const state of jobStates) {
      const { length } = jobs.filter((job) => job.state === state)
      if (length !== status[state])
        this.violations.add('counts equal jobs', `${length} jobs are ${state}, but the status says ${status[state]}`)
    }
    if (new Set(jobs.map(({ id }) => id)).size < jobs.length)
      this.violations.add('counts equal jobs', 'an id is listed twice')
    for (const job of jobs) this.checkOptions(job)
    const stored = new Set(jobs.map(({ data }) => data))
    for (const job of this.jobs) this.account(job, stored.has(job.label), versions)
  }

  private checkOptions({ data, priority, maxAttempts }: StoredJob<number>): void {
    const job = this.jobs[data]
    if (job === undefined) return
    if (priority !== job.priority || maxAttempts !== job.attempts)
      this.violations.add('queues keep their jobs', `job ${data} has lost its options`)
    const allowed = job.attempts ?? workerAttempts
    const runs = this.probeRuns.get(job)
    if (job.isProbe && runs !== allowed)
      this.violations.add('jobs get their attempts', `job ${data} has failed after ${runs} of ${allowed} attempts`)
  }

  private account(job: TrackedJob, isStored: boolean, versions: FinalQueue['versions']): void {
    const notKept = (what: string): void => this.violations.add('queues keep their jobs', `job ${job.label} ${what}`)
    const notOnce = (what: string): void => this.violations.add('jobs take effect once', `job ${job.label} ${what}`)
    const effects = versions.get(doneKey(job)) ?? 0
    if (effects > 1 || (job.isCommitted && effects === 0)) notOnce(`took effect ${effects} times`)
    if (effects > 0 && (isStored || job.removed === 'yes')) notOnce('took effect, but did not count as done')
    const isWritten = job.isInTransaction && versions.has(addedKey(job))
    const isAccountedFor = isStored || effects > 0 || job.hasReturned === true || job.removed === 'yes'
    if ((job.added === 'yes' || isWritten === true) && !isAccountedFor) {
      if (job.removed === 'maybe') this.exempt('queues keep their jobs: a removal got no answer')
      else notKept('is lost')
    }
    if ((job.added === 'no' || isWritten === false) && (isStored || job.hasBegun)) notKept('exists, but was not added')
    if (job.removed === 'yes' && isStored) notKept('exists, but was removed')
  }
}
