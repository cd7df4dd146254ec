/**
 * A simulated process. It has a clock and a scheduler, and it can be killed and paused.
 *
 * Everything that enters a process (timers, turns, completions of its disk, frames) enters through its scheduler. So after the process
 * is killed, none of its code ever runs again. While it is paused (as by SIGSTOP), events are held; they happen in order when the
 * process is resumed. Its clocks go on during the pause, except that a sleep of the system stops the monotonic clock and the timers.
 */
import type { Clock, Scheduler } from '../../../base/index.ts'
import type { Lane, VirtualEvent, VirtualTime } from './virtual-time.ts'

/** How the clocks of a process deviate from true time. */
export interface Skew {
  /** Local milliseconds per true millisecond, near 1. */
  readonly rate: number
  /** How far the wall clock is ahead of the true time, in milliseconds. */
  readonly wallOffsetMs: number
  /** Whether the clock has `sinceBootMs`, by which a process can measure a sleep of its system. */
  readonly sleeps?: boolean | undefined
}

/** One life of a process, with its clock and scheduler. */
export interface Life {
  readonly clock: Clock
  readonly scheduler: Scheduler
  /** Passes an event from outside to the process, after `delayMs` of true time. The event is dropped if the life is over by then. */
  enter(kind: string, delayMs: number, run: () => void): void
}

/** The minimum of any nonzero timer delay. Without it, a rounding error could stop time from advancing. */
const timerMsMin = 0.001
export const wallStartMs = 1_750_000_000_000

/** A process. It can have several lives, one after the other. */
export class VirtualProcess {
  readonly name: string
  paused = false
  /** When the process was last resumed after a pause, in true time. */
  resumedMs = 0
  private readonly time: VirtualTime
  private readonly skew: Skew
  /** By how much the wall clock was changed, in addition to the skew. */
  private wallJumpMs = 0
  private readonly lane: Lane = { atMs: -1, tie: 0 }
  /** The events that are held during a pause. */
  private held: VirtualEvent[] = []
  private lives = 0
  /** How long the system has slept in this life, in true time, and since when it sleeps now. */
  private sleptMs = 0
  private asleepSinceMs: number | undefined

  constructor(name: string, time: VirtualTime, skew: Skew = { rate: 1, wallOffsetMs: 0 }) {
    this.name = name
    this.time = time
    this.skew = skew
  }

  /** Begins a new life. All events of the previous life are dropped. */
  begin(): Life {
    this.end()
    const life = this.lives
    const { time, skew } = this
    const jumpMs = (): number => this.wallJumpMs
    const bornMs = time.nowMs
    const plan = (kind: string, delayMs: number, run: () => void): VirtualEvent =>
      this.plan(life, kind, time.nowMs + Math.max(delayMs, 0), run)
    return {
      clock: {
        monotonicMs: () => ((this.asleepSinceMs ?? time.nowMs) - bornMs - this.sleptMs) * skew.rate,
        ...(skew.sleeps === true && { sinceBootMs: () => time.nowMs * skew.rate }),
        wallMs: () => wallStartMs + skew.wallOffsetMs + jumpMs() + time.nowMs * skew.rate,
      },
      scheduler: {
        after: (delayMs, run) => {
          const trueMs = (delayMs > 0 ? Math.max(delayMs, timerMsMin) : 0) / skew.rate
          const dueMs = time.nowMs - this.sleptMs + trueMs
          const runIfDue = (): void => {
            const leftMs = dueMs + this.sleptMs - time.nowMs
            if (leftMs < timerMsMin) run()
            else event = plan('timer', leftMs, runIfDue)
          }
          let event = plan('timer', trueMs, runIfDue)
          return { cancel: () => (event.cancelled = true) }
        },
        endOfTurn: (run) => void plan('turn', 0, run),
      },
      enter: (kind, delayMs, run) => void plan(kind, delayMs, run),
    }
  }

  /** Plans an event outside the process, which happens even if the process is paused or killed. */
  outside(delayMs: number, run: () => void): void {
    this.time.plan({ atMs: -1, tie: 0 }, this.time.nowMs + delayMs, run)
  }

  /** Moves the wall clock forward or back. */
  setWallClock(byMs: number): void {
    this.wallJumpMs += byMs
  }

  /** Undoes all changes of the wall clock; returns whether there were any. */
  correctWallClock(): boolean {
    const wasWrong = this.wallJumpMs !== 0
    this.wallJumpMs = 0
    return wasWrong
  }

  /** Kills the process. */
  end(): void {
    this.lives++
    this.sleptMs = 0
    this.asleepSinceMs = undefined
    this.paused = false
    this.held = []
  }

  pause(): void {
    this.paused = true
  }

  /** Pauses the process as a sleep of the system does. */
  sleep(): void {
    this.pause()
    this.asleepSinceMs ??= this.time.nowMs
  }

  /** Resumes the process. Held events happen first, before all newer events. */
  resume(): void {
    if (!this.paused) return
    this.paused = false
    const { nowMs } = this.time
    this.resumedMs = nowMs
    this.sleptMs += nowMs - (this.asleepSinceMs ?? nowMs)
    this.asleepSinceMs = undefined
    const { held } = this
    this.held = []
    for (const event of held) {
      this.time.plan(this.lane, nowMs, () => {
        if (!event.cancelled) event.run()
      })
    }
  }

  private plan(life: number, kind: string, atMs: number, run: () => void): VirtualEvent {
    const event = this.time.plan(this.lane, atMs, () => {
      if (life !== this.lives) return
      if (this.paused) {
        this.held.push(event)
        return
      }
      this.time.trace.add(this.time.nowMs, this.name, kind)
      run()
    })
    return event
  }
}
