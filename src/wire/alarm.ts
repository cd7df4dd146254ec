/** Timing for requests and watches: one timer that serves many deadlines, and the backoff between retries. */
import { Backoff } from '../../base/index.ts'
import type { Clock, Random, Scheduler, Timer } from '../../base/index.ts'

/** The least time between two rings, so that many close deadlines cost one scan. */
const granularityMs = 1
/** A timer that is later than this has waited for other work of this process. */
const lateMsMin = 5
const graceMsMax = 500

/**
 * Rings once for the earliest time that was asked for. The listener then returns when to ring next.
 *
 * A busy process does not read its sockets, and afterwards its timers run first. So that answers which were sent in time are
 * read, a late alarm waits as long again as it was late, within a limit.
 */
export class Alarm {
  private readonly clock: Clock
  private readonly scheduler: Scheduler
  private readonly ring: (nowMs: number) => number
  private timer: Timer | undefined
  private ringAtMs = Infinity

  /** `ring` gets the monotonic time and returns the next time at which it has to be called, or Infinity. */
  constructor(clock: Clock, scheduler: Scheduler, ring: (nowMs: number) => number) {
    this.clock = clock
    this.scheduler = scheduler
    this.ring = ring
  }

  /** Rings at `timeMs` (monotonic) or before. */
  by(timeMs: number, nowMs: number): void {
    if (timeMs >= this.ringAtMs) return
    this.timer?.cancel()
    this.ringAtMs = timeMs
    this.timer = this.scheduler.after(Math.max(granularityMs, timeMs - nowMs), this.fire)
  }

  cancel(): void {
    this.timer?.cancel()
    this.timer = undefined
    this.ringAtMs = Infinity
  }

  private readonly fire = (): void => {
    const nowMs = this.clock.monotonicMs()
    const lateMs = nowMs - this.ringAtMs
    if (lateMs <= lateMsMin) return this.ringFor(nowMs)
    const graceMs = Math.min(lateMs, graceMsMax)
    // This timer may be late too.
    const readFirst = (): void => this.scheduler.endOfTurn(() => this.ringFor(nowMs, nowMs + graceMs))
    this.timer = this.scheduler.after(graceMs, readFirst)
  }

  /** The next ring counts as due no earlier than `dueMs`, so that the alarm does not take its own wait for a busy process. */
  private ringFor(timeMs: number, dueMs = timeMs): void {
    this.cancel()
    const nextMs = this.ring(timeMs)
    if (nextMs < Infinity) this.by(Math.max(nextMs, dueMs), this.clock.monotonicMs())
  }
}

/** The delays between attempts of requests and watches. */
export const requestBackoff = (random: Random): Backoff => new Backoff(10, 500, random)
