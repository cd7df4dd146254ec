/** Fits the background work of a process into the time of its shutdown. */
import type { Clock, Scheduler } from '../../base/index.ts'

/** Work that needs time to stop, such as the worker of a queue. */
export interface Draining {
  /** How long it may take to finish its running work. */
  readonly drainMs: number
  /** Never rejects. */
  close(): Promise<unknown>
}

export class Drains {
  private readonly running = new Set<Draining>()
  private shutdown: { readonly clock: Pick<Clock, 'monotonicMs'>; readonly untilMs: number } | undefined

  get hasBegun(): boolean {
    return this.shutdown !== undefined
  }

  get longestMs(): number {
    return [...this.running].reduce((longest, { drainMs }) => Math.max(longest, drainMs), 0)
  }

  /** The work is closed as soon as a shutdown begins. Call the result when it has ended. */
  add(work: Draining): () => void {
    this.running.add(work)
    return () => void this.running.delete(work)
  }

  /** Shortens a wait that begins now to the time that a shutdown has left for it. */
  limit(drainMs: number): number {
    if (this.shutdown === undefined) return drainMs
    const { clock, untilMs } = this.shutdown
    return Math.max(0, Math.min(drainMs, Math.floor(untilMs - clock.monotonicMs())))
  }

  /** Resolves when all work has ended. No wait that is passed to {@link limit} lasts beyond `drainMs` from now. */
  async begin(clock: Pick<Clock, 'monotonicMs'>, drainMs: number): Promise<void> {
    this.shutdown = { clock, untilMs: clock.monotonicMs() + drainMs }
    await Promise.all([...this.running].map((work) => work.close()))
  }

  /** A process can outlive its shutdown, as in a test. */
  end(): void {
    this.shutdown = undefined
  }
}

const byScheduler = new WeakMap<Scheduler, Drains>()

/** The scheduler stands for the process, because all of its nodes, clients and apps share one. */
export function drainsOf(scheduler: Scheduler): Drains {
  const drains = byScheduler.get(scheduler) ?? new Drains()
  byScheduler.set(scheduler, drains)
  return drains
}
