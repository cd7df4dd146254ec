/** The stored records of a queue. All are JSON. */

export const states = ['active', 'delayed', 'completed', 'wait', 'prioritized', 'failed', 'waiting-children'] as const
export type State = (typeof states)[number]
export type FinishedState = 'completed' | 'failed'

/** What has become of a child, as its parent sees it. */
export const linkKinds = ['processed', 'ignored', 'failed', 'unprocessed'] as const
export type LinkKind = (typeof linkKinds)[number]

/** What the failure of a child does to its parent. Without a policy, the parent keeps waiting. */
export const failurePolicies = ['fail', 'continue', 'ignore', 'drop'] as const
export type FailurePolicy = (typeof failurePolicies)[number]

/** The fields of a job that hold JSON of any size, which the program stores without interpreting it. */
export const textFields = ['name', 'data', 'opts', 'progress', 'returnvalue', 'failedReason', 'stacktrace'] as const
export type TextField = (typeof textFields)[number]

/** A short text itself, or the length of a long one. That has its own key, so that changes of state do not write it again. */
export type StoredText = string | number

export interface JobReference {
  readonly queue: string
  readonly id: string
}

export interface Parent extends JobReference {
  readonly onFailure?: FailurePolicy | undefined
}

export interface Job extends Partial<Record<TextField, StoredText | undefined>> {
  readonly id: string
  /** Unique in the queue, unlike an id, which can be used again. */
  readonly serial: number
  /** A stored job is in exactly one state, whose index has it at `place`. */
  state: State
  place: string
  /** Times are by the clocks of the callers, except `lockedUntil`. */
  readonly timestamp: number
  delay: number
  priority: number
  attemptsStarted?: number | undefined
  attemptsMade?: number | undefined
  stalledCounter?: number | undefined
  processedOn?: number | undefined
  finishedOn?: number | undefined
  processedBy?: string | undefined
  /** Only an active job has a lock, which ends at this log time. */
  lockedUntil?: number | undefined
  token?: string | undefined
  parent?: Parent | undefined
  /** The number of links of each kind. An `unprocessed` link always names a job that has this one as its parent. */
  children?: Partial<Record<LinkKind, number>> | undefined
  /** The numbers of the first row of the log, and of the next row. */
  logs?: [first: number, next: number] | undefined
  /** The worker that takes the job fails it with this reason. */
  deferredFailure?: string | undefined
  readonly deduplicationId?: string | undefined
  readonly schedulerId?: string | undefined
  /** The delay that a scheduler has computed for this job. It replaces the one in `opts`. */
  readonly scheduledDelay?: number | undefined
}

/** A job is stored as the list of these fields, without the absent ones at its end. The usual fields come first. */
const jobFields = [
  'serial',
  'state',
  'place',
  'timestamp',
  'delay',
  'priority',
  'name',
  'data',
  'opts',
  'attemptsStarted',
  'processedOn',
  'lockedUntil',
  'token',
  'attemptsMade',
  'finishedOn',
  'returnvalue',
  'processedBy',
  'parent',
  'children',
  'failedReason',
  'stacktrace',
  'progress',
  'logs',
  'deduplicationId',
  'schedulerId',
  'scheduledDelay',
  'stalledCounter',
  'deferredFailure',
] as const satisfies readonly (keyof Job)[]

export type JobRow = readonly unknown[]

/** With all fields from the start, every job has the same shape, which the engine reads fastest. */
const blankJob = /* @__PURE__ */ Object.fromEntries(['id', ...jobFields].map((field) => [field, undefined]))

export function rowOf(job: Job): JobRow {
  const row = jobFields.map((field) => job[field])
  while (row.at(-1) === undefined) row.pop()
  return row
}

export function jobOf(id: string, row: JobRow): Job {
  const job: Record<string, unknown> = { ...blankJob }
  job['id'] = id
  for (let at = 0; at < row.length; at++) job[jobFields[at] as string] = row[at] ?? undefined
  return job as unknown as Job
}

/** Whether a worker that asks would get a job, unless a rate limit holds. */
export interface Availability {
  readonly isReady: boolean
  /** When the first delayed job is due; 0 if there is none. */
  readonly due: number
}

/** The count of finished jobs, and what it was when the last data point was made. */
export interface Meter {
  count: number
  previousTime: number
  previousCount: number
}

export interface Header {
  /** The last generated job id. */
  lastId: number
  /** Grows with every serial number and every place in an index. */
  sequence: number
  /** The number of entries in each index. */
  counts: Partial<Record<State, number>>
  /** The length of the event stream, in which large events count as several. */
  events: number
  schedulers: number
  cleanups: number
  /** BullMQ's metadata, which includes the settings `paused`, `concurrency`, `max` and `duration`. */
  meta: [field: string, value: string][]
  /** As it was last emitted. */
  availability: Availability
  /** Processes whose workers wait for jobs, the longest waiting first. */
  idle: string[]
  /** The jobs that have started in the rate limiter's window, and the log time at which that ends. */
  window?: { used: number; readonly until: number } | undefined
  /** The log time before which no check for stalled jobs runs, and the sequence number at the last check. */
  stallCheck?: { readonly until: number; readonly sequence: number } | undefined
  meters?: Partial<Record<FinishedState, Meter>> | undefined
}

export function emptyHeader(): Header {
  const availability = { isReady: false, due: 0 }
  return { lastId: 0, sequence: 0, counts: {}, events: 0, schedulers: 0, cleanups: 0, meta: [], availability, idle: [] }
}

export function metaField(header: Header, field: string): string | undefined {
  return header.meta.find(([name]) => name === field)?.[1]
}

/** A field of the metadata that holds a number. Anything else counts as absent. */
export function setting(header: Header, field: string): number | undefined {
  const value = Number(metaField(header, field))
  return Number.isFinite(value) ? value : undefined
}

/** Whether the queue has as many active jobs as its global concurrency allows. */
export function isMaxed(header: Header): boolean {
  return (header.counts.active ?? 0) >= (setting(header, 'concurrency') ?? Infinity)
}

export interface Scheduler {
  /** The time of the next run, which is a part of its job's id. */
  readonly next: number
  readonly iterations: number
  /** These three are the JSON of the template. */
  readonly name: string
  readonly data: string
  readonly opts: string
  /** The JSON of the rule's fields that only BullMQ interprets, such as the cron pattern. */
  readonly rule: string
  readonly every?: number | undefined
  readonly offset?: number | undefined
}

/** The `payload` of an event is a job's name, result, reason of failure or progress. */
export type StoredEvent = readonly [event: string, fields: readonly (string | number)[], payload?: unknown]

/** Whether a job has a text that is stored under a key of its own, and has not been filled in. */
export function lacksTexts(job: Job): boolean {
  return textFields.some((field) => typeof job[field] === 'number')
}
