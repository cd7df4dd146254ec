/** One life of an app that adds, cancels and retries jobs, pauses the queue, and whose handlers fail, overrun and kill their process. */
import { assert, isNitroError } from '../../../../base/index.ts'
import type { RequestOptions, StoreTxn } from '../../../../src/api/index.ts'
import { FinalError } from '../../../../src/platform/service/index.ts'
import type { App, Context, JobOptions, Queue, QueueWorker, StoredJob } from '../../../../src/platform/service/index.ts'
import { put } from '../../../../src/store/index.ts'
import type { AppProcess } from '../../../../src/testing/cluster/app-process.ts'
import type { Life } from '../../../../src/testing/runtime/process.ts'
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'
import { expected } from '../streams/producers.ts'
import { addedKey, doneKey, farMs, jobStates, keyPrefix, workerAttempts } from './checker.ts'
import type { FinalQueue, JobRequest, QueueChecker, TrackedJob } from './checker.ts'

/** What the apps of a run share. */
export interface QueueWorld {
  readonly random: SeededRandom
  readonly checker: QueueChecker
  readonly hasFaults: () => boolean
  readonly note: (who: string, what: string) => void
  /** Kills a process, and starts it again. */
  readonly crash: (process: AppProcess) => void
  /** Cuts a process off from all nodes for a time. */
  readonly cutOff: (process: AppProcess, durationMs: number) => void
}

const everyMs = 250
const handlerTimeoutMs = 400
/** Longer than the timeout, and than a closing worker waits. */
const overrunMs = 1_500
/** Longer than the `ttlMs` of a worker during the faults. */
const outlastMs = 4_500
/** Only a fault makes a worker with this `ttlMs` lose a job. */
const safeTtlMs = 6_000
/** By how much log time may lag behind the clock of an app. */
const lateMs = 4_000
const probes = 12
/** Just more than one command releases. */
const batchJobs = 501
const urgentJobs = 8
const batchDelayMs = 2_000
const sharedIds = ['x', 'y', 'z']

export class QueueApp {
  private readonly world: QueueWorld
  private readonly process: AppProcess
  private readonly app: App
  private readonly life: Life
  private readonly queue: Queue<number>
  private worker: QueueWorker

  constructor(world: QueueWorld, process: AppProcess, app: App, life: Life) {
    this.world = world
    this.process = process
    this.app = app
    this.life = life
    this.queue = app.queue<number>('work')
    this.worker = this.work(false)
  }

  /** `isSafe` says that the cluster has recovered from its faults. */
  async produce(goesOn: () => boolean, isSafe: boolean): Promise<void> {
    const { random } = this.world
    if (isSafe) this.replaceWorker(true)
    while (goesOn()) {
      await this.operate(random.between(0, 1), isSafe).catch(expected)
      await this.sleep(random.between(0, 2 * everyMs))
    }
  }

  async add(id?: string): Promise<void> {
    const job = this.newJob(id)
    try {
      const { added } = await this.queue.add(job.label, { ...optionsOf(job), ...this.request() })
      this.world.checker.answered(job, added)
    } catch (error) {
      if (wasRefused(error)) job.added = 'no'
    }
  }

  /** Adds jobs under a pause, and ends it. No app may do anything else meanwhile, or until the queue has drained. */
  async probe(): Promise<void> {
    const { checker } = this.world
    await this.pause()
    for (let count = 0; count < probes; count++) {
      const id = `job-${checker.jobs.length}`
      const job = checker.asked({ id, key: undefined, delayMs: undefined, ...this.ownOptions(), isProbe: true })
      checker.answered(job, (await this.queue.add(job.label, optionsOf(job))).added)
    }
    await this.resume()
  }

  /** Like {@link probe}, with jobs that fall due at one moment, and the urgent ones last. */
  async probeBatch(): Promise<void> {
    const { checker } = this.world
    const ask = (priority: number): TrackedJob =>
      checker.asked({ id: `job-${checker.jobs.length}`, key: undefined, delayMs: undefined, priority, isInBatch: true })
    checker.beginsBatch()
    await this.pause()
    // This job only tells a time by the cluster's clock.
    const { id } = await this.queue.add(-1, { delayMs: batchDelayMs })
    const at = (await this.queue.get(id))?.at
    await this.queue.cancel(id)
    const jobs = Array.from({ length: batchJobs + urgentJobs }, (_, index) => ask(index < batchJobs ? 40 : 1))
    await this.queue.addMany(jobs.map((job) => ({ data: job.label, ...optionsOf(job), at })))
    for (const job of jobs) checker.answered(job, true)
    await this.resume()
  }

