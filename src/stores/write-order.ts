/** Keeps a write that is sent late, or twice, from undoing a later write of its key. */

interface Delayed {
  readonly settled: Promise<unknown>
  /** This write, and the later ones that have not been sent. */
  writes: number
}

export class WriteOrder {
  readonly #delayed = new Map<string, Delayed>()

  /**
   * Runs `delayed`, which may send its request at any time. If the key has such a write already, `direct` runs after that one instead.
   * So the writes of a busy key wait once, and not for each other.
   */
  write<T>(key: string, delayed: () => Promise<T>, direct: () => Promise<T>): Promise<T> {
    if (this.#delayed.has(key)) return this.after(key, direct)
    const result = delayed()
    const leave = (): void => this.#leave(key, write)
    const write: Delayed = { settled: result.then(leave, leave), writes: 1 }
    this.#delayed.set(key, write)
    return result
  }

  /** `direct` must send its request before it returns. */
  async after<T>(key: string, direct: () => Promise<T>): Promise<T> {
    const earlier = this.#delayed.get(key)
    if (earlier !== undefined) {
      earlier.writes++
      await earlier.settled
      this.#leave(key, earlier)
    }
    return direct()
  }

  async afterAll<T>(direct: () => Promise<T>): Promise<T> {
    if (this.#delayed.size > 0) await Promise.all(Array.from(this.#delayed.values(), ({ settled }) => settled))
    return direct()
  }

  #leave(key: string, write: Delayed): void {
    if (--write.writes === 0) this.#delayed.delete(key)
  }
}
