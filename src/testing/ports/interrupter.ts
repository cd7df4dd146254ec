/** The `Interrupter` port under virtual time. A method takes no time there, so it declares how long it would run. */
import { Interruption } from '../../replica/index.ts'
import type { Interrupter } from '../../replica/index.ts'

export class SimulatedInterrupter implements Interrupter {
  private spentMs = 0

  /** Call it from a method or a query. `Infinity` stands for an endless loop. */
  spend(durationMs: number): void {
    this.spentMs += durationMs
  }

  run(work: () => void, failed: (error: unknown) => void): void {
    try {
      work()
    } catch (error) {
      failed(error)
    }
  }

  limit<T>(call: () => T, limitMs: number): T {
    this.spentMs = 0
    const result = call()
    if (this.spentMs > limitMs) throw new Interruption('time')
    return result
  }
}
