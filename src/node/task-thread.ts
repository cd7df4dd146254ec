/**
 * A thread for work that would keep a member from its heartbeats. It starts with the first task, takes one task at a
 * time, and keeps no process alive while it has none. A thread that dies fails its task; the next task starts another
 * one.
 *
 * The file that it runs posts `'ready'`, and then one answer for each task.
 */
import type { Worker, WorkerOptions } from 'node:worker_threads'
import { NitroError, messageOf } from '../../base/index.ts'
import type { Logger, Scheduler, Timer } from '../../base/index.ts'

export interface ThreadOptions {
  readonly scheduler: Scheduler
  readonly logger: Logger
  /** The file that the thread runs. Default: that of this package. */
  readonly file?: URL | undefined
}

/** What a thread is for. */
export interface Work extends Required<Pick<WorkerOptions, 'name' | 'resourceLimits'>> {
  /** Completes "the thread that". */
  readonly does: string
  /** From `src/`, without an ending. */
  readonly path: string
  /** A task that takes longer ends the thread. */
  readonly taskMs: number
  /**
   * Whether the thread's sources go through tsx where Node can't run them. That takes long, so it is for work that has
   * no other way.
   */
  readonly mayUseTsx?: boolean
}

/** A task as it is posted, and the memory that is handed over with it. */
export type Posted = readonly [task: unknown, moved?: ArrayBuffer[]]

/** The thread's file could not be run. Its tasks have not been touched. */
export class NotStarted extends NitroError {
  readonly reason: string

  constructor(does: string, reason: string) {
    super('Unavailable', `the thread that ${does} could not be started: ${reason}`)
    this.reason = reason
  }
}

interface Waiting {
  /** Undefined for one who waits only for the start. */
  readonly post: (() => Posted) | undefined
  readonly resolve: (answer: unknown) => void
  readonly reject: (error: NitroError) => void
}

const isSource = import.meta.url.endsWith('.ts')

function fileOf({ path, mayUseTsx }: Work): URL {
  const file = new URL(`../${path}.${isSource ? 'ts' : 'js'}`, import.meta.url)
  if (!isSource || mayUseTsx !== true || Reflect.get(process.features, 'typescript')) return file
  // In Node 20 the loader of a process does not reach its threads.
  const program = `import { createRequire } from 'node:module'
    import { pathToFileURL } from 'node:url'
    const file = ${JSON.stringify(file)}
    const manifest = createRequire(file).resolve('tsx/package.json')
    const { register } = await import(new URL('dist/esm/api/index.mjs', pathToFileURL(manifest)))
    register()
    await import(file)`
  return new URL(`data:text/javascript,${encodeURIComponent(program)}`)
}

export class TaskThread {
  private readonly work: Work
  private readonly options: ThreadOptions
  /** The task under way first. */
  private readonly waiting: Waiting[] = []
  private worker: Worker | undefined
  private isReady = false
  private isClosed = false
  private timer: Timer | undefined

  constructor(work: Work, options: ThreadOptions) {
    this.work = work
    this.options = options
  }

  /** Resolves once the thread runs. Rejects with {@link NotStarted} or `Closed`. */
  async open(): Promise<void> {
    if (!this.isReady) await this.enqueue(undefined)
  }

  /**
   * The thread's answer. `post` is called when the task's turn has come. Rejects as `open` does, or with `Internal`.
   */
  run<Answer>(post: () => Posted): Promise<Answer> {
    return this.enqueue(post) as Promise<Answer>
  }

  private enqueue(post: Waiting['post']): Promise<unknown> {
    return new Promise((resolve, reject) => {
      if (this.isClosed) return reject(stopping())
      this.waiting.push({ post, resolve, reject })
      if (this.waiting.length === 1) this.next()
    })
  }

  /** Begins with the first task. */
  private next(): void {
    const { worker } = this
    const [first] = this.waiting
    if (first === undefined) worker?.unref()
    else if (worker === undefined) this.start().catch((error: unknown) => this.ended(undefined, messageOf(error)))
    else if (first.post === undefined) this.done(undefined)
    else {
      const { taskMs } = this.work
      this.timer = this.options.scheduler.after(taskMs, () => this.ended(worker, `it took more than ${taskMs} ms`))
      worker.ref()
      worker.postMessage(...first.post())
    }
  }

  private async start(): Promise<void> {
    const { Worker } = await import('node:worker_threads')
    if (this.isClosed) return
    const { name, resourceLimits } = this.work
    const file = this.options.file ?? fileOf(this.work)
    // Options of the process, such as the text of a program, are none of the thread's. Sources may need a loader,
    // though.
    const worker = new Worker(file, { name, resourceLimits, ...(isSource ? {} : { execArgv: [] }) })
    this.worker = worker
    worker.on('message', (told: unknown) => {
      // The answer of a thread that was given up is not that of the next task.
      if (worker !== this.worker) return
      if (this.isReady) return this.done(told)
      this.isReady = true
      this.next()
    })
    worker.on('error', (error) => this.ended(worker, messageOf(error)))
    worker.on('exit', (code) => this.ended(worker, `it ended with ${code}`))
  }

  private done(answer: unknown): void {
    this.timer?.cancel()
    this.waiting.shift()?.resolve(answer)
    this.next()
  }

  /** The thread is gone, or has to go. */
  private ended(worker: Worker | undefined, reason: string): void {
    if (worker !== this.worker || this.isClosed) return
    const { does } = this.work
    if (this.isReady)
      this.waiting.shift()?.reject(new NitroError('Internal', `the thread that ${does} failed: ${reason}`))
    else for (const { reject } of this.waiting.splice(0)) reject(new NotStarted(does, reason))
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
