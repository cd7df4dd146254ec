/** Keeps a write that is sent late, or twice, from undoing a later write of its key. */

interface Delayed {
  readonly settled: Promise<unknown>
  /** The later writes of its key. */
  readonly followers: Promise<unknown>[]
  /** This write, and the later ones that have not been sent. */
  writes: number
}

export class WriteOrder {
  readonly #delayed = new Map<string, Delayed>()
  /** The calls that were made while one of {@link afterAll} waits. */
  #held: (() => void)[] | undefined

  /**
   * Runs `delayed`, which may send its request at any time. If the key has such a write already, `direct` runs after that one instead.
   * So the writes of a busy key wait once, and not for each other. They end together, as if they had been sent together.
   */
  write<T>(key: string, delayed: () => Promise<T>, direct: () => Promise<T>): Promise<T> {
    if (this.#held !== undefined) return this.#hold(() => this.write(key, delayed, direct))
    if (this.#delayed.has(key)) return this.after(key, direct)
    const result = delayed()
    const leave = (): void => this.#leave(key, write)
    const followers: Promise<unknown>[] = []
    const write: Delayed = { settled: result.then(leave, leave), followers, writes: 1 }
    this.#delayed.set(key, write)
    return result.then((value) => (followers.length === 0 ? value : Promise.allSettled(followers).then(() => value)))
  }

  /** `direct` must send its request before it returns. */
  async after<T>(key: string, direct: () => Promise<T>): Promise<T> {
    if (this.#held !== undefined) return this.#hold(() => this.after(key, direct))
    const earlier = this.#delayed.get(key)
    if (earlier === undefined) return direct()
    earlier.writes++
    const result = earlier.settled.then(() => {
      this.#leave(key, earlier)
      return direct()
    })
    earlier.followers.push(result)
    return result
  }

  /** Runs `direct` after all earlier writes, and before all later ones. */
  async afterAll<T>(direct: () => Promise<T>): Promise<T> {
    if (this.#held !== undefined) return this.#hold(() => this.afterAll(direct))
    if (this.#delayed.size === 0) return direct()
    const held: (() => void)[] = []
    this.#held = held
    const result = this.#hold(direct)
    await Promise.all(Array.from(this.#delayed.values(), ({ settled }) => settled))
    this.#held = undefined
    for (const call of held) call()
    return result
  }

  #hold<T>(call: () => Promise<T>): Promise<T> {
    const settle = async (): Promise<T> => call()
    return new Promise((resolve) => this.#held?.push(() => resolve(settle())))
  }

  #leave(key: string, write: Delayed): void {
    if (--write.writes === 0) this.#delayed.delete(key)
  }
}
