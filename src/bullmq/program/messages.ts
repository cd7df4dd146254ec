/**
 * The messages between the backend and the program. The argument of a method is the JSON of a list of requests, and its
 * result is the JSON of a {@link Reply}.
 */
import type { Availability, JobRow } from './records.ts'

/** `now` is the caller's clock. BullMQ compares timestamps and delays with that clock, so log time cannot replace it. */
export type Request = readonly [operation: string, queue: string, now: number, args: unknown]

export interface Reply {
  /** The reply shows the state after all revisions below this one. */
  readonly revision: number
  /** One for each request: its result, or a {@link Refusal}. */
  readonly answers: readonly unknown[]
  /** The queues that the call has touched. */
  readonly queues: readonly (readonly [queue: string, availability: Availability, hasCleanups: boolean])[]
}

export type RefusalReason =
  | 'missingJob'
  | 'missingLock'
  | 'wrongState'
  | 'pendingChildren'
  | 'missingParent'
  | 'otherLock'
  | 'otherParent'
  | 'scheduledJob'
  | 'failedChildren'
  | 'runExists'
  | 'runsExist'
  | 'notPaused'
  | 'activeJobs'
  | 'invalidArgument'

/** The answer of an operation that has changed nothing, and so does not disturb the others of its call. */
export interface Refusal {
  readonly refused: RefusalReason
  /** What is wrong with an argument. */
  readonly problem?: string
}

export function refusal(refused: RefusalReason): Refusal {
  return { refused }
}

export function isRefusal(answer: unknown): answer is Refusal {
  return typeof answer === 'object' && answer !== null && 'refused' in answer
}

/** The answer to a worker that asks for a job. */
export interface Taken {
  /** Long texts are filled in as far as the reply has room for them. */
  readonly job?: readonly [id: string, row: JobRow]
  /** For how many milliseconds the rate limit holds. */
  readonly limitedMs?: number
  /** When the first delayed job is due, if there is one and no job is ready. */
  readonly due?: number
}

/** What the program emits when a queue's availability changes. */
export interface Announcement extends Availability {
  /** The idle processes that should ask for jobs at once. If it is absent, all should. */
  readonly called?: readonly string[] | undefined
}

/** The operations that add jobs or events. Only the method `add` runs them, which a full cluster refuses. */
export function isAddition(operation: string): boolean {
  return operation === 'add' || operation === 'addFlow' || operation === 'upsertScheduler' || operation === 'publish'
}
