/**
 * Spreads the application's code over turns of the event loop, so that consensus runs in between.
 *
 * Steps run one at a time. The time of a step includes the promise continuations that it starts, up to their first wait for I/O, a
 * timer or another step. Once steps have taken a few milliseconds, the rest wait until timers and I/O have been handled. All pacers of
 * a scheduler share that budget, round-robin. After a slow step, the pacers with quick steps get as much time before the next slow one.
 * Under virtual time steps take no time, so none is put off.
 */
import type { Clock, Scheduler } from '../../base/index.ts'
import { Fifo } from './fifo.ts'

const budgetMsMin = 5
const budgetMsMax = 20
/** How long a loop goes on within one step. */
const loopMs = 1
/** Without `endOfTask`, as in browsers, continuations are counted to this depth. */
const continuationDepth = 16

export interface PacerPorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
}

interface Lane {
  readonly steps: Fifo<() => void>
  /** Whether the budget has it in a queue, or runs one of its steps. */
  isScheduled: boolean
  /** When its latest step began, and whether that took a whole budget. */
  beganMs: number
  wasSlow: boolean
}

/** The steps of one worker, watch or node, which keep their order. A pacer needs no closing. */
export class Pacer {
  private readonly budget: Budget
  private readonly lane: Lane = { steps: new Fifo(), isScheduled: false, beganMs: -Infinity, wasSlow: false }

  constructor(ports: PacerPorts) {
    this.budget = budgets.get(ports.scheduler) ?? new Budget(ports)
    budgets.set(ports.scheduler, this.budget)
  }

  /**
   * Resolves when the caller may run one callback of the application: `await pacer.turn(); callback()`. The caller keeps its async
   * context and its errors. It may have been closed meanwhile.
   */
  turn(): Promise<void> {
    return new Promise((resolve) => this.run(resolve))
  }

  /**
   * Runs `step` within this call if no other is under way and time is left, else later and in any async context. That suits settling a
   * promise. `step` must not throw.
   */
  run(step: () => void): void {
    this.lane.steps.push(step)
    if (!this.lane.isScheduled) this.budget.add(this.lane)
  }

  /** As `Promise.all(items.map(call))`, but the calls begin in as many steps as they need. */
  async map<T, R>(items: readonly T[], call: (item: T) => Promise<R>): Promise<R[]> {
    const results: Promise<R>[] = []
    for (const item of items) {
      if (this.isDue()) await this.turn()
      const result = call(item)
      // It may reject during a pause, before `Promise.all` handles it.
      result.catch(() => undefined)
      results.push(result)
    }
    return Promise.all(results)
  }

  /** Saves most steps of a loop that ends each callback before it begins the next: `if (pacer.isDue()) await pacer.turn()`. */
  isDue(nowMs: number = this.budget.clock.monotonicMs()): boolean {
    return nowMs >= this.lane.beganMs + loopMs || !this.lane.steps.isEmpty
  }
}

/** A scheduler stands for an event loop, which all nodes and clients on it share. */
const budgets = new WeakMap<Scheduler, Budget>()

class Budget {
  readonly clock: Clock
  private readonly scheduler: Scheduler
  private readonly quick = new Fifo<Lane>()
  private readonly slow = new Fifo<Lane>()
  /** For how much longer quick lanes go before slow ones. */
  private quickMs = 0
  /** The lane whose step, or the pause after it, is under way. The end of that starts the next step. */
  private running: Lane | undefined
  /** When that step or pause began. */
  private sinceMs = 0
  private leftMs = budgetMsMin

  constructor({ clock, scheduler }: PacerPorts) {
    this.clock = clock
    this.scheduler = scheduler
  }

  add(lane: Lane): void {
    const queue = lane.wasSlow ? this.slow : this.quick
    queue.push(lane)
    lane.isScheduled = true
    if (this.running !== undefined) return
    this.sinceMs = this.clock.monotonicMs()
    this.runNext()
  }

  private runNext(): void {
    const { quick, slow } = this
    const lane = this.quickMs > 0 ? (quick.shift() ?? slow.shift()) : (slow.shift() ?? quick.shift())
    this.running = lane
    if (lane === undefined) return
    lane.beganMs = this.sinceMs
    if (this.scheduler.endOfTask === undefined) void afterContinuations(this.stepEnded)
    else this.scheduler.endOfTask(this.stepEnded)
    lane.steps.shift()?.()
  }

  private readonly stepEnded = (): void => {
    const { scheduler } = this
    const lane = this.running as Lane
    const tookMs = this.lapMs()
    const isSlow = tookMs >= budgetMsMin
    // A slow step from the quick queue uses time up, or else ever new lanes could starve the slow queue.
    this.quickMs = isSlow && (lane.wasSlow || this.slow.isEmpty) ? tookMs : this.quickMs - tookMs
    this.leftMs -= tookMs
    lane.wasSlow = isSlow
    lane.isScheduled = false
    if (!lane.steps.isEmpty) this.add(lane)
    if (this.leftMs > 0) this.runNext()
    // The end of this turn may come before any timer or I/O.
    else scheduler.endOfTurn(() => scheduler.endOfTurn(this.pauseEnded))
  }

  /** Steps get as much time as other work has just taken, within bounds, so that a busy process does not starve them. */
  private readonly pauseEnded = (): void => {
    this.leftMs = Math.min(Math.max(this.lapMs(), budgetMsMin), budgetMsMax)
    this.runNext()
  }

  private lapMs(): number {
    const { sinceMs } = this
    this.sinceMs = this.clock.monotonicMs()
    return Math.max(0, this.sinceMs - sinceMs)
  }
}

async function afterContinuations(run: () => void): Promise<void> {
  for (let depth = 0; depth < continuationDepth; depth++) await Promise.resolve()
  run()
}
