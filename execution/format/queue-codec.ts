/**
 * The arguments and results of the queues program, and of its two operations in transactions. All arguments begin with
 * the queue's name, which includes its namespace. Strings are bytes as latin1, and an empty one stands for none.
 */
import { blob, bool, chars, listOf, oneOf, record, uint, upTo } from './layout.ts'
import type { Layout } from './layout.ts'

export { decode, encode } from './layout.ts'

export const queueLimits = {
  /** The name of a queue or worker, and the id or key of a job. */
  nameBytes: 512,
  dataBytes: 1_048_576,
  reasonBytes: 1024,
  /** The jobs of one request, and of one worker. */
  jobs: 1000,
  /** A job fails once it has been lost so many times in a row. */
  losses: 5,
  /** An answer gets no further job once it has this much data. */
  answerBytes: 262_144,
  /** The longest duration, and the last time that a `Date` can have. */
  timeMs: 8_640_000_000_000_000,
} as const

const name = upTo(queueLimits.nameBytes, chars)
const time = upTo(queueLimits.timeMs, uint)
const count = upTo(queueLimits.jobs, uint)
const several = <T>(item: Layout<T>): Layout<readonly T[]> => upTo(queueLimits.jobs, listOf(item))

export interface JobContent {
  readonly data: Uint8Array
  readonly trace: string
}
export const jobContent: Layout<JobContent> = record({ data: upTo(queueLimits.dataBytes, blob), trace: chars })

export interface JobToAdd {
  readonly id: string
  readonly key: string
  /** If this is 0, `atMs` counts. */
  readonly delayMs: number
  readonly atMs: number
  readonly content: JobContent
}
export const addArgs: Layout<{ readonly queue: string; readonly jobs: readonly JobToAdd[] }> = record({
  queue: name,
  jobs: several(record<JobToAdd>({ id: name, key: name, delayMs: time, atMs: time, content: jobContent })),
})
/** For each job, whether its id was free. */
export const addResult: Layout<readonly boolean[]> = listOf(bool)

/** Identifies one attempt at a job. */
export interface Claim {
  readonly queue: string
  readonly worker: string
  readonly token: number
}
export const commitArgs: Layout<Claim> = record({ queue: name, worker: name, token: uint })

/**
 * How an attempt has ended. `released` uses up no attempt, and `lost` counts like the death of the worker. `abandoned`
 * comes from a closing worker whose handler has not returned: the job is released at the worker's deadline.
 */
export interface Outcome {
  readonly token: number
  readonly kind: 'done' | 'retry' | 'failed' | 'released' | 'lost' | 'abandoned'
  readonly delayMs: number
  readonly reason: string
}

export interface ExchangeArgs {
  readonly queue: string
  readonly worker: string
  /** The jobs that are taken get this token and the following ones. It is above those of all earlier exchanges. */
  readonly firstToken: number
  readonly ttlMs: number
  /** The tokens of the jobs that still run. */
  readonly running: readonly number[]
  readonly outcomes: readonly Outcome[]
  readonly wanted: number
  readonly takesSuspect: boolean
}
export const exchangeArgs: Layout<ExchangeArgs> = record({
  queue: name,
  worker: name,
  firstToken: upTo(2 ** 52, uint),
  ttlMs: upTo(2 ** 31, uint),
  running: several(uint),
  outcomes: several(
    record<Outcome>({
      token: uint,
      kind: oneOf('done', 'retry', 'failed', 'released', 'lost', 'abandoned'),
      delayMs: time,
      reason: upTo(queueLimits.reasonBytes, chars),
    }),
  ),
  wanted: count,
  takesSuspect: bool,
})

/** Tells idle workers when to ask. It is emitted under the queue's permission key. */
export interface Notice {
  /** Until a job can be taken, if nothing else happens; `queueLimits.timeMs` for never. Suspects do not count. */
  readonly waitMs: number
  readonly hasSuspects: boolean
}
export const notice: Layout<Notice> = record({ waitMs: uint, hasSuspects: bool })

