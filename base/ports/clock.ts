/** The ports for reading the time and setting timers. Only adapters use the system's clocks and timers directly. */

export interface Clock {
  /** Milliseconds since some fixed point of this process; never goes back; fractions allowed. */
  monotonicMs(): number
  /** Milliseconds since 1970; may jump. For humans and cron only, never for safety. */
  wallMs(): number
  /**
   * Milliseconds since some fixed point, including those in which the system slept; undefined if the platform cannot tell. It may be
   * slow, since holders of locks ask it only when the other two have diverged. Leave it out if `monotonicMs` counts sleep.
   */
  sinceBootMs?(): number | undefined
}

export interface Timer {
  /** Drops the call if it has not run yet; harmless afterwards. */
  cancel(): void
}

/** The longest delay that a timer can hold, in milliseconds: 24 days. Callers split longer delays into steps, or refuse them. */
export const timerMsMax = 0x7fff_ffff

export interface Scheduler {
  /** Calls `run` once, after at least `delayMs`, which must be at most {@link timerMsMax}. */
  after(delayMs: number, run: () => void): Timer
  /** Calls `run` at the end of this turn: when the I/O events that are already pending have been handled. */
  endOfTurn(run: () => void): void
  /**
   * Calls `run` after the I/O event that is being handled and every promise that the event settles, but before the next I/O event of
   * this turn. Undefined on platforms that have no such moment.
   */
  endOfTask?(run: () => void): void
}
