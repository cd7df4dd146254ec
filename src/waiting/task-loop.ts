/** Repeats the step of a background task, one step at a time, with the waits that the task chooses. */
import type { Scheduler } from '../../base/index.ts'
import { atMost } from './deadlines.ts'
import { pause } from './pause.ts'

/** A wait before a step. It ends early when `wakeOn` settles. */
export interface Wait {
  readonly ms: number
  readonly wakeOn?: Promise<unknown>
}

export type NextStep = Wait | 'done'

export interface Task {
  /** Without it, the first step runs within `start`. */
  readonly firstWait?: Wait
  readonly step: () => Promise<NextStep>
  /** Takes the error of a step, and returns how long to back off. Without it, an error rejects {@link TaskLoop.idle}. */
  readonly failed?: (error: unknown) => Wait
  /** Once this is true, no further step begins. Unlike `stop`, it ends no wait. */
  readonly hasEnded?: () => boolean
}

export class TaskLoop {
  /** Resolves when the loop that was started last has ended. */
  idle: Promise<void> = Promise.resolve()
  private readonly scheduler: Scheduler
  private readonly task: Task
  private readonly stopping = new AbortController()
  private isRunning = false
  /** Whether `start` was called since the latest step began. */
  private isRequested = false

  constructor(scheduler: Scheduler, task: Task) {
    this.scheduler = scheduler
    this.task = task
  }

  /** Aborts when the loop is stopped. */
  get signal(): AbortSignal {
    return this.stopping.signal
  }

  /** Ensures that another step begins, even if one that is under way returns `done`. It shortens no wait. */
  start(): void {
    this.isRequested = true
    if (!this.isRunning) this.idle = this.run()
  }

  /** Ends the loop for good. A step that is under way goes on, and its error is ignored. */
  stop(reason?: unknown): void {
    this.stopping.abort(reason)
  }

  private async run(): Promise<void> {
    const { failed, firstWait, hasEnded, step } = this.task
    this.isRunning = true
    let next: NextStep | undefined = firstWait
    while (next !== 'done') {
      if (next !== undefined) await this.wait(next)
      if (this.signal.aborted || hasEnded?.() === true) break
      this.isRequested = false
      try {
        next = await step()
      } catch (error) {
        if (this.signal.aborted) break
        if (failed === undefined) throw error
        next = failed(error)
      }
      if (next === 'done' && this.isRequested) next = firstWait
    }
    this.isRunning = false
  }

  private wait({ ms, wakeOn }: Wait): Promise<unknown> {
    const { scheduler, signal } = this
    return wakeOn === undefined ? pause(scheduler, ms, signal) : atMost(scheduler, ms, wakeOn, signal)
  }
}