/** A `blocked` job waits for an earlier one with its key. A `suspect` waits to run alone, because workers died with it. */
export type StoredState = 'ready' | 'suspect' | 'blocked' | 'running' | 'delayed' | 'failed'

/** A job without its content, as it is stored and answered. */
export interface JobRecord {
  readonly id: string
  readonly key: string
  readonly state: StoredState
  /** Orders the jobs of a state, and those of a key. */
  readonly sequence: number
  /** The wall time at which it first became due, or has failed. */
  readonly sinceMs: number
  /** A delay ends at this wall time or this log time, whichever comes first. */
  readonly dueMs: number
  readonly dueLogMs: number
  /** The attempts that have ended in a failure or a crash. */
  readonly attempts: number
  readonly failures: number
  /** The crashes since the last failure. */
  readonly crashes: number
  /** Whether its handler's transaction has committed, so that it must not run again. */
  readonly isCommitted: boolean
  readonly reason: string
}
export const jobRecord: Layout<JobRecord> = record<JobRecord>({
  id: chars,
  key: chars,
  state: oneOf('ready', 'suspect', 'blocked', 'running', 'delayed', 'failed'),
  sequence: uint,
  sinceMs: uint,
  dueMs: uint,
  dueLogMs: uint,
  attempts: uint,
  failures: uint,
  crashes: uint,
  isCommitted: bool,
  reason: chars,
})

export interface WholeJob {
  readonly job: JobRecord
  readonly content: JobContent
}
export const wholeJobs: Layout<readonly WholeJob[]> = listOf(record({ job: jobRecord, content: jobContent }))

export interface ExchangeResult {
  readonly revision: number
  readonly notice: Notice
  /** The tokens among `running` whose jobs are no longer this worker's. */
  readonly lost: readonly number[]
  /** The jobs as they were before they were taken. */
  readonly taken: readonly WholeJob[]
}
export const exchangeResult: Layout<ExchangeResult> = record({
  revision: uint,
  notice,
  lost: listOf(uint),
  taken: wholeJobs,
})

/** Acts on the job with this id, or else on the first `limit` jobs that the action applies to. */
export interface ChangeArgs {
  readonly queue: string
  readonly action: 'cancel' | 'retry' | 'discard' | 'remove'
  readonly id: string
  readonly limit: number
}
export const changeArgs: Layout<ChangeArgs> = record<ChangeArgs>({
  queue: name,
  action: oneOf('cancel', 'retry', 'discard', 'remove'),
  id: name,
  limit: count,
})
/** The number of jobs that were changed. */
export const changeResult: Layout<number> = uint

export const getArgs: Layout<{ readonly queue: string; readonly id: string }> = record({ queue: name, id: name })

/** Reads bring their own wall time, because that of the log stands still in an idle cluster. */
export const statusArgs: Layout<{ readonly queue: string; readonly nowMs: number }> = record({
  queue: name,
  nowMs: time,
})

export type ShownState = 'waiting' | 'running' | 'delayed' | 'failed'

export interface StatusResult extends Readonly<Record<ShownState, number>> {
  readonly oldestAgeMs: number
}
export const statusResult: Layout<StatusResult> = record({
  waiting: uint,
  running: uint,
  delayed: uint,
  failed: uint,
  oldestAgeMs: uint,
})

export interface PageArgs {
  readonly queue: string
  readonly nowMs: number
  readonly state: ShownState
  readonly after: string
  readonly limit: number
}
export const pageArgs: Layout<PageArgs> = record<PageArgs>({
  queue: name,
  nowMs: time,
  state: oneOf('waiting', 'running', 'delayed', 'failed'),
  after: name,
  limit: count,
})
export const pageResult: Layout<{ readonly jobs: readonly WholeJob[]; readonly next: string }> = record({
  jobs: wholeJobs,
  next: chars,
})

export const listArgs: Layout<{ readonly prefix: string; readonly after: string }> = record({
  prefix: name,
  after: name,
})
/** At most `queueLimits.jobs` names. */
export const listResult: Layout<readonly string[]> = listOf(chars)
