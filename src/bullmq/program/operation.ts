/** The form of an operation: a check of its arguments, and a function that changes a queue. */
import type { Check } from './checks.ts'
import { type Refusal, refusal } from './messages.ts'
import type { Queue } from './queue.ts'
import type { Job } from './records.ts'

export interface Operation<Args, Answer> {
  readonly check: Check<Args>
  /** Returns a refusal only before it has changed anything. */
  run(queue: Queue, args: Args): Answer | Refusal
}

export function operation<Args, Answer>(
  check: Check<Args>,
  run: (queue: Queue, args: Args) => Answer,
): Operation<Args, Exclude<Answer, Refusal>> {
  return { check, run } as Operation<Args, Exclude<Answer, Refusal>>
}

/** An operation on the job `id`, which refuses if that job does not exist. */
export function jobOperation<Args extends { readonly id: string }, Answer>(
  check: Check<Args>,
  run: (queue: Queue, job: Job, args: Args) => Answer,
): Operation<Args, Exclude<Answer, Refusal>> {
  return operation(check, (queue, args) => {
    const job = queue.job(args.id)
    return job === undefined ? refusal('missingJob') : run(queue, job, args)
  })
}
