/**
 * Spreads the application's code over turns of the event loop, so that consensus runs in between.
 *
 * Steps run one at a time. The time of a step includes the promise continuations that it starts, up to their first wait for I/O, a
 * timer or another step. Once steps have taken a few milliseconds, the rest wait until timers and I/O have been handled. All pacers of
 * a scheduler share that budget, round-robin. Under virtual time steps take no time, so none is put off.
 */
import { isImmediateFaked, systemScheduler } from '../../base/index.ts'
import type { Clock, Scheduler } from '../../base/index.ts'

const budgetMsMin = 5
const budgetMsMax = 20
/** Without `endOfTask`, as in browsers, continuations are counted to this depth. */
const continuationDepth = 16

export interface PacerPorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
}

/** The steps of one worker, watch or connection, which keep their order. A pacer needs no closing. */
export class Pacer {
  private readonly budget: Budget
  private readonly steps = new Fifo<() => void>()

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
    const wasEmpty = this.steps.isEmpty
    this.steps.push(step)
    if (wasEmpty) this.budget.add(this.steps)
  }
}

/** A scheduler stands for an event loop, which all nodes and clients on it share. */
const budgets = new WeakMap<Scheduler, Budget>()

class Budget {
  private readonly clock: Clock
  private readonly scheduler: Scheduler
  /** The pacers that have steps, each once. */
  private readonly ready = new Fifo<Fifo<() => void>>()
  /** Whether a step or a pause is under way, whose end starts the next step. */
  private isBusy = false
  /** When that step or pause began. */
  private sinceMs = 0
  private leftMs = budgetMsMin

  constructor({ clock, scheduler }: PacerPorts) {
    this.clock = clock
    this.scheduler = scheduler
  }

  add(steps: Fifo<() => void>): void {
    this.ready.push(steps)
    if (this.isBusy) return
    this.sinceMs = this.clock.monotonicMs()
    this.runNext()
  }

  private runNext(): void {
    const steps = this.ready.shift()
    this.isBusy = steps !== undefined
    if (steps === undefined) return
    const step = steps.shift()
    if (!steps.isEmpty) this.ready.push(steps)
    if (this.scheduler.endOfTask === undefined) void afterContinuations(this.stepEnded)
    else this.scheduler.endOfTask(this.stepEnded)
    step?.()
  }

  private readonly stepEnded = (): void => {
    const { scheduler } = this
    this.leftMs -= this.lapMs()
    if (this.leftMs > 0 || (scheduler === systemScheduler && isImmediateFaked())) this.runNext()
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

interface Link<T> {
  readonly item: T
  next: Link<T> | undefined
}

/** A linked list, because `shift` of a long array copies it. */
class Fifo<T> {
  private first: Link<T> | undefined
  private last: Link<T> | undefined

  get isEmpty(): boolean {
    return this.first === undefined
  }

  push(item: T): void {
    const link = { item, next: undefined }
    if (this.last === undefined) this.first = link
    else this.last.next = link
    this.last = link
  }

  shift(): T | undefined {
    const { first } = this
    this.first = first?.next
    if (this.first === undefined) this.last = undefined
    return first?.item
  }
}
