/** Tracks the incoming service calls that did not finish synchronously, and enforces their deadlines. */
import { NitroError, timerMsMax } from '../../../../base/index.ts'
import type { Clock, Scheduler, Timer } from '../../../../base/index.ts'
import type { HandledCall } from './handled-call.ts'

/**
 * Uses a single timer for the earliest deadline, since most calls finish long before theirs. When it fires, all calls
 * are scanned. The concurrency limit bounds their number.
 */
export class InFlightCalls {
  private readonly calls = new Set<HandledCall>()
  private readonly clock: Clock
  private readonly scheduler: Scheduler
  private timer: Timer | undefined = undefined
  private timerAtMs = Infinity

  constructor(clock: Clock, scheduler: Scheduler) {
    this.clock = clock
    this.scheduler = scheduler
  }

  add(call: HandledCall): void {
    this.calls.add(call)
    if (call.deadlineMs < this.timerAtMs && call.cancelReason === undefined)
      this.wakeAt(call.deadlineMs, this.clock.monotonicMs())
  }

  delete(call: HandledCall): void {
    this.calls.delete(call)
  }

  /** Fails all calls and aborts their handlers. */
  abort(why: (call: HandledCall) => NitroError): void {
    for (const call of this.calls) call.abort(why(call))
  }

  /** Drops the timer. */
  close(): void {
    this.timer?.cancel()
    this.timer = undefined
    this.timerAtMs = Infinity
  }

  private wakeAt(atMs: number, nowMs: number): void {
    this.timer?.cancel()
    this.timerAtMs = atMs
    const delayMs = Math.min(Math.max(0, atMs - nowMs), timerMsMax)
    this.timer = this.scheduler.after(delayMs, () => this.expire())
  }

  private expire(): void {
    this.close()
    const nowMs = this.clock.monotonicMs()
    let nextMs = Infinity
    for (const call of this.calls) {
      if (call.cancelReason !== undefined) continue
      if (call.deadlineMs <= nowMs) call.abort(timedOut(call))
      else if (call.deadlineMs < nextMs) nextMs = call.deadlineMs
    }
    if (nextMs < this.timerAtMs) this.wakeAt(nextMs, nowMs)
  }
}

function timedOut({ route, hasBegun }: HandledCall): NitroError {
  const message = `${route.service}.${route.endpoint} did not answer before the deadline`
  return new NitroError('Timeout', message, { executed: hasBegun ? 'maybe' : 'no' })
}