  /** Closes its own worker, lets another app begin a job, kills all other apps, and waits until the job is lost. */
  async outliveWorkers(processes: readonly AppProcess[]): Promise<void> {
    const { checker } = this.world
    await this.worker.close()
    const job = checker.asked({ id: `job-${checker.jobs.length}`, key: undefined, delayMs: undefined, isDoomed: true })
    await this.queue.add(job.label, optionsOf(job))
    while (job.hasBegun !== true) await this.sleep(everyMs)
    for (const other of processes) if (other !== this.process) other.kill()
    await this.sleep(safeTtlMs + lateMs)
    checker.outlivedWorkers(await this.read())
  }

  /** Ends a pause that the work has left behind. */
  async resumeIfPaused(): Promise<void> {
    if ((await this.queue.status()).paused) await this.resume()
  }

  async read(): Promise<FinalQueue> {
    const jobs: StoredJob<number>[] = []
    for (const state of jobStates) {
      let after: string | undefined
      do {
        const page = await this.queue.jobs(state, { limit: 5, after })
        jobs.push(...page.jobs)
        after = page.next
      } while (after !== undefined)
    }
    const { store } = await this.app.state()
    const { entries } = await store.range({ prefix: keyPrefix })
    const versions = new Map(entries.map((entry) => [entry.keyText(), entry.version]))
    return { status: await this.queue.status(), jobs, versions }
  }

