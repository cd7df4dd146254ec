/** How a running worker fills its slots, and which of its calls it repeats. */
import { WaitingError } from 'bullmq'
import { expect, onTestFinished, test } from 'vitest'
import { NitroError } from '../../base/index.ts'
import { bullmqBackend } from '../../src/bullmq/index.ts'
import { collect, many, next, openWorld } from './world.ts'

/** `intercept` gets the requests of each call of a worker, and a function that makes the call. */
async function started(jobs: number, intercept = (_requests, call) => call()) {
  const world = await openWorld()
  const queue = world.queue()
  await queue.addBulk(many(jobs))
  const calls: string[][] = []
  const call = (program, method, json, options) => {
    const requests = JSON.parse(json).map(([operation, , , args]) => ({ operation, ...args }))
    calls.push(requests.map(({ operation }) => operation))
    return intercept(requests, () => world.node.programs.call(program, method, json, options))
  }
  const backend = bullmqBackend({ store: world.node.store, programs: { call } })
  return {
    queue,
    worker: (processor, options) => world.worker(processor, options, 'q', backend),
    callsWith: (operation: string) => calls.filter((operations) => operations.includes(operation)).length,
  }
}

const forever = () => new Promise(() => {})
const idsOf = (jobs) => jobs.map(({ id }) => Number(id))
const from = (first: number, last: number) => Array.from({ length: last - first + 1 }, (_, at) => first + at)
const takesSeveral = (requests) => requests.some(({ further }) => further?.length > 0)

/** Resolves when the calls that this turn ends with have been answered. */
async function settle(queue) {
  await new Promise((resolve) => setImmediate(resolve))
  await queue.getRateLimitTtl()
}

test('a worker fills its slots in order and with few commits, and takes no job beyond them', async () => {
  const { queue, worker, callsWith } = await started(300)

  expect(idsOf(await collect(worker(forever, { concurrency: 200 }), 'active', 200))).toEqual(from(1, 200))
  await settle(queue)
  expect([callsWith('take'), callsWith('putBack'), await queue.getActiveCount()]).toEqual([5, 0, 200])
})

test('a job starts while the request for the next one is under way', async () => {
  let takes = 0
  const { worker } = await started(2, ([{ operation }], call) =>
    operation === 'take' && ++takes > 1 ? forever() : call(),
  )

  const job = await new Promise((resolve) =>
    worker(async (one) => resolve(one), { concurrency: 2, skipStalledCheck: true }),
  )
  expect(job).toMatchObject({ id: '1' })
})

test('a worker whose concurrency was raised needs few commits too', async () => {
  const { queue, worker, callsWith } = await started(300)
  const raised = worker(forever, {})
  raised.concurrency = 200

  await collect(raised, 'active', 200)
  await settle(queue)
  expect(callsWith('take')).toBeLessThan(30)
  expect(await queue.getActiveCount()).toBe(200)
})

test.each([
  ['lowers its concurrency', (worker) => (worker.concurrency = 2)],
  ['pauses', (worker) => worker.pause(true)],
  ['closes', (worker) => worker.close()],
])('a worker that %s during a request leaves the other jobs as they were', async (_, stop) => {
  const { queue, worker } = await started(10, (requests, call) => {
    if (takesSeveral(requests)) void stop(stopping)
    return call()
  })
  const limiter = { max: 5, duration: 60_000 }
  let end
  const ended = new Promise((resolve) => (end = resolve))
  // A close waits for the running jobs.
  onTestFinished(() => end())
  const stopping = worker(() => ended, { concurrency: 10, limiter })
  await collect(stopping, 'active', 2)
  await settle(queue)

  const waiting = await queue.getWaiting()
  expect(idsOf(waiting)).toEqual(from(3, 10))
  expect(waiting.filter((job) => job.attemptsStarted > 0 || job.processedOn !== undefined)).toEqual([])
  expect(idsOf(await collect(worker(forever, { concurrency: 10, limiter }), 'active', 3))).toEqual([3, 4, 5])
})

test('a rate limit lets exactly its jobs pass, although earlier ones finish meanwhile', async () => {
  const { queue, worker, callsWith } = await started(30)
  const limited = worker(async () => {}, { concurrency: 30, limiter: { max: 14, duration: 60_000 } })

  await collect(limited, 'completed', 14)
  await settle(queue)
  expect([callsWith('putBack'), await queue.getWaitingCount()]).toEqual([0, 16])
})

test('jobs that fail, or return to the queue by themselves, make a worker take none too many', async () => {
  const { queue, worker, callsWith } = await started(0)
  await queue.addBulk(many(200, () => ({ opts: { attempts: 2 } })))
  const processor = async (job, token) => {
    if (job.attemptsStarted > 1) return
    if (job.id % 2 === 0) throw new Error('once')
    await job.moveToWait(token)
    throw new WaitingError()
  }

  await collect(worker(processor, { concurrency: 30 }), 'completed', 200)
  expect(callsWith('putBack')).toBe(0)
})

test('jobs that are taken by hand are taken one at a time', async () => {
  const { queue, worker, callsWith } = await started(10)
  const manual = worker(undefined, { concurrency: 10 })

  for (const number of from(1, 3)) await manual.getNextJob(`mine:${number}`)
  expect([callsWith('take'), callsWith('putBack'), await queue.getActiveCount()]).toEqual([3, 0, 3])
})

test.each(['NoSpace', 'SessionEvicted'])('a worker stores a result again after %s', async (code) => {
  let refusals = 0
  const { queue, worker, callsWith } = await started(1, (requests, call) =>
    requests.some(({ operation }) => operation === 'finish') && refusals++ === 0
      ? Promise.reject(new NitroError(code, 'refused'))
      : call(),
  )

  await next(
    worker(async () => 'done', {}),
    'completed',
  )
  expect(callsWith('finish')).toBe(2)
  expect(await queue.getJob('1')).toMatchObject({ returnvalue: 'done', attemptsMade: 1, attemptsStarted: 1 })
})

test.each([
  ['has completed', (job) => job.moveToCompleted('done', 't', false), []],
  ['has failed', (job) => job.moveToFailed(new Error('no'), 't'), []],
  ['was delayed', (job) => job.moveToDelayed(2e12, 't'), []],
  ['was taken away', async (job, queue) => (await queue.getJob(job.id)).moveToWait('t'), ['1']],
])('a late renewal reports a lost lock only if the job did not end here: it %s', async (_, end, lost) => {
  const ended = Promise.withResolvers<void>()
  const { queue, worker } = await started(1, ([{ operation }], call) =>
    operation === 'extendLock' ? ended.promise.then(call) : call(),
  )
  const manual = worker(undefined, {})
  const job = await manual.getNextJob('t')

  const renewal = manual.getBackend().extendLocks([job.id], ['t'], 30_000)
  await settle(queue)
  await end(job, queue)
  ended.resolve()
  expect(await renewal).toEqual(lost)
})
