/**
 * An application-level heartbeat with which browser clients detect a dead node. Web pages cannot send WebSocket pings,
 * and the browser's own timeout takes minutes.
 */
import type { Scheduler, Timer } from '../../base/index.ts'

/** A silent node is disconnected after three of these intervals, just before the default request deadline. */
const everyMs = 3_000
const missedMax = 3

export interface HeartbeatEvents {
  /** Sends a request to the node. Any response will do. */
  ask(): void
  /** The node has not answered for this long. */
  silent(ms: number): void
}

export class Heartbeat {
  private readonly scheduler: Scheduler
  private readonly events: HeartbeatEvents
  private timer: Timer
  private missed = 0

  constructor(scheduler: Scheduler, events: HeartbeatEvents) {
    this.scheduler = scheduler
    this.events = events
    this.timer = scheduler.after(everyMs, this.beat)
  }

  /** To be called with each message of the node. */
  heard(): void {
    this.missed = 0
  }

  stop(): void {
    this.timer.cancel()
  }

  private readonly beat = (): void => {
    if (this.missed === missedMax) return this.events.silent(everyMs * missedMax)
    this.missed++
    this.timer = this.scheduler.after(everyMs, this.beat)
    this.events.ask()
  }
}
