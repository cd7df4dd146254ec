/** The rows for BullMQ and Bull. */
import { Queue, UnrecoverableError, Worker } from 'bullmq'
import { until } from '../harness/index.ts'
import type { Comparison, Side } from './comparison.ts'

/** A queue with the calls that the checks need. Its handler gets the name and the data of a job. */
async function open({ run, defer, isRedis }: Side, name: string) {
  const queue = await run('new Queue(name, { connection })', { Queue, name })
  if (isRedis) defer(() => queue.close())
  return {
    counts: () => (isRedis ? queue.getJobCounts() : queue.status()),
    add: (jobName, options, data = {}) =>
      run('queue.add(name, data, options)', { queue, name: jobName, data, options }),
    async work(handle) {
      const handler = async (job) => handle(isRedis ? job : job.data)
      const values = { Worker, queue, name, handler, concurrency: 1 }
      const worker = await run('new Worker(name, handler, { connection, concurrency })', values)
      defer(() => worker.close())
    },
  }
}

async function failures(side: Side) {
  const { run } = side
  const { add, work, counts } = await open(side, 'failures')
  const runs = { twice: 0, final: 0 }
  await work(async ({ name }) => {
    runs[name]++
    throw name === 'twice'
      ? new Error('down')
      : await run('new UnrecoverableError(reason)', { UnrecoverableError, reason: 'bad' })
  })
  await add('twice', await run('{ attempts }', { attempts: 2 }))
  await add('final', await run('{ attempts }', { attempts: 5 }))
  await until('both jobs have failed', async () => (await counts()).failed === 2)
  return runs
}

async function waitingJobs(side: Side) {
  const { run } = side
  const { add, work, counts } = await open(side, 'waiting')
  await add('later', await run('{ delay: ms }', { ms: 3_600_000 }))
  for (const name of ['first', 'duplicate']) await add(name, await run('{ jobId: id }', { id: 'once' }), { to: 'ada' })
  const { waiting, delayed } = await counts()
  const seen = []
  await work(({ name, data }) => void seen.push([name, data]))
  await until('a job has run', () => seen.length > 0)
  return [{ waiting, delayed }, ...seen]
}

async function bullJobs({ run, defer, isRedis }: Side, { names, connection }: Comparison) {
  const name = 'visits'
  const queue = isRedis
    ? new names.Bull(name, { redis: connection })
    : await run('new Queue(name, { connection })', { name })
  const seen = []
  const handler = async (job) => void seen.push(job.data)
  // Bull's promise stays pending until its queue closes.
  const working = run('queue.process(concurrency, handler)', { queue, concurrency: 2, handler })
  defer(async () => (isRedis ? queue : await working).close())
  await run('queue.add(data, options)', { queue, data: { link: 7 }, options: { attempts: 1 } })
  await until('the job has run', async () => seen.length > 0)
  return seen
}

export async function checkQueues(comparison: Comparison): Promise<void> {
  const check = (title, script, expected) => comparison.check(title, (side) => script(side, comparison), expected)
  await check('a job fails after its attempts, or after a final error', failures, { twice: 2, final: 1 })
  await check('jobs have a name and data, are delayed, and are added once for an id', waitingJobs, [
    { waiting: 1, delayed: 1 },
    ['first', { to: 'ada' }],
  ])
  await check('a job of Bull has data and no name', bullJobs, [{ link: 7 }])
}
