/**
 * Turns for the handshakes of TLS. One takes milliseconds of the thread that also has to answer heartbeats; after a failover hundreds of
 * clients come at once. So handshakes get a part of the time, and the others wait as bare sockets.
 */
import type { Clock, Scheduler } from '../../base/index.ts'

export interface HandshakeTurnsOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly scheduler: Scheduler
  /** The time that is shared out. Default 50. */
  readonly windowMs?: number
  /** How much of it handshakes get. Default 25. */
  readonly shareMs?: number
}

/** Begins a handshake. Returns false if nobody is there any more. */
export type Begin = () => boolean

/** A handshake has two halves, and only the first follows at once. */
const halves = 2
/** What a handshake costs at least: the clock may not have moved. */
const costMsMin = 0.5

/** Members come first, since elections wait for them; then the newest, since the oldest have mostly given up. */
export class HandshakeTurns {
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly scheduler: Scheduler
  private readonly windowMs: number
  private readonly shareMs: number
  private windowEndMs = 0
  private usedMs = 0
  private readonly members: Begin[] = []
  private readonly others: Begin[] = []
  /** Whether `run` will be called again: after the handshake that has begun, or in the next window. */
  private isPlanned = false

  constructor({ clock, scheduler, windowMs = 50, shareMs = 25 }: HandshakeTurnsOptions) {
    this.clock = clock
    this.scheduler = scheduler
    this.windowMs = windowMs
    this.shareMs = shareMs
  }

  /** How many wait. */
  get waiting(): number {
    return this.members.length + this.others.length
  }

  /** Calls `begin` when its turn has come, perhaps at once. */
  take(begin: Begin, isMember: boolean): void {
    const line = isMember ? this.members : this.others
    line.push(begin)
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
      const begin = (this.members.pop() ?? this.others.pop()) as Begin
      if (begin()) return this.plan(() => this.afterTask(() => this.count(startMs)))
    }
  }

  private plan(again: () => void): void {
    this.isPlanned = true
    again()
  }

  /** Node does the work of a handshake when `begin` has returned. */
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
