/** BullMQ's objects for one queue of the comparison. Its worker takes and runs a job only when a step says so. */
import { once } from 'node:events'
import {
  DelayedError,
  type Job,
  Queue,
  QueueEvents,
  QueueEventsProducer,
  UnrecoverableError,
  WaitingChildrenError,
  WaitingError,
  Worker,
} from 'bullmq'
import { type Server, grainMs } from './servers.ts'

/** What a processor can do. */
const processors = {
  return: (_, value) => value,
  throw: (_, message) => Promise.reject(new Error(message)),
  giveUp: (_, message) => Promise.reject(new UnrecoverableError(message)),
  async delay({ job, nowMs }, ms) {
    await job.moveToDelayed(nowMs + ms, job.token)
    throw new DelayedError()
  },
  async wait({ job }) {
    await job.moveToWait(job.token)
    throw new WaitingError()
  },
  async waitForChildren({ job }, options) {
    if (await job.moveToWaitingChildren(job.token, options)) throw new WaitingChildrenError()
  },
  async rateLimit({ queue }, ms) {
    await queue.rateLimit(ms)
    throw Worker.RateLimitError()
  },
}

const lockDuration = 5 * grainMs

export class Application {
  readonly queue: Queue
  readonly worker: Worker
  /** The jobs that the worker has taken and not yet run. It may have lost their locks. */
  readonly held = new Map<string, Job>()
  private readonly listener: QueueEvents
  private readonly publisher: QueueEventsProducer
  private readonly events: unknown[][] = []
  private readonly workerEvents: unknown[][] = []
  private readonly now: () => number
  private processor: (job: Job) => unknown
  private tokens = 0

  constructor(name: string, { backend, connection }: Server, now: () => number, workerOptions: object = {}) {
    this.now = now
    const manual = { connection, autorun: false, lockDuration, stalledInterval: grainMs, ...workerOptions }
    this.queue = new Queue(name, { connection }, backend)
    this.worker = new Worker(name, async (job) => this.processor(job), manual, backend)
    this.publisher = new QueueEventsProducer(name, { connection }, backend)
    this.listener = new QueueEvents(name, { connection, lastEventId: '0' }, backend)
    const emit = this.listener.emit.bind(this.listener)
    this.listener.emit = (event, ...args) => {
      // Each event of a job is emitted once more, with the job's id in its name.
      if (event !== 'mark' && !event.includes(':')) this.events.push([event, ...args.slice(0, -1)])
      return emit(event, ...args)
    }
    this.worker.on('error', (error) => this.workerEvents.push(['error', error.message]))
    this.worker.on('completed', (job) => this.workerEvents.push(['completed', job.id]))
    this.worker.on('failed', (job, error) => this.workerEvents.push(['failed', job.id, error.message]))
  }

  async take(): Promise<Job | undefined> {
    return this.hold(await this.worker.getNextJob(`token-${++this.tokens}`, { block: false }))
  }

  /** Runs a held job through BullMQ's own handling of results and errors. With `takesNext`, its end also takes the next job. */
  async run(id: string, action: keyof typeof processors, value: unknown, takesNext = false): Promise<unknown> {
    const job = this.held.get(id)
    if (job === undefined) return 'not held'
    this.held.delete(id)
    this.processor = () => processors[action]({ job, queue: this.queue, nowMs: this.now() }, value)
    const next = this.hold(await this.worker.processJob(job, job.token, () => takesNext))
    return { told: this.workerEvents.splice(0), next }
  }

  /** The events since the last call. */
  async newEvents(): Promise<unknown[][]> {
    await Promise.all([once(this.listener, 'mark'), this.publisher.publishEvent({ eventName: 'mark' })])
    return this.events.splice(0)
  }

  async close(): Promise<void> {
    await Promise.all([this.worker, this.listener, this.publisher, this.queue].map((one) => one.close()))
  }

  private hold(job: Job | undefined | void): Job | undefined {
    if (job) this.held.set(job.id, job)
    return job || undefined
  }
}
