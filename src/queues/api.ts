/** The public types of job queues. */
import type { Op, RequestOptions, Schema } from '../api/index.ts'
import type { BackoffOptions, Context } from '../messages/index.ts'

/** Options of `queue()` of a node, a client or an app. */
export interface QueueOptions<In = unknown, Out = In> {
  /** Checks the data of a job when it is added, and again before each attempt. The handler gets its output. */
  readonly schema?: Schema<In, Out> | undefined
}

/** Options of one job. */
export interface JobOptions {
  /**
   * While a job with this id exists, in whichever state, no other is added. The id is free once the job's
   * `context.txn()` has committed, or its worker has reported its success. Default: a random one.
   */
  readonly id?: string | undefined
  /**
   * Jobs with the same key run in order, one at a time.
   *
   * Later jobs wait through a job's retries, and go on when it has failed for good. A delayed job joins them when it is
   * due.
   */
  readonly key?: string | undefined
  /** Milliseconds until the job is due. */
  readonly delayMs?: number | undefined
  /** When the job is due, in place of `delayMs`. */
  readonly at?: Date | undefined
  /**
   * From 1 to 2,097,152. Workers take lower numbers first, and jobs without a priority (or with 0) before all others.
   * A job keeps its priority through delays and retries, but never overtakes an earlier job with its `key`.
   */
  readonly priority?: number | undefined
  /** How often the handler may fail before the job does, from 1 on. Default: the `attempts` of its worker. */
  readonly attempts?: number | undefined
}

/** Options of {@link Queue.add}. */
export interface AddJobOptions extends JobOptions, RequestOptions {}

/** An item of {@link Queue.addMany}. */
export interface NewJob<In = unknown> extends JobOptions {
  readonly data: In
}

/** The result of adding a job. */
export interface AddedJob {
  readonly id: string
  /** False if a job with this id existed. That job is left as it is. */
  readonly added: boolean
}

/** What a handler gets. */
export interface Job<Out = unknown> {
  readonly id: string
  readonly key: string | undefined
  readonly data: Out
  /** From 1. An attempt that an orderly shutdown has interrupted keeps its number. */
  readonly attempt: number
}

/** A job is `delayed` before it is due and between attempts, and `waiting` also behind an earlier job of its key. */
export type JobState = 'waiting' | 'running' | 'delayed' | 'failed'

/** A job as it is stored. */
export interface StoredJob<In = unknown> {
  readonly id: string
  readonly key: string | undefined
  /** As it was added. The schema is not applied, so a job that no longer fits it can be read. */
  readonly data: In
  readonly state: JobState
  /** How many attempts have failed, or ended with their worker. */
  readonly attempts: number
  /** Why the last of them did: the message of the error and those of its causes, cut to 1 KiB. */
  readonly reason: string | undefined
  /**
   * The stack trace of the error with which a job has failed for good, and its causes, cut to 8 KiB. A `NitroError` has none here, and none is kept
   * while the cluster is full.
   */
  readonly stack?: string
  /** The host and the id of the process that runs the job, as in `web-1:4711`. */
  readonly worker?: string
  /** When a delayed job is due, when a failed one has failed, or when any other first became due. */
  readonly at: Date
  /** Absent if it was added without one. */
  readonly priority?: number
  /** The option `attempts` with which it was added, if any. */
  readonly maxAttempts?: number
}

/** The number of jobs in each state. */
export interface QueueStatus {
  readonly waiting: number
  readonly running: number
  readonly delayed: number
  readonly failed: number
  /**
   * Milliseconds since the first waiting or running job became due, by the reader's clock; 0 if there is none. Among
   * more than a hundred different priorities, only the hundred least urgent ones count.
   */
  readonly oldestAgeMs: number
  /** Present only while the queue is paused. */
  readonly paused?: true
}

/** Options of {@link Queue.jobs}. */
export interface JobPageOptions extends RequestOptions {
  /** At most 1,000. Default 100. Large jobs make a page shorter. */
  readonly limit?: number | undefined
  /** The `next` of the page before. */
  readonly after?: string | undefined
}

/** Some of the jobs in one state. */
export interface JobPage<In = unknown> {
  readonly jobs: readonly StoredJob<In>[]
  /** Undefined on the last page. */
  readonly next: string | undefined
}

