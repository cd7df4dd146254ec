/**
 * A virtual clock with a real event loop, so that a node can serve sockets while leases expire only when the test
 * advances time.
 */
import { systemScheduler } from '../../../base/index.ts'
import { VirtualTime } from '../../net/schedulers.ts'

/** A promise that is pending for this much real time is considered hung. */
const hangsMs = 20_000

/** A clock and its timers. */
export class PacedTime extends VirtualTime {
  override endOfTurn(run: () => void): void {
    systemScheduler.endOfTurn(run)
  }

  /** Lets `ms` pass, a timer at a time. */
  override async pass(ms: number): Promise<void> {
    const untilMs = this.nowMs + ms
    for (;;) {
      await new Promise((resolve) => setImmediate(resolve))
      const next = this.next()
      if (next === undefined || next.atMs > untilMs) break
      this.events.delete(next)
      this.nowMs = Math.max(this.nowMs, next.atMs)
      next.run()
    }
    this.nowMs = untilMs
  }

  /** Lets time pass until the promise is settled. Throws when it hangs, so that the test does not. */
  override async until<T>(promise: Promise<T>): Promise<T> {
    let settled = false
    const mark = (): void => void (settled = true)
    promise.then(mark, mark)
    let hangs = false
    const watchdog = systemScheduler.after(hangsMs, () => (hangs = true))
    while (!settled && !hangs) await this.pass(10)
    watchdog.cancel()
    if (!settled) throw new Error('what the test waits for never comes')
    return promise
  }
}
