/** Moves jobs into the states in which they wait for a worker or for their time. */
import { rankOfPriority } from './keys.ts'
import type { Queue } from './queue.ts'
import type { Job } from './records.ts'

/** Workers take jobs without a priority first. */
export function enqueue(queue: Queue, job: Job, atFront?: boolean): void {
  if (job.priority === 0) queue.move(job, 'wait', { atFront })
  else queue.move(job, 'prioritized', { rank: rankOfPriority(job.priority), atFront })
}

/** As {@link enqueue}, but a job with a priority always goes behind its equals. Listeners hear which state it has left. */
export function requeue(queue: Queue, job: Job, isLifo?: boolean): void {
  const previous = job.state
  enqueue(queue, job, isLifo === true && job.priority === 0)
  queue.tell('waiting', job, 'prev', previous)
}

/** Delays a job by `delay` milliseconds, counted from the time `from`. */
export function postpone(queue: Queue, job: Job, from: number, delay: number): void {
  const due = from + Math.max(delay, 0)
  job.delay = delay
  queue.move(job, 'delayed', { rank: due })
  queue.tell('delayed', job, 'delay', due)
}

export function promote(queue: Queue, job: Job): void {
  job.delay = 0
  requeue(queue, job)
}

/** Promotes a piece of the delayed jobs whose time has come, and at least one. */
export function promoteDue(queue: Queue): void {
  do {
    const first = queue.first('delayed')
    if (first === undefined || queue.due > queue.call.now) return
    promote(queue, queue.jobAt(first))
  } while (queue.storage.takeRoom())
}