/** Options of {@link Queue.work}. */
export interface WorkOptions {
  /** How many jobs this worker runs at a time, at most 1,000. Default 1. */
  readonly concurrency?: number | undefined
  /**
   * Aborts the handler's signal. The attempt fails once the handler has returned, or ten seconds later. A job with a `key`
   * always waits for its handler, so that it does not overlap with the next one. Default: no limit.
   */
  readonly timeoutMs?: number | undefined
  /** How often the handler may fail before a job without `attempts` of its own does. Default 20, which takes over eight hours. */
  readonly attempts?: number | undefined
  /** The pauses between attempts, each up to a quarter longer at random. By default they double from 1 s to an hour. */
  readonly backoff?: BackoffOptions | undefined
  /** Milliseconds after which the jobs of a worker that has gone silent go to others. Default 10,000. */
  readonly ttlMs?: number | undefined
  /**
   * A job fails once it has been lost so many times in a row, because its worker died, hung or lost the cluster. From 1
   * to 5, which is the default. Below 3, jobs that merely ran beside a bad one can fail with it.
   *
   * A lower bound is applied by the worker that takes the job next, which counts as one more of the job's `attempts`.
   */
  readonly maxLosses?: number | undefined
  /**
   * How long running handlers may go on once the worker closes, in milliseconds. Default: 10,000, or the `drainMs` of its
   * app. `handleShutdown` allows for this time, or shortens it to fit a `drainMs` of its own.
   */
  readonly drainMs?: number | undefined
}

/** Runs the jobs of a queue until it is closed, by itself or with its node, client or app. */
export interface QueueWorker extends AsyncDisposable {
  /** Resolves once the worker has asked for jobs. Rejects if the cluster denies that, in which case it has stopped. */
  ready(): Promise<void>
  /**
   * Waits up to `drainMs` for running handlers, aborts the others, and gives their jobs back without using up an
   * attempt. Does not wait if called from the worker's own handler.
   */
  close(): Promise<void>
}

/**
 * A job queue. A job stays until it has succeeded or somebody removes it.
 */
export interface Queue<In = unknown, Out = In> {
  /** Resolves when the job is stored. Throws `InvalidArgument`, `ValueTooLarge`, `NoSpace`, `Timeout`. */
  add(data: In, options?: AddJobOptions): Promise<AddedJob>
  /**
   * Checks all jobs, and adds them in order, in parts that each have `timeoutMs`. An error's `details.added` is the
   * number of jobs from the start of the list that are stored. The next `details.uncertain` ones may be; no other is.
   */
  addMany(jobs: readonly NewJob<In>[], options?: RequestOptions): Promise<readonly AddedJob[]>
  /** Returns an operation that adds a job in a transaction. It needs a synchronous schema. */
  added(data: In, options?: JobOptions): Op<AddedJob>
  /**
   * Starts a worker. A job has succeeded when the handler returns unaborted, or its `context.txn()` commits.
   *
   * A transaction whose conditions fail, and that writes nothing, does not count.
   *
   * A handler's `NoSpace` uses up no attempt. Its job is delayed until the cluster has room, which workers check after
   * pauses that grow from 2 to 30 seconds. Without room, each worker runs the handler at most once an hour.
   *
   * The jobs of a worker that dies run again, whatever `attempts` says. Jobs that this has happened to twice in a row
   * run one at a time in each node, client or app, and fail after the fifth time, so a job that kills its process fails alone.
   *
   * In a cluster of three or more voters, a worker on a node delays such a lost job while the loss of one
   * more voter would end the majority, for up to three minutes. A voter whose application hangs counts as lost.
   */
  work(handler: (job: Job<Out>, context: Context) => unknown, options?: WorkOptions): QueueWorker
  /**
   * Stops all workers of the cluster from taking jobs, until `resume`. Jobs that they have taken run to their end, for
   * which this does not wait. Jobs can still be added, and count as waiting. The pause outlasts restarts.
   */
  pause(options?: RequestOptions): Promise<void>
  /** Ends the pause, if there is one. */
  resume(options?: RequestOptions): Promise<void>
  /** Returns undefined if there is no such job, as after its success. */
  get(id: string, options?: RequestOptions): Promise<StoredJob<In> | undefined>
  /** Removes a waiting or delayed job. Returns false for any other. */
  cancel(id: string, options?: RequestOptions): Promise<boolean>
  /** Counts the jobs in each state. A job stops counting as running once its worker has been silent for its `ttlMs`. */
  status(options?: RequestOptions): Promise<QueueStatus>
  /** Reads a page of the jobs in one state. */
  jobs(state: JobState, options?: JobPageOptions): Promise<JobPage<In>>
  /** Puts a failed job behind the others of its priority, with all its attempts. Returns false for any other. */
  retry(id: string, options?: RequestOptions): Promise<boolean>
  /** Retries the jobs that have failed so far, and returns their number. */
  retryAll(options?: RequestOptions): Promise<number>
  /** Removes a failed job. Returns false for any other. */
  discard(id: string, options?: RequestOptions): Promise<boolean>
  /** Discards the jobs that have failed so far, and returns their number. */
  discardAll(options?: RequestOptions): Promise<number>
  /** Removes the queue with its pause and all its jobs, in steps, and returns their number. The next job or worker creates it anew. */
  remove(options?: RequestOptions): Promise<number>
}
