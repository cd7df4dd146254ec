/**
 * Limits how many costly tasks run at once, such as password hashes or reads on a shared connection. Waiting tasks
 * start round-robin by user, so that a user with many tasks does not delay a user with few.
 */
import { NitroError } from '../../base/index.ts'
import type { Scheduler } from '../../base/index.ts'
import { onAbort } from './aborts.ts'

export interface FairQueueOptions {
  readonly scheduler: Scheduler
  readonly concurrency: number
  readonly waitingMax: number
  /** Default: `waitingMax`. */
  readonly waitingPerUserMax?: number
  /** Whether an error of one task would be that of all. The waiting tasks then fail with it at once. */
  readonly failsAll?: (error: unknown) => boolean
}

interface TaskLimits {
  readonly signal?: AbortSignal | undefined
  readonly timeoutMs?: number | undefined
}

interface Waiter {
  start(): void
  cancel(reason: unknown): void
}

export class FairQueue {
  /** How many tasks may run at once. A change takes effect when the next task is added or ends. */
  concurrency: number
  private readonly options: FairQueueOptions
  private running = 0
  private waiting = 0
  /** The user who is served next comes first. No set is empty. */
  private readonly byUser = new Map<string, Set<Waiter>>()

  constructor(options: FairQueueOptions) {
    this.options = options
    this.concurrency = options.concurrency
  }

  /**
   * Queues a task. Throws its error, `Overloaded`, and `signal.reason` or `Timeout` as soon as the caller gives up.
   * A task that has not started by then never starts; a running one keeps its slot until it ends.
   */
  run<T>(user: string, task: () => Promise<T>, { signal, timeoutMs }: TaskLimits = {}): Promise<T> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted()
      this.checkCapacity(user)
      const waiter: Waiter = {
        start: () => {
          this.running++
          // The caller gets its result before the next task starts, which may depend on what the caller records of it.
          void this.execute(task)
            .then(resolve, reject)
            .finally(() => {
              cleanUp()
              this.running--
              this.startNext()
            })
        },
        cancel: (reason) => {
          cleanUp()
          this.remove(user, waiter)
          reject(reason)
        },
      }
      const timer =
        timeoutMs === undefined
          ? undefined
          : this.options.scheduler.after(timeoutMs, () => waiter.cancel(timedOut(timeoutMs)))
      const detach = onAbort(signal, () => waiter.cancel(signal?.reason))
      const cleanUp = (): void => {
        timer?.cancel()
        detach()
      }
      this.byUser.set(user, (this.byUser.get(user) ?? new Set<Waiter>()).add(waiter))
      this.waiting++
      this.startNext()
    })
  }

  private checkCapacity(user: string): void {
    const { waitingMax, waitingPerUserMax = waitingMax } = this.options
    const own = this.byUser.get(user)?.size ?? 0
    if (this.waiting >= waitingMax) throw new NitroError('Overloaded', `${waitingMax} requests are already waiting`)
    if (own >= waitingPerUserMax) throw new NitroError('Overloaded', `${own} requests of this user are already waiting`)
  }

  private async execute<T>(task: () => Promise<T>): Promise<T> {
    try {
      return await task()
    } catch (error) {
      if (this.options.failsAll?.(error) === true) this.cancelAll(error)
      throw error
    }
  }

  private cancelAll(reason: unknown): void {
    for (const waiters of this.byUser.values()) for (const waiter of waiters) waiter.cancel(reason)
  }

  private remove(user: string, waiter: Waiter): void {
    const waiters = this.byUser.get(user)
    if (waiters?.delete(waiter) !== true) return
    this.waiting--
    if (waiters.size === 0) this.byUser.delete(user)
  }

  private startNext(): void {
    for (const [user, waiters] of this.byUser) {
      const [oldest] = waiters
      if (oldest === undefined || this.running >= this.concurrency) return
      this.remove(user, oldest)
      // A user with further tasks moves to the end, where this loop meets it again.
      if (this.byUser.delete(user)) this.byUser.set(user, waiters)
      oldest.start()
    }
  }
}

function timedOut(timeoutMs: number): NitroError {
  return new NitroError('Timeout', `the request was not processed within ${timeoutMs} ms`, { executed: 'no' })
}
