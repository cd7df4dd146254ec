/**
 * Schedules the look-ups of host names, so that a slow name delays nothing else for long.
 *
 * A look-up by the operating system cannot be cancelled, and blocks a thread until it ends, which takes many seconds if
 * a name server is silent. In Node, that thread belongs to the small pool that also writes to the disk. So all callers
 * that ask for a name share one look-up, and only one look-up at a time runs in the pool. While that one is slow, other
 * names are looked up outside the pool. So is its own name, because it may only be waiting behind the application's work.
 */
import type { Clock, Scheduler, Timer } from '../../base/index.ts'

export interface NameResolverOptions<Answer> {
  readonly scheduler: Scheduler
  readonly clock: Pick<Clock, 'monotonicMs'>
  /** Looks a name up on a thread of the shared pool. */
  readonly lookUp: (host: string) => Promise<Answer>
  /** Looks a name up without the pool, and without waiting for other names. This may cost more. `inPool` is its slow look-up, if it has one. */
  readonly lookUpIsolated: (host: string, inPool?: Promise<Answer>) => Promise<Answer>
}

/** A look-up that takes longer than this is slow. No name waits longer for other names. */
const slowMs = 500
/** How long the answer of a slow look-up is kept. Its callers may have timed out, and will then ask again. */
const keepMs = 5_000

export class NameResolver<Answer> {
  private readonly options: NameResolverOptions<Answer>
  private readonly pending = new Map<string, Promise<Answer>>()
  private readonly lateAnswers = new Map<string, { readonly answer: Answer; readonly untilMs: number }>()
  /** The look-ups that wait for the pool, oldest first. */
  private readonly queue = new Set<() => void>()
  /** When the look-up in the pool began; undefined if there is none. */
  private busySinceMs: number | undefined

  constructor(options: NameResolverOptions<Answer>) {
    this.options = options
  }

  /** Settles as the look-up does. It has no time limit of its own. */
  resolve(host: string): Promise<Answer> {
    const { clock } = this.options
    const startMs = clock.monotonicMs()
    for (const [name, { untilMs }] of this.lateAnswers) if (untilMs <= startMs) this.lateAnswers.delete(name)
    const late = this.lateAnswers.get(host)
    if (late !== undefined) return Promise.resolve(late.answer)
    let lookup = this.pending.get(host)
    if (lookup === undefined) {
      lookup = this.schedule(host)
        .then((answer) => {
          const endMs = clock.monotonicMs()
          if (endMs - startMs > slowMs) this.lateAnswers.set(host, { answer, untilMs: endMs + keepMs })
          return answer
        })
        .finally(() => this.pending.delete(host))
      this.pending.set(host, lookup)
    }
    return lookup
  }

  private schedule(host: string): Promise<Answer> {
    const { clock, scheduler, lookUpIsolated } = this.options
    if (this.busySinceMs === undefined) return this.lookUpInPool(host)
    const waitMs = Math.max(0, this.busySinceMs + slowMs - clock.monotonicMs())
    return new Promise((resolve) => {
      const begin = (): void => {
        timer.cancel()
        this.queue.delete(begin)
        resolve(this.busySinceMs === undefined ? this.lookUpInPool(host) : lookUpIsolated(host))
      }
      const timer: Timer = scheduler.after(waitMs, begin)
      this.queue.add(begin)
    })
  }

  private lookUpInPool(host: string): Promise<Answer> {
    const { scheduler, lookUpIsolated } = this.options
    const inPool = this.occupyPool(host)
    return new Promise((resolve, reject) => {
      const timer = scheduler.after(slowMs, () => void lookUpIsolated(host, inPool).then(resolve, reject))
      void inPool.then(resolve, reject).then(() => timer.cancel())
    })
  }

  private async occupyPool(host: string): Promise<Answer> {
    this.busySinceMs = this.options.clock.monotonicMs()
    try {
      return await this.options.lookUp(host)
    } finally {
      this.busySinceMs = undefined
      const [next] = this.queue
      next?.()
    }
  }
}
