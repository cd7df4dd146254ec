/**
 * The log clock: a node's estimate of log time, which is the timestamp on log entries and drives the expiry of leases
 * and sessions.
 *
 * The leader adds its monotonic elapsed time. A step of over a second is a pause, and counts as `pauseCountsMs` (two
 * heartbeat intervals), so that it makes log time late and never early. A follower *sets* its estimate to the time in
 * heartbeats, and advances it in the same way in between. A new leader starts from its estimate or from the newest timestamp that
 * it has applied, whichever is larger. So log time is never below that timestamp, even if entries on the bulk link
 * overtook a heartbeat.
 *
 * Invariant: for every entry in a node's log, the estimate exceeds the entry's timestamp by no more than the fastest
 * clock has advanced since the entry was stamped. A leader's time satisfies this only for the leader's own entries. A
 * follower may have entries that the leader lacks, and the leader's time may be too far ahead of those. Such a follower
 * therefore adopts the leader's time only if that moves its clock backward.
 */
import type { Clock } from '../../../base/index.ts'

/** The longest step that is still taken for a busy event loop. */
const busyStepMsMax = 1000

/** A leader whose majority has paused goes on stamping entries until it steps down. Those entries know nothing of the pause. */
const unawareMsMax = 2000

/** One node's view of log time, in whole milliseconds. */
export class LogClock {
  private readonly clock: Clock
  private readonly pauseCountsMs: number
  private readonly busyCountsMs: number
  private estimateMs = 0
  /** Newest stamp that was applied. */
  private stampMs = 0
  private readAtMs: number
  /** The time that the estimate has left out. It is unknown after a start. */
  private leftOutMs = Infinity
  /** An entry with a later stamp is from a leader that has dealt with that time. */
  private leftOutAtMs = Infinity

  /** `busyCountsMs` is the most that a step counts which is no pause. */
  constructor(clock: Clock, pauseCountsMs: number, busyCountsMs = busyStepMsMax) {
    this.busyCountsMs = Math.max(busyCountsMs, pauseCountsMs)
    this.clock = clock
    this.pauseCountsMs = pauseCountsMs
    this.readAtMs = clock.monotonicMs()
  }

  /** Log time now. Must be called at least once per tick, or the time since the last call is taken for a pause. */
  now(): number {
    const nowMs = this.clock.monotonicMs()
    const stepMs = Math.max(nowMs - this.readAtMs, 0)
    const countedMs = Math.min(stepMs, stepMs > busyStepMsMax ? this.pauseCountsMs : this.busyCountsMs)
    if (countedMs < stepMs) this.leaveOut(stepMs - countedMs)
    this.estimateMs += countedMs
    this.readAtMs = nowMs
    return Math.floor(this.estimateMs)
  }

  /** The most time that this clock can have missed since the last entry, as in a pause. It is infinite after a start. */
  get missedMs(): number {
    this.now()
    return this.leftOutMs
  }

  /** The missed time has been counted as downtime, or need not be. */
  forgetMissed(): void {
    this.leftOutMs = 0
    this.leftOutAtMs = 0
  }

  /** A leader's time makes up for what was left out, so `ms` can be negative. Small steps are the jitter of the network. */
  private leaveOut(ms: number): void {
    this.leftOutMs = Math.max(0, this.leftOutMs + ms)
    if (ms > this.pauseCountsMs)
      this.leftOutAtMs = Math.max(this.leftOutAtMs, this.estimateMs + Math.min(ms, unawareMsMax))
  }

  /**
   * Adopts the log time in a frame of the current leader. `follows`: this node's log is a prefix of that leader's log.
   */
  heard(logTimeMs: number, follows: boolean): void {
    this.now()
    if (!follows && logTimeMs >= this.estimateMs) return
    const backMs = this.estimateMs - logTimeMs
    this.set(logTimeMs)
    this.leaveOut(backMs)
    if (this.leftOutAtMs === Infinity) this.leftOutAtMs = logTimeMs
  }

  private set(logTimeMs: number): void {
    this.estimateMs = Math.max(logTimeMs, this.stampMs)
    this.readAtMs = this.clock.monotonicMs()
  }

  /**
   * Sets the clock back by `byMs`, because it is that far ahead of its peers, but not below the newest applied
   * timestamp.
   */
  ahead(byMs: number): void {
    this.estimateMs = Math.max(this.now() - byMs, this.stampMs)
  }

  /** An entry with this stamp was applied: log time is at least that. */
  applied(stampMs: number): void {
    this.stampMs = Math.max(this.stampMs, stampMs)
    if (stampMs > this.leftOutAtMs) this.forgetMissed()
    if (stampMs > this.estimateMs) this.set(stampMs)
  }

  /** Call with the newest timestamp of a state that replaced this node's. A follower adopts it like a leader's time. */
  stateReplaced(stampMs: number, leads: boolean): void {
    this.applied(stampMs)
    if (!leads) this.set(stampMs)
  }
}
