/** Lets a few costly requests onto a shared connection at a time, so that edits do not wait behind all of them. Users take turns. */
import { NitroError, isNitroError } from '../../../base/index.ts'

const waitingMax = 10_000

interface Waiter {
  resolve(): void
  reject(error: unknown): void
}

export class LineUp {
  /** How many may be under way. */
  width: number
  private running = 0
  private waiting = 0
  /** Whose turn is next stands first. */
  private readonly byUser = new Map<string, Waiter[]>()

  constructor(width: number) {
    this.width = width
  }

  /** Throws what `request` throws, `Overloaded`, and the `Timeout` of a request before it. */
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
      // The others would find out one after the other that the cluster does not answer.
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
