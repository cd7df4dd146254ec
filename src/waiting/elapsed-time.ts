/**
 * Measures time including the sleep of the system, in which the monotonic clock and all timers may stand still.
 *
 * The wall clock goes on during a sleep, but it also jumps when it is set. So it only says when to ask `Clock.sinceBootMs`, which
 * tells the two apart.
 */
import type { Clock, Scheduler, Timer } from '../../base/index.ts'

/** Linux reports its uptime in steps of 10 ms, so a smaller difference between clocks means nothing. */
const noiseMs = 15
/** Browsers round their clocks, by up to 100 ms. */
const roundingMs = 250
/** How often to look for a sleep while a timer waits. */
const checkMs = 1_000

export class ElapsedTime {
  /** The sum of the wall clock's jumps that may have been sleep, on a platform that cannot tell. `nowMs` updates it, and leaves them out. */
  unexplainedMs = 0
  private readonly clock: Clock
  private readonly scheduler: Scheduler
  private sleptMs = 0
  /** How far the other clocks were ahead of the monotonic one when they were last compared. */
  private ahead: { readonly wallMs: number; readonly bootMs: number | undefined } | undefined
  private readonly waiting = new Set<() => void>()
  private check: Timer | undefined

  constructor({ clock, scheduler }: { readonly clock: Clock; readonly scheduler: Scheduler }) {
    this.clock = clock
    this.scheduler = scheduler
  }

  /** Never goes back. Only the readings of one object can be compared. */
  nowMs(): number {
    const { clock, ahead } = this
    const monotonicMs = clock.monotonicMs()
    if (clock.sinceBootMs === undefined) return monotonicMs
    if (ahead === undefined || Math.abs(clock.wallMs() - monotonicMs - ahead.wallMs) > noiseMs) this.compareClocks()
    return monotonicMs + this.sleptMs
  }

  /** Calls `run` after `delayMs`, or earlier if the system may have slept. */
  afterOrOnWaking(delayMs: number, run: () => void): Timer {
    if (this.clock.sinceBootMs === undefined) return this.scheduler.after(delayMs, run)
    const cancel = (): void => {
      timer.cancel()
      this.waiting.delete(fire)
      if (this.waiting.size === 0) this.check?.cancel()
    }
    const fire = (): void => {
      if (!this.waiting.has(fire)) return
      cancel()
      run()
    }
    const timer = this.scheduler.after(delayMs, fire)
    if (this.waiting.size === 0) this.planCheck()
    this.waiting.add(fire)
    return { cancel }
  }

  private planCheck(): void {
    this.check = this.scheduler.after(checkMs, () => {
      this.planCheck()
      this.nowMs()
    })
  }

  private compareClocks(): void {
    const { clock, ahead: before } = this
    const monotonicMs = clock.monotonicMs()
    const wallMs = clock.wallMs() - monotonicMs
    const sinceBootMs = clock.sinceBootMs?.()
    const bootMs = sinceBootMs === undefined ? undefined : sinceBootMs - clock.monotonicMs()
    this.ahead = { wallMs, bootMs }
    if (before === undefined) return
    if (bootMs === undefined || before.bootMs === undefined) {
      if (wallMs - before.wallMs <= roundingMs) return
      this.unexplainedMs += wallMs - before.wallMs
    } else {
      if (bootMs - before.bootMs <= noiseMs) return
      this.sleptMs += bootMs - before.bootMs
    }
    // Not at once, because the caller may be a getter.
    for (const fire of this.waiting) this.scheduler.after(0, fire)
  }
}
