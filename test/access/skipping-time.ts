/** The clock and timers of all parts of a test on real sockets. Retries run by themselves, and the test skips long waits. */
import { systemClock, systemScheduler } from '../../base/index.ts'
import type { Clock, Scheduler } from '../../base/index.ts'

/** Log time ignores longer steps. */
const stepMs = 50
/** Lets pings and lookups cross their sockets before they time out. */
const turnsPerStep = 4

export class SkippingTime implements Clock, Scheduler {
  /** Moves the wall clock alone. */
  wallAheadMs = 0
  private skippedMs = 0
  private readonly timers = new Set<{ atMs: number; fire: () => void }>()

  monotonicMs = () => systemClock.monotonicMs() + this.skippedMs
  wallMs = () => systemClock.wallMs() + this.skippedMs + this.wallAheadMs
  endOfTurn = (run: () => void) => systemScheduler.endOfTurn(run)

  after(delayMs: number, run: () => void) {
    const cancel = () => {
      real.cancel()
      this.timers.delete(timer)
    }
    const fire = () => {
      cancel()
      run()
    }
    const timer = { atMs: this.monotonicMs() + delayMs, fire }
    const real = systemScheduler.after(delayMs, fire)
    this.timers.add(timer)
    return { cancel }
  }

  async skip(ms: number) {
    for (let leftMs = ms; leftMs > 0; leftMs -= stepMs) {
      this.skippedMs += stepMs
      const nowMs = this.monotonicMs()
      for (const timer of this.timers) if (timer.atMs <= nowMs) timer.fire()
      for (let turn = 0; turn < turnsPerStep; turn++) await new Promise<void>(this.endOfTurn)
    }
  }

  /** Skips time until the promise is settled. */
  async until<T>(promise: Promise<T>): Promise<T> {
    const state = { isSettled: false }
    const mark = () => void (state.isSettled = true)
    promise.then(mark, mark)
    while (!state.isSettled) await this.skip(stepMs)
    return promise
  }
}