  /** Whether no job waits or runs, and nothing but far jobs is delayed. */
  async isDrained(): Promise<boolean> {
    const { waiting, running, delayed } = await this.queue.status()
    if (waiting + running > 0) return false
    const { jobs } = await this.queue.jobs('delayed', { limit: 1_000 })
    return jobs.length === delayed && this.world.checker.unfinished(jobs).length === 0
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.life.scheduler.after(ms, resolve))
  }

  private get isAwake(): boolean {
    try {
      return this.process.app === this.app && !this.process.paused
    } catch {
      // The process is dead, or its next life has no app yet.
      return false
    }
  }

  private async operate(lot: number, isSafe: boolean): Promise<void> {
    const { checker, random } = this.world
    if (checker.mayBePaused && random.chance(0.3)) return this.resume()
    if (lot < 0.03) return this.pause()
    if (lot < 0.35) return this.add()
    if (lot < 0.45) return this.add(random.pick(sharedIds))
    if (lot < 0.55) return this.addMany()
    if (lot < 0.68) return this.addIn((await this.app.state()).store.txn(), [])
    if (lot < 0.8) return this.change('cancel', checker.jobs.slice(-8))
    if (lot > 0.88) return this.replaceWorker(isSafe)
    const failed = (await this.queue.jobs('failed', this.request())).jobs.map(({ data }) => this.tracked(data))
    return this.change(lot < 0.85 ? 'retry' : 'discard', failed)
  }

  private async pause(): Promise<void> {
    this.world.note(this.process.name, 'pauses the queue')
    const acknowledged = this.world.checker.pausing()
    await this.queue.pause()
    acknowledged()
  }

  private async resume(): Promise<void> {
    this.world.note(this.process.name, 'resumes the queue')
    const acknowledged = this.world.checker.resuming()
    await this.queue.resume()
    acknowledged()
  }

  private async addMany(): Promise<void> {
    const jobs = Array.from({ length: 3 }, () => this.newJob())
    const list = jobs.map((job) => ({ data: job.label, ...optionsOf(job) }))
    const results = await this.queue.addMany(list, this.request())
    for (const [at, job] of jobs.entries()) this.world.checker.answered(job, results[at]?.added === true)
  }

  private async addIn(txn: StoreTxn, keys: readonly string[]): Promise<void> {
    const job = this.newJob()
    job.isInTransaction = true
    const puts = [addedKey(job), ...keys].map((key) => put(key, ''))
    await txn.then(this.queue.added(job.label, optionsOf(job)), ...puts).commit(this.request())
    this.world.checker.answered(job, true)
  }

  private async change(action: 'cancel' | 'retry' | 'discard', among: readonly TrackedJob[]): Promise<void> {
    // With a shared id, the answer would not say which job was changed.
    const jobs = among.filter(({ id, removed }) => !sharedIds.includes(id) && removed === 'no')
    if (jobs.length === 0) return
    const job = this.world.random.pick(jobs)
    if (action === 'retry') job.isRetried = true
    else job.removed = 'maybe'
    const isChanged = await this.queue[action](job.id, this.request())
    if (action !== 'retry') job.removed = isChanged ? 'yes' : 'no'
  }

  private replaceWorker(isSafe: boolean): void {
    this.world.note(this.process.name, 'replaces its worker')
    void this.worker.close()
    try {
      this.worker = this.work(isSafe)
    } catch (error) {
      if (!isNitroError(error, 'Closed')) throw error
    }
  }

  private work(isSafe: boolean): QueueWorker {
    const { random, checker, note } = this.world
    const { process } = this
    return this.queue.work(
      async ({ data, attempt }, context) => {
        const job = this.tracked(data)
        note(process.name, `begins attempt ${attempt} at job ${data} with key ${job.key}`)
        // A signal that a timeout or a close has aborted can't show that the job was lost afterwards.
        // Without a key, a close gives the job back at once.
        const keepsKey = isSafe && job.key !== undefined
        const ended = checker.began(job, () => {
          if (keepsKey) return undefined
          if (!this.isAwake) return 'jobs of a key run alone: the other handler is paused or dead'
          return context.signal.aborted ? 'jobs of a key run alone: the other handler was aborted' : undefined
        })
        try {
          await this.handle(job, context)
        } finally {
          note(process.name, `returns from job ${data}`)
          ended()
        }
      },
      {
        concurrency: random.pick([1, 3, 8]),
        timeoutMs: random.pick([undefined, handlerTimeoutMs]),
        attempts: workerAttempts,
        backoff: { initialMs: 100 },
        ttlMs: isSafe ? safeTtlMs : random.pick([2_000, 3_000]),
      },
    )
  }

  private async handle(job: TrackedJob, context: Context): Promise<void> {
    const { random, checker } = this.world
    if (job.isDoomed) return new Promise(() => undefined)
    if (job.isProbe || job.isInBatch) {
      checker.ranProbe(this.process.name, job)
      if (job.isProbe) throw withFixedStack(new Error(`probe ${job.label}`))
      job.hasReturned = true
      return
    }
    await this.misbehave(job)
    if (job.label % 3 === 0) {
      if (!context.signal.aborted) job.hasReturned = true
      return
    }
    try {
      const done = doneKey(job)
      const txn = context.txn()
      await (random.chance(0.15) ? this.addIn(txn, [done]) : txn.then(put(done, '')).commit(this.request()))
      job.isCommitted = true
    } catch (error) {
      // Even a handler that ignores a transaction without an answer must not lose its job.
      if (wasRefused(error) || random.chance(0.5)) throw error
    }
    await this.misbehave(job)
  }

  /** Takes time whatever the signal says, and may then fail. A few jobs kill their process whenever they run. */
  private async misbehave({ label }: TrackedJob): Promise<void> {
    const { random, hasFaults, crash, cutOff } = this.world
    if (hasFaults() && (label % 60 === 20 || random.chance(0.005)))
      this.life.enter('death', 0, () => crash(this.process))
    const longMs = hasFaults() ? random.pick([overrunMs, outlastMs]) : overrunMs
    const durationMs = random.chance(0.07) ? longMs : random.between(0, 30)
    // The planned faults seldom cut a worker off just while one of its handlers outlasts the claim of its job.
    if (durationMs === outlastMs && label % 2 === 0) cutOff(this.process, durationMs)
    await this.sleep(durationMs)
    if (random.chance(0.15))
      throw withFixedStack(random.chance(0.25) ? new FinalError('for good') : new Error('for now'))
  }

  private newJob(id?: string): TrackedJob {
    const { random, checker } = this.world
    return checker.asked({
      id: id ?? `job-${checker.jobs.length}`,
      key: random.pick([undefined, undefined, 'a', 'ab', 'b', 'c']),
      delayMs: random.chance(0.25) ? random.pick([50, 500, 2_000, farMs]) : undefined,
      ...this.ownOptions(),
    })
  }

  private ownOptions(): Pick<JobRequest, 'priority' | 'attempts'> {
    const { random } = this.world
    return {
      priority: random.pick([undefined, undefined, 1, 2, 40]),
      attempts: random.pick([undefined, undefined, 1, 2, 4]),
    }
  }

  private tracked(label: number): TrackedJob {
    const job = this.world.checker.jobs[label]
    assert(job !== undefined, 'every job was asked for')
    return job
  }

  /** Some timeouts are so short that they can expire at any stage of the request. */
  private request(): RequestOptions {
    const { random, hasFaults } = this.world
    return { timeoutMs: hasFaults() && random.chance(0.15) ? random.between(1, 50) : 4_000 }
  }
}

function optionsOf({ id, key, delayMs, priority, attempts }: TrackedJob): JobOptions {
  return { id, key, delayMs, priority, attempts }
}

function wasRefused(error: unknown): boolean {
  if (!isNitroError(error)) throw error
  return error.executed === 'no'
}

/** Failed jobs store their stacks. A real one would make a run depend on the paths of the machine, and on whether it is a replay. */
function withFixedStack(error: Error): Error {
  return Object.assign(error, { stack: `${String(error)}\n    at handler` })
}
