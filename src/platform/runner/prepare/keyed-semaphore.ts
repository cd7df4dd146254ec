/** A semaphore for each key, with which the runner limits concurrent builds and serializes work on one file. */
export class KeyedSemaphore {
  private readonly concurrency: number
  private readonly queues = new Map<string, { running: number; readonly waiting: Set<() => void> }>()

  constructor(concurrency: number) {
    this.concurrency = concurrency
  }

  /** Whether a task of this name runs or waits. */
  has(name: string): boolean {
    return this.queues.has(name)
  }

  /** A task whose signal aborts while it waits is not run; the reason is thrown. */
  async run<T>(name: string, signal: AbortSignal, task: () => Promise<T>): Promise<T> {
    signal.throwIfAborted()
    const queue = this.queues.get(name) ?? { running: 0, waiting: new Set<() => void>() }
    this.queues.set(name, queue)
    if (queue.running < this.concurrency) queue.running++
    else await waitIn(queue.waiting, signal)
    try {
      return await task()
    } finally {
      const [next] = queue.waiting
      if (next !== undefined) next()
      else if (--queue.running === 0) this.queues.delete(name)
    }
  }
}

function waitIn(waiting: Set<() => void>, signal: AbortSignal): Promise<void> {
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
