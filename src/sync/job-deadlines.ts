/**
 * Limits the runs of a scheduled job, and warns of those that are overdue.
 *
 * A run that ignores its signal cannot be ended, so it is abandoned. It may still be at work when the next run begins.
 */
import { NitroError, systemWarn, timerMsMax } from '../../base/index.ts'
import type { Clock, Scheduler, Timer } from '../../base/index.ts'
import { onAbort } from '../waiting/index.ts'

/** How long a run may go on after its signal has aborted, and without a warning after the next run is due. */
const graceMs = 10_000

export interface DeadlineParams {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly name: string
  readonly runTimeoutMs: number | undefined
  /** Aborts when the job is stopped, or its node or client closes. */
  readonly stopping: AbortSignal
  /** Aborts when the application calls `stop`, and so may wait for the end of a run. */
  readonly awaited: AbortSignal
}

type Body = (signal: AbortSignal) => Promise<unknown>

export class JobDeadlines {
  private readonly params: DeadlineParams
  /** Doubles with each warning until a run ends in time, so that a job whose runs are all long warns only a few times. */
  private toleratedMs = graceMs

  constructor(params: DeadlineParams) {
    this.params = params
  }

  /**
   * Makes one run, and resolves with false if it is abandoned. `lost` is the signal of the job's lock. Throws `Timeout`, and what
   * the run throws.
   */
  async run(lost: AbortSignal, nextInMs: number, body: Body): Promise<boolean> {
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
      if (!(await this.watch(lost, limit.signal, nextInMs, body))) return false
    } catch (error) {
      throw isOver && error !== limit.signal.reason ? new NitroError('Timeout', message, { cause: error }) : error
    } finally {
      timer.cancel()
      detach()
    }
    if (isOver) throw limit.signal.reason
    // A run that computes keeps the timer from firing.
    if (!lost.aborted && clock.monotonicMs() > endMs) throw new NitroError('Timeout', message)
    return true
  }

  private async watch(lost: AbortSignal, signal: AbortSignal, nextInMs: number, body: Body): Promise<boolean> {
    const { clock, scheduler, stopping, awaited } = this.params
    let isLate = false
    let timer = after(scheduler, nextInMs, () => {
      isLate = true
      timer = after(scheduler, this.toleratedMs, () => this.warnOfOverdue())
    })
    let abandon: () => void
    const abandoned = new Promise<boolean>((resolve) => (abandon = () => resolve(false)))
    let untilMs = Infinity
    const rearm = (): void => {
      if (!signal.aborted) return
      timer.cancel()
      untilMs = Math.min(untilMs, clock.monotonicMs() + graceMs)
      // After a close, a timer may keep the process alive only for a caller of `stop`.
      if (lost.aborted && stopping.aborted && !awaited.aborted) return
      timer = after(scheduler, untilMs - clock.monotonicMs(), abandon)
    }
    const listeners = [signal, lost, stopping, awaited].map((one) => onAbort(one, rearm))
    try {
      return await Promise.race([body(signal).then(() => true), abandoned])
    } finally {
      timer.cancel()
      for (const detach of listeners) detach()
      if (!isLate) this.toleratedMs = graceMs
    }
  }

  private warnOfOverdue(): void {
    const overdue = `a run of the scheduled job ${this.params.name} is overdue`
    const advice = 'limit runs with runTimeoutMs, and heed run.signal'
    systemWarn(`${overdue}: it is still going on ${this.toleratedMs / 1_000} s after the next one was due; ${advice}`)
    this.toleratedMs *= 2
  }
}

/** The error that is reported and recorded for an abandoned run. */
export function abandonedError(): NitroError {
  const message =
    `the run was abandoned ${graceMs / 1_000} s after run.signal aborted, and may overlap later runs; ` +
    'pass run.signal to whatever it waits for, or raise runTimeoutMs'
  return new NitroError('Timeout', message)
}

/** As `scheduler.after`, for a delay of any length. */
function after(scheduler: Scheduler, delayMs: number, run: () => void): Timer {
  if (delayMs <= timerMsMax) return scheduler.after(Math.max(0, delayMs), run)
  let timer: Timer = scheduler.after(timerMsMax, () => (timer = after(scheduler, delayMs - timerMsMax, run)))
  return { cancel: () => timer.cancel() }
}
