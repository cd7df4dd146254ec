/** The loads of BullMQ on any backend. Those that add or run jobs return their rate, in jobs a second. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Queue, Worker } from 'bullmq'
import type { BackendFactory, ConnectionOptions } from 'bullmq'

type QueueCalls = Pick<Queue, 'add' | 'addBulk' | 'getWaiting' | 'getJobCounts' | 'clean' | 'obliterate'>

const jobsInBulk = 1_000
const paceMs = 5

const mail = (number: number): object => ({ to: 'ada@example.com', subject: 'Your order has been shipped', number })

export class BullmqLoads {
  readonly backend: BackendFactory
  readonly connection: ConnectionOptions

  constructor(backend: BackendFactory, connection: ConnectionOptions) {
    this.backend = backend
    this.connection = connection
  }

  add(name: string, jobs: number, inFlight: number): Promise<number> {
    return this.withQueue(name, (queue) => {
      let added = 0
      const lane = async (): Promise<void> => {
        while (added < jobs) await queue.add('mail', mail(added++), { removeOnComplete: true })
      }
      return rate(jobs, () => Promise.all(Array.from({ length: inFlight }, lane)))
    })
  }

  addBulk(name: string, jobs: number, removeOnComplete: true | number = true): Promise<number> {
    return this.withQueue(name, (queue) =>
      rate(jobs, async () => {
        for (let added = 0; added < jobs; added += jobsInBulk) {
          const numbers = Array.from({ length: Math.min(jobsInBulk, jobs - added) }, (_, at) => added + at)
          await queue.addBulk(
            numbers.map((number) => ({ name: 'mail', data: mail(number), opts: { removeOnComplete } })),
          )
        }
      }),
    )
  }

  /** Runs the jobs that wait, until the last one is stored as completed. */
  async work(name: string, jobs: number, concurrency: number): Promise<number> {
    const worker = new Worker(name, async () => 'sent', { connection: this.connection, concurrency }, this.backend)
    try {
      return await rate(jobs, () => completion(worker, jobs))
    } finally {
      await worker.close()
    }
  }

  /** Adds 200 jobs a second. Returns the milliseconds from each call of `add` to its processor, in ascending order. */
  waitsMs(name: string, jobs: number): Promise<number[]> {
    return this.withQueue(name, async (queue) => {
      const waitsMs: number[] = []
      const note = async ({ data }: { data: number }): Promise<void> => void waitsMs.push(performance.now() - data)
      const worker = new Worker(name, note, { connection: this.connection, concurrency: 10 }, this.backend)
      try {
        await worker.waitUntilReady()
        const pending: Promise<unknown>[] = [completion(worker, jobs)]
        const startMs = performance.now()
        for (let at = 0; at < jobs; at++) {
          const leftMs = startMs + at * paceMs - performance.now()
          if (leftMs > 0) await sleep(leftMs)
          pending.push(queue.add('mail', performance.now(), { removeOnComplete: true }))
        }
        await Promise.all(pending)
        return waitsMs.toSorted((a, b) => a - b)
      } finally {
        await worker.close()
      }
    })
  }

  async withQueue<T>(name: string, work: (queue: QueueCalls) => Promise<T>): Promise<T> {
    const queue = new Queue(name, { connection: this.connection }, this.backend)
    try {
      await queue.waitUntilReady()
      return await work(queue)
    } finally {
      await queue.close()
    }
  }
}

async function rate(jobs: number, work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now()
  await work()
  return (1000 * jobs) / (performance.now() - startMs)
}

function completion(worker: NodeJS.EventEmitter, jobs: number): Promise<void> {
  let completed = 0
  return new Promise((resolve, reject) => {
    worker.on('error', reject).on('completed', () => {
      if (++completed === jobs) resolve()
    })
  })
}
