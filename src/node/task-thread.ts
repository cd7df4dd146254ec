/**
 * A worker thread for CPU-heavy tasks that would delay a node's heartbeats. It starts with the first task, runs one
 * task at a time, and does not keep the process alive while idle. If it dies, its task fails and the next task starts a
 * new thread.
 *
 * The worker's script must post `'ready'`, and then one result for each task.
 */
import type { ResourceLimits, Worker, WorkerOptions } from 'node:worker_threads'
import { NitroError, messageOf } from '../../base/index.ts'
import type { Logger, Scheduler, Timer } from '../../base/index.ts'
import { keptScript } from '../release/index.ts'
import { findScript, isSource } from './worker-scripts.ts'

export interface ThreadOptions {
  readonly scheduler: Scheduler
  readonly logger: Logger
  /** The file that the thread runs. Default: that of this package. */
  readonly file?: URL | undefined
}

/**
 * Limits that let a thread run out of memory without ending the process. Node grants a full thread 16 MiB more to stop in, and
 * aborts the process if one collection promotes more than that. A young generation of this size has semi-spaces of 16 MiB.
 * Node would choose four times as much.
 */
export const threadLimits: ResourceLimits = { maxYoungGenerationSizeMb: 48 }

/** Describes one kind of worker thread. */
export interface ThreadSpec extends Required<Pick<WorkerOptions, 'name' | 'resourceLimits'>> {
  /** For error messages: completes the phrase "the thread that". */
  readonly does: string
  /** The script's path relative to `src/`, without an extension. */
  readonly path: string
  /** A task that takes longer ends the thread. */
  readonly taskMs: number
  /** The thread ends after this long without a task, which frees its memory. Default: it stays. */
  readonly idleMs?: number
}

/** A task message and the buffers to transfer with it. */
export type TaskMessage = readonly [task: unknown, moved?: ArrayBuffer[]]

/** The worker's script could not be started. None of its tasks have run. */
export class ThreadStartError extends NitroError {
  readonly reason: string

  constructor(does: string, reason: string) {
    super('Unavailable', `the thread that ${does} could not be started: ${reason}`)
    this.reason = reason
  }
}

interface QueuedTask {
  /** Undefined if the caller only waits for the thread to start. */
  readonly post: (() => TaskMessage) | undefined
  readonly extraMs: number
  readonly resolve: (answer: unknown) => void
  readonly reject: (error: NitroError) => void
}

/** The URL that starts a thread's script. Throws if the script is missing. */
export function fileOf(path: string): URL {
  return keptScript(path) ?? findScript(path)
}

export class TaskThread {
  private readonly work: ThreadSpec
  private readonly options: ThreadOptions
  /** The queue of tasks. The first one is running. */
  private readonly waiting: QueuedTask[] = []
  private worker: Worker | undefined
  private isReady = false
  private isClosed = false
  private timer: Timer | undefined

  constructor(work: ThreadSpec, options: ThreadOptions) {
    this.work = work
    this.options = options
  }

  /** Resolves once the thread runs. Rejects with {@link ThreadStartError} or `Closed`. */
  async open(): Promise<void> {
    if (!this.isReady) await this.enqueue(undefined)
  }

  /**
   * Resolves with the task's result. `post` is called when the task reaches the head of the queue. Rejects as `open`
   * does, or with `Internal`. A large task gets `extraMs` more time than the others.
   */
  run<Answer>(post: () => TaskMessage, extraMs = 0): Promise<Answer> {
    return this.enqueue(post, extraMs) as Promise<Answer>
  }

  private enqueue(post: QueuedTask['post'], extraMs = 0): Promise<unknown> {
    return new Promise((resolve, reject) => {
      if (this.isClosed) return reject(stopping())
      this.waiting.push({ post, extraMs, resolve, reject })
      if (this.waiting.length === 1) this.next()
    })
  }

  /** Begins with the first task. */
  private next(): void {
    const { worker } = this
    const [first] = this.waiting
    this.timer?.cancel()
    if (first === undefined) this.idle()
    else if (worker === undefined) this.start().catch((error: unknown) => this.ended(undefined, messageOf(error)))
    else if (first.post === undefined) this.done(undefined)
    else {
      const taskMs = this.work.taskMs + first.extraMs
      this.timer = this.options.scheduler.after(taskMs, () => this.ended(worker, `it took more than ${taskMs} ms`))
      worker.ref()
      worker.postMessage(...first.post())
    }
  }

  private idle(): void {
    const { idleMs } = this.work
    this.worker?.unref()
    if (idleMs !== undefined) this.timer = this.options.scheduler.after(idleMs, () => this.stop())
  }

  private async start(): Promise<void> {
    const { Worker } = await import('node:worker_threads')
    if (this.isClosed) return
    const { name } = this.work
    const resourceLimits = { ...threadLimits, ...this.work.resourceLimits }
    const file = this.options.file ?? fileOf(this.work.path)
    // Do not inherit the process's options, such as `--eval`, except when running from sources, which may need a
    // loader.
    const options = { name, resourceLimits, ...(isSource ? {} : { execArgv: [] }) }
    // For `new Worker(file)`, Turbopack would bundle every file beside this one.
    const worker = Reflect.construct(Worker, [file, options]) as Worker
    this.worker = worker
    worker.on('message', (message: unknown) => {
      // Ignore a late result from an abandoned thread, which would be mistaken for that of the next task.
      if (worker !== this.worker) return
      if (this.isReady) return this.done(message)
      this.isReady = true
      this.next()
    })
    worker.on('error', (error) => this.ended(worker, messageOf(error)))
    worker.on('exit', (code) => this.ended(worker, `it ended with ${code}`))
  }

  private done(answer: unknown): void {
    this.waiting.shift()?.resolve(answer)
    this.next()
  }

  /** Handles a thread that has died or timed out. */
  private ended(worker: Worker | undefined, reason: string): void {
    if (worker !== this.worker || this.isClosed) return
    const { does } = this.work
    if (this.isReady)
      this.waiting.shift()?.reject(new NitroError('Internal', `the thread that ${does} failed: ${reason}`))
    else for (const { reject } of this.waiting.splice(0)) reject(new ThreadStartError(does, reason))
    this.stop()
    this.next()
  }

  private stop(): void {
    this.timer?.cancel()
    void this.worker?.terminate()
    this.worker = undefined
    this.isReady = false
  }

  close(): void {
    this.isClosed = true
    this.stop()
    for (const { reject } of this.waiting.splice(0)) reject(stopping())
  }
}

export function stopping(): NitroError {
  return new NitroError('Closed', 'the node is stopping')
}
