/** Remembers the calls that are still adding jobs, so that later ones with the same keys can wait for them. */

interface Call {
  readonly queue: string
  readonly keys: ReadonlySet<string>
  readonly settled: Promise<unknown>
}

export class PendingCalls {
  private readonly calls = new Set<Call>()

  track<T>(queue: string, keys: readonly string[], work: Promise<T>): Promise<T> {
    const forget = (): boolean => this.calls.delete(call)
    const call: Call = { queue, keys: new Set(keys), settled: work.then(forget, forget) }
    this.calls.add(call)
    return work
  }

  /** The promises of this and of {@link all} never reject. */
  sharing(queue: string, keys: readonly string[]): Promise<unknown>[] {
    if (keys.length === 0 || this.calls.size === 0) return []
    const wanted = new Set(keys)
    return [...this.calls].filter((one) => one.queue === queue && overlap(one.keys, wanted)).map((one) => one.settled)
  }

  all(): Promise<unknown>[] {
    return [...this.calls].map(({ settled }) => settled)
  }
}

function overlap(a: ReadonlySet<string>, b: ReadonlySet<string>): boolean {
  return a.size > b.size ? overlap(b, a) : [...a].some((key) => b.has(key))
}
