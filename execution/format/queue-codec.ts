/**
 * The arguments and results of the queues program, and of its two operations in transactions. All arguments begin with
 * the queue's name, which includes its namespace. Strings are bytes as latin1, and an empty one stands for none.
 *
 * What `jobOptionsFlag` has added is in trailing fields, which an answer has only if its request asks for them. Until that
 * flag is on, the machine reads arguments by {@link withoutJobOptions}, and so refuses the additions as 0.4.0 does. The
 * same holds for `jobDetailsFlag` and {@link withJobOptions}.
 */
import { blob, bool, chars, listOf, oneOf, record, trailing, uint, upTo } from './layout.ts'
import type { Layout } from './layout.ts'

export { decode, encode } from './layout.ts'
export type { Layout } from './layout.ts'

export const queueLimits = {
  /** The name of a queue or worker, and the id or key of a job. */
  nameBytes: 512,
  dataBytes: 1_048_576,
  reasonBytes: 1024,
  stackBytes: 8192,
  /** The stacks of one exchange. */
  stacks: 128,
  /** A worker adds no further stack to an exchange once it has so many bytes of them. */
  stacksBytes: 262_144,
  /** The jobs of one request, and of one worker. */
  jobs: 1000,
  /** A job fails once it has been lost so many times in a row. */
  losses: 5,
  /** The least urgent priority. */
  priority: 2_097_152,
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

/** In both fields, 0 stands for none. */
export interface StoredOptions {
  /** Lower numbers run first. */
  readonly priority: number
  /** The job fails for good once its handler has failed so often. */
  readonly maxAttempts: number
}
export const noOptions: StoredOptions = { priority: 0, maxAttempts: 0 }
const storedOptions = record<StoredOptions>({ priority: upTo(queueLimits.priority, uint), maxAttempts: uint })

/** Follows a list of jobs, with an item for each. It is absent if no job has options. */
export type OptionsOfJobs = readonly StoredOptions[] | undefined
const optionsOfJobs: Layout<OptionsOfJobs> = trailing(several(storedOptions))

export function optionsOf(jobs: readonly { readonly options?: StoredOptions | undefined }[]): OptionsOfJobs {
  return jobs.some(({ options }) => options !== undefined) ? jobs.map(({ options }) => options ?? noOptions) : undefined
}

/** Undefined for a job without options. */
export function optionsAt(all: OptionsOfJobs, at: number): StoredOptions | undefined {
  const options = all?.[at]
  return options !== undefined && options.priority + options.maxAttempts > 0 ? options : undefined
}

export interface JobToAdd {
  readonly id: string
  readonly key: string
  /** If this is 0, `atMs` counts. */
  readonly delayMs: number
  readonly atMs: number
  readonly content: JobContent
}
export interface AddArgs {
  readonly queue: string
  readonly jobs: readonly JobToAdd[]
  readonly options?: OptionsOfJobs
}
const addFields = {
  queue: name,
  jobs: several(record<JobToAdd>({ id: name, key: name, delayMs: time, atMs: time, content: jobContent })),
}
export const addArgs: Layout<AddArgs> = record<AddArgs>({ ...addFields, options: optionsOfJobs })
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

/**
 * A worker whose name begins with this gets the attempts of its jobs. It cannot ask by a field, because it sends the same
 * exchanges before and after the flag comes on.
 */
export const readsOptionsMark = '+'
/** What follows this in the name of a worker is for people: its host and process. */
export const labelMark = '@'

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
  /** Of outcomes that are `failed`. */
  readonly stacks?: readonly AttemptStack[] | undefined
}
export interface AttemptStack {
  readonly token: number
  readonly stack: string
}
const exchangeFields = {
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
}
const attemptStack = record<AttemptStack>({ token: uint, stack: upTo(queueLimits.stackBytes, chars) })
export const exchangeArgs: Layout<ExchangeArgs> = record<ExchangeArgs>({
  ...exchangeFields,
  stacks: trailing(upTo(queueLimits.stacks, listOf(attemptStack))),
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
  /** Answers have these after their list of jobs. */
  readonly options?: StoredOptions | undefined
  /** Only a failed job has one. It is a trailing field too, so such a job always has `options`. */
  readonly stack?: string | undefined
}
const jobFields = {
  id: chars,
  key: chars,
  state: oneOf<StoredState>('ready', 'suspect', 'blocked', 'running', 'delayed', 'failed'),
  sequence: uint,
  sinceMs: uint,
  dueMs: uint,
  dueLogMs: uint,
  attempts: uint,
  failures: uint,
  crashes: uint,
  isCommitted: bool,
  reason: chars,
}
export const jobRecord: Layout<JobRecord> = record<JobRecord>({
  ...jobFields,
  options: trailing(storedOptions),
  stack: trailing(chars),
})

export interface WholeJob {
  readonly job: JobRecord
  readonly content: JobContent
}
const wholeJobs = listOf(record<WholeJob>({ job: record<JobRecord>(jobFields), content: jobContent }))

/** Gives the jobs of an answer the options that follow them. */
export function withOptions(jobs: readonly WholeJob[], all: OptionsOfJobs): readonly WholeJob[] {
  if (all === undefined) return jobs
  return jobs.map(({ job, content }, at) => ({ job: { ...job, options: optionsAt(all, at) }, content }))
}

export interface ExchangeResult {
  readonly revision: number
  readonly notice: Notice
  /** The tokens among `running` whose jobs are no longer this worker's. */
  readonly lost: readonly number[]
  /** The jobs as they were before they were taken. */
  readonly taken: readonly WholeJob[]
  readonly options?: OptionsOfJobs
}
export const exchangeResult: Layout<ExchangeResult> = record<ExchangeResult>({
  revision: uint,
  notice,
  lost: listOf(uint),
  taken: wholeJobs,
  options: optionsOfJobs,
})

export type JobAction = 'cancel' | 'retry' | 'discard' | 'remove'
const jobActions: readonly JobAction[] = ['cancel', 'retry', 'discard', 'remove']

/** A {@link JobAction} acts on the job with this id, or else on the first `limit` jobs that it applies to. */
export interface ChangeArgs {
  readonly queue: string
  readonly action: JobAction | 'pause' | 'resume'
  readonly id: string
  readonly limit: number
  /** From a status. The action then applies only to the failed jobs that this status has counted. */
  readonly lastSequence?: number | undefined
}
const changeFields = {
  queue: name,
  action: oneOf<ChangeArgs['action']>(...jobActions, 'pause', 'resume'),
  id: name,
  limit: count,
}
export const changeArgs: Layout<ChangeArgs> = record<ChangeArgs>({ ...changeFields, lastSequence: trailing(uint) })
/** The number of jobs that were changed. */
export const changeResult: Layout<number> = uint

export interface QueryArgs {
  readonly queue: string
  /** Asks for the trailing field of the answer. */
  readonly wantsAll?: boolean | undefined
  /** Asks for the fields after that one as well. */
  readonly wantsDetails?: boolean | undefined
}
const wantsAll = trailing(bool)
const wantsDetails = trailing(bool)

export interface GetArgs extends QueryArgs {
  readonly id: string
}
const getFields = { queue: name, id: name }
export const getArgs: Layout<GetArgs> = record<GetArgs>({ ...getFields, wantsAll, wantsDetails })

export interface FoundJobs {
  readonly jobs: readonly WholeJob[]
  readonly options?: OptionsOfJobs
  /** An item for each job. With it, `options` is present, but may be empty. */
  readonly details?: readonly JobDetails[] | undefined
}
export interface JobDetails {
  readonly stack: string
  /** The name of the worker that runs the job. */
  readonly worker: string
}
const details = trailing(listOf(record<JobDetails>({ stack: chars, worker: chars })))
export const getResult: Layout<FoundJobs> = record<FoundJobs>({ jobs: wholeJobs, options: optionsOfJobs, details })

/** Reads bring their own wall time, because that of the log stands still in an idle cluster. */
export interface StatusArgs extends QueryArgs {
  readonly nowMs: number
}
const statusFields = { queue: name, nowMs: time }
export const statusArgs: Layout<StatusArgs> = record<StatusArgs>({ ...statusFields, wantsAll, wantsDetails })

export type ShownState = 'waiting' | 'running' | 'delayed' | 'failed'

export interface StatusResult extends Readonly<Record<ShownState, number>> {
  readonly oldestAgeMs: number
  readonly isPaused?: boolean | undefined
  /** A job that fails later gets a higher sequence. It is 0 if there is no such queue. */
  readonly lastSequence?: number | undefined
}
export const statusResult: Layout<StatusResult> = record<StatusResult>({
  waiting: uint,
  running: uint,
  delayed: uint,
  failed: uint,
  oldestAgeMs: uint,
  isPaused: trailing(bool),
  lastSequence: trailing(uint),
})

export interface PageArgs extends QueryArgs {
  readonly nowMs: number
  readonly state: ShownState
  readonly after: string
  readonly limit: number
}
const pageFields = {
  queue: name,
  nowMs: time,
  state: oneOf<ShownState>('waiting', 'running', 'delayed', 'failed'),
  after: name,
  limit: count,
}
export const pageArgs: Layout<PageArgs> = record<PageArgs>({ ...pageFields, wantsAll, wantsDetails })

export interface PageResult extends FoundJobs {
  readonly next: string
}
export const pageResult: Layout<PageResult> = record<PageResult>({
  jobs: wholeJobs,
  next: chars,
  options: optionsOfJobs,
  details,
})

export const listArgs: Layout<{ readonly prefix: string; readonly after: string }> = record({
  prefix: name,
  after: name,
})
/** At most `queueLimits.jobs` names. */
export const listResult: Layout<readonly string[]> = listOf(chars)

export interface ArgumentLayouts {
  readonly add: Layout<AddArgs>
  readonly exchange: Layout<ExchangeArgs>
  readonly change: Layout<ChangeArgs>
  readonly get: Layout<GetArgs>
  readonly status: Layout<StatusArgs>
  readonly page: Layout<PageArgs>
}
export const withJobDetails: ArgumentLayouts = {
  add: addArgs,
  exchange: exchangeArgs,
  change: changeArgs,
  get: getArgs,
  status: statusArgs,
  page: pageArgs,
}
export const withJobOptions: ArgumentLayouts = {
  ...withJobDetails,
  exchange: record<ExchangeArgs>(exchangeFields),
  change: record<ChangeArgs>(changeFields),
  get: record<GetArgs>({ ...getFields, wantsAll }),
  status: record<StatusArgs>({ ...statusFields, wantsAll }),
  page: record<PageArgs>({ ...pageFields, wantsAll }),
}
export const withoutJobOptions: ArgumentLayouts = {
  add: record<AddArgs>(addFields),
  exchange: withJobOptions.exchange,
  change: record<ChangeArgs>({ ...changeFields, action: oneOf(...jobActions) }),
  get: record<GetArgs>(getFields),
  status: record<StatusArgs>(statusFields),
  page: record<PageArgs>(pageFields),
}
