/** A semaphore for each key, with which the runner limits concurrent builds and serializes work on one file. */
export class Turns {
  private readonly atOnce: number
  private readonly lines = new Map<string, { running: number; readonly waiting: Set<() => void> }>()

  constructor(atOnce: number) {
    this.atOnce = atOnce
  }

  /** Whether a task of this name runs or waits. */
  has(name: string): boolean {
    return this.lines.has(name)
  }

  /** A task whose signal aborts while it waits is not run; the reason is thrown. */
  async take<T>(name: string, signal: AbortSignal, task: () => Promise<T>): Promise<T> {
    signal.throwIfAborted()
    const line = this.lines.get(name) ?? { running: 0, waiting: new Set<() => void>() }
    this.lines.set(name, line)
    if (line.running < this.atOnce) line.running++
    else await turnIn(line.waiting, signal)
    try {
      return await task()
    } finally {
      const [next] = line.waiting
      if (next !== undefined) next()
      else if (--line.running === 0) this.lines.delete(name)
    }
  }
}

function turnIn(waiting: Set<() => void>, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const leave = (): void => {
      waiting.delete(leave)
      signal.removeEventListener('abort', leave)
      if (signal.aborted) reject(signal.reason)
      else resolve()
    }
    waiting.add(leave)
    signal.addEventListener('abort', leave)
  })
}
