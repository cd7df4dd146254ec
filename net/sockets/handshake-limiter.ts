/**
 * Limits the CPU time spent on incoming TLS handshakes. Each takes milliseconds on the thread that must also answer
 * heartbeats, and after a failover hundreds of clients connect at once. Handshakes therefore get a fixed share of each
 * time window; further connections wait as raw sockets.
 */
import type { Clock, Scheduler } from '../../base/index.ts'

export interface HandshakeLimiterOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly scheduler: Scheduler
  /** The length of a window. Default 50. */
  readonly windowMs?: number
  /** The time per window that handshakes may use. Default 25. */
  readonly shareMs?: number
}

/** Starts a handshake. Returns false if the peer has disconnected meanwhile. */
export type BeginHandshake = () => boolean

/** Only the first half of a handshake runs immediately and can be timed, so the measured time is doubled. */
const halves = 2
/** The minimum charge per handshake, since the clock may not have advanced. */
const costMsMin = 0.5

/**
 * Serves members first, because elections depend on them. Within each group the newest go first, because the oldest
 * have mostly given up.
 */
export class HandshakeLimiter {
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly scheduler: Scheduler
  private readonly windowMs: number
  private readonly shareMs: number
  private windowEndMs = 0
  private usedMs = 0
  private readonly members: BeginHandshake[] = []
  private readonly others: BeginHandshake[] = []
  /** Whether `run` will be called again: after the handshake that has begun, or in the next window. */
  private isPlanned = false

  constructor({ clock, scheduler, windowMs = 50, shareMs = 25 }: HandshakeLimiterOptions) {
    this.clock = clock
    this.scheduler = scheduler
    this.windowMs = windowMs
    this.shareMs = shareMs
  }

  /** The number of queued handshakes. */
  get waiting(): number {
    return this.members.length + this.others.length
  }

  /** Calls `begin` as soon as the budget allows, possibly immediately. */
  take(begin: BeginHandshake, isMember: boolean): void {
    const queue = isMember ? this.members : this.others
    queue.push(begin)
    if (!this.isPlanned) this.run()
  }

  private readonly run = (): void => {
    this.isPlanned = false
    const startMs = this.clock.monotonicMs()
    if (startMs >= this.windowEndMs) {
      this.windowEndMs = startMs + this.windowMs
      this.usedMs = 0
    }
    if (this.usedMs >= this.shareMs) {
      if (this.waiting > 0) this.plan(() => this.scheduler.after(Math.max(1, this.windowEndMs - startMs), this.run))
      return
    }
    while (this.waiting > 0) {
      const begin = (this.members.pop() ?? this.others.pop()) as BeginHandshake
      if (begin()) return this.plan(() => this.afterTask(() => this.count(startMs)))
    }
  }

  private plan(again: () => void): void {
    this.isPlanned = true
    again()
  }

  /** Node does the work of a handshake only after `begin` has returned. */
  private afterTask(run: () => void): void {
    const { scheduler } = this
    if (scheduler.endOfTask === undefined) scheduler.endOfTurn(run)
    else scheduler.endOfTask(run)
  }

  private count(startMs: number): void {
    this.usedMs += Math.max(costMsMin, halves * (this.clock.monotonicMs() - startMs))
    this.run()
  }
}
