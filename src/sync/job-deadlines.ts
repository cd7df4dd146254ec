/**
 * Limits the runs of a scheduled job, and warns of those that are overdue.
 *
 * A run that ignores its signal is never abandoned, since it could still be at work when the next run begins.
 */
import { NitroError, systemWarn, timerMsMax } from '../../base/index.ts'
import type { Clock, Scheduler, Timer } from '../../base/index.ts'
import { onAbort } from '../waiting/index.ts'

/** How long a run may go on without a warning, after the next run is due or its own signal has aborted. */
const graceMs = 10_000

export interface DeadlineParams {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly name: string
  readonly runTimeoutMs: number | undefined
  /** Aborts when the job is stopped, or its node or client closes. */
  readonly stopping: AbortSignal
}

export class JobDeadlines {
  private readonly params: DeadlineParams
  /** Doubles with each warning until a run ends in time, so that a job whose runs are all long warns only a few times. */
  private toleratedMs = graceMs

  constructor(params: DeadlineParams) {
    this.params = params
  }

  /** Makes one run, and settles when it has ended. `lost` is the signal of the job's lock. Throws `Timeout`, and what the run throws. */
  async run(lost: AbortSignal, nextInMs: number, body: (signal: AbortSignal) => Promise<unknown>): Promise<void> {
    const { clock, scheduler, runTimeoutMs } = this.params
    if (runTimeoutMs === undefined) return this.watch(lost, lost, nextInMs, body)
    const limit = new AbortController()
    const message = `the run has exceeded its runTimeoutMs of ${runTimeoutMs} ms`
    const endMs = clock.monotonicMs() + runTimeoutMs
    let isOver = false
    const timer = after(scheduler, runTimeoutMs, () => {
      isOver = true
      limit.abort(new NitroError('Timeout', message))
    })
    const detach = onAbort(lost, () => {
      timer.cancel()
      limit.abort(lost.reason)
    })
    try {
      await this.watch(lost, limit.signal, nextInMs, body)
    } catch (error) {
      throw isOver && error !== limit.signal.reason ? new NitroError('Timeout', message, { cause: error }) : error
    } finally {
      timer.cancel()
      detach()
    }
    if (isOver) throw limit.signal.reason
    // A run that computes keeps the timer from firing.
    if (!lost.aborted && clock.monotonicMs() > endMs) throw new NitroError('Timeout', message)
  }

  private async watch(
    lost: AbortSignal,
    signal: AbortSignal,
    nextInMs: number,
    body: (signal: AbortSignal) => Promise<unknown>,
  ): Promise<void> {
    const { scheduler, stopping } = this.params
    let isLate = false
    let timer = after(scheduler, nextInMs, () => {
      isLate = true
      timer = after(scheduler, this.toleratedMs, () => {
        this.warn(this.toleratedMs, 'the next one was due; limit runs with runTimeoutMs, and heed run.signal')
        this.toleratedMs *= 2
      })
    })
    const rearm = (): void => {
      timer.cancel()
      // After a close, no timer may keep the process alive.
      if (lost.aborted && stopping.aborted) return
      timer = after(scheduler, graceMs, () =>
        this.warn(graceMs, 'run.signal aborted; this instance makes no other run until it ends'),
      )
    }
    const listeners = [onAbort(signal, rearm), onAbort(lost, rearm), onAbort(stopping, () => lost.aborted && rearm())]
    try {
      await body(signal)
    } finally {
      timer.cancel()
      for (const detach of listeners) detach()
      if (!isLate) this.toleratedMs = graceMs
    }
  }

  private warn(ms: number, event: string): void {
    const { name } = this.params
    systemWarn(`a run of the scheduled job ${name} is overdue: it is still going on ${ms / 1_000} s after ${event}`)
  }
}

/** As `scheduler.after`, for a delay of any length. */
function after(scheduler: Scheduler, delayMs: number, run: () => void): Timer {
  if (delayMs <= timerMsMax) return scheduler.after(Math.max(0, delayMs), run)
  let timer: Timer = scheduler.after(timerMsMax, () => (timer = after(scheduler, delayMs - timerMsMax, run)))
  return { cancel: () => timer.cancel() }
}
