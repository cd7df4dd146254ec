/**
 * Limits how many expensive requests are in flight on a shared connection, so that document edits do not queue behind
 * all of them. Waiting users are served round-robin.
 */
import { NitroError, isNitroError } from '../../../base/index.ts'

const waitingMax = 10_000

interface Waiter {
  resolve(): void
  reject(error: unknown): void
}

export class LineUp {
  /** The maximum number of requests in flight. */
  width: number
  private running = 0
  private waiting = 0
  /** Waiting requests by user. The user to be served next comes first. */
  private readonly byUser = new Map<string, Waiter[]>()

  constructor(width: number) {
    this.width = width
  }

  /** Throws the error of `request`, `Overloaded`, or the `Timeout` of an earlier request. */
  async run<T>(user: string, request: () => Promise<T>): Promise<T> {
    if (this.waiting >= waitingMax) throw new NitroError('Overloaded', `${waitingMax} requests wait already`)
    await new Promise<void>((resolve, reject) => {
      const waiters = this.byUser.get(user) ?? []
      waiters.push({ resolve, reject })
      this.byUser.set(user, waiters)
      this.waiting++
      this.admit()
    })
    try {
      return await request()
    } catch (error) {
      // Fail the waiting requests too. Otherwise they would time out one after another.
      if (isNitroError(error, 'Timeout')) this.refuseAll(error)
      throw error
    } finally {
      this.running--
      this.admit()
    }
  }

  private admit(): void {
    for (const [user, waiters] of this.byUser) {
      if (this.running >= this.width) return
      this.running++
      this.waiting--
      waiters.shift()?.resolve()
      this.byUser.delete(user)
      if (waiters.length > 0) this.byUser.set(user, waiters)
    }
  }

  private refuseAll(error: unknown): void {
    for (const waiter of [...this.byUser.values()].flat()) waiter.reject(error)
    this.byUser.clear()
    this.waiting = 0
  }
}
