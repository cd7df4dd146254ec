/** The main behaviour of BullMQ on the cluster. */
import { Queue, UnrecoverableError } from 'bullmq'
import { describe, expect, test, vi } from 'vitest'
import { NitroError } from '../../base/index.ts'
import { bullmqBackend } from '../../src/bullmq/index.ts'
import { checkBullmqVersion, installedBullmqVersion } from '../../src/bullmq/version.ts'
import { openNode } from '../../src/index.ts'
import { collect, many, next, openWorld } from './world.ts'

const noWait = { block: false }

describe('jobs', () => {
  test('a worker runs a job, and a listener gets its result', async () => {
    const world = await openWorld()
    const events = await world.events()
    world.worker(async (job) => {
      await job.updateProgress({ done: 1 })
      await job.log('halfway')
      return job.data.a + 1
    })
    const queue = world.queue()
    const job = await queue.add('sum', { a: 1 })

    expect(await job.waitUntilFinished(events)).toBe(2)
    expect(await queue.getJob(job.id)).toMatchObject({
      name: 'sum',
      returnvalue: 2,
      progress: { done: 1 },
      attemptsMade: 1,
    })
    expect(await queue.getJobLogs(job.id)).toEqual({ logs: ['halfway'], count: 1 })
    expect(await queue.getWorkersCount()).toBe(1)
  })

  test('jobs without a priority run first, then the others by priority, and delayed ones not yet', async () => {
    const world = await openWorld()
    const options = {
      low: { priority: 9 },
      late: { delay: 1e9 },
      high: { priority: 1 },
      plain: {},
      lifo: { lifo: true },
    }
    await world.queue().addBulk(Object.entries(options).map(([name, opts]) => ({ name, data: {}, opts })))
    const worker = world.worker()

    const names = []
    for (let turn = 0; turn < 5; turn++) names.push((await worker.getNextJob('t', noWait))?.name)
    expect(names).toEqual(['lifo', 'plain', 'high', 'low', undefined])
  })

  test('a job is tried as often as it may be, unless its error is unrecoverable', async () => {
    const world = await openWorld()
    const events = await world.events()
    const failed = collect(events, 'failed', 2)
    world.worker((job) => Promise.reject(job.name === 'fatal' ? new UnrecoverableError('never') : new Error('not yet')))
    const queue = world.queue('q', { defaultJobOptions: { attempts: 3, backoff: 1 } })
    await queue.addBulk(['fatal', 'flaky'].map((name) => ({ name, data: {} })))
    await failed

    expect(await queue.getJobs('failed', 0, -1, true)).toMatchObject([
      { failedReason: 'never', attemptsMade: 1 },
      { failedReason: 'not yet', attemptsMade: 3, stacktrace: { length: 3 } },
    ])
  })

  test('a parent runs after its children in other queues, and gets their results', async () => {
    const world = await openWorld()
    const parents = world.worker(async (job) => Object.values(await job.getChildrenValues()).sort())
    world.worker(async (job) => job.data.n, {}, 'parts')
    const completed = next(parents, 'completed')
    const children = many(3, (n) => ({ queueName: 'parts', data: { n } }))
    await world.flows().add({ name: 'whole', queueName: 'q', children })

    expect((await completed)[1]).toEqual([0, 1, 2])
  })

  test("a dead worker's job comes back, its lock is void, and it leaves nothing when it finally fails", async () => {
    const world = await openWorld()
    const queue = world.queue()
    await queue.add('job', {}, { removeOnFail: true })
    const dead = world.worker(undefined, { lockDuration: 1000, stalledInterval: 1000, maxStalledCount: 0 })
    const job = await dead.getNextJob('t', noWait)
    expect(await dead.getBackend().moveStalledJobsToWait()).toEqual([])
    await world.passSeconds(2)

    expect(await dead.getBackend().moveStalledJobsToWait()).toEqual([job.id])
    await expect(job.moveToCompleted(1, 't')).rejects.toThrow('Missing lock for job 1. moveToFinished')
    const [, error] = await next(
      world.worker(async () => {}),
      'failed',
    )
    expect(error.message).toBe('job stalled more than allowable limit')
    expect(await world.leftovers()).toEqual([])
  })

  test('a rate limit and a deduplication id hold for their time', async () => {
    const world = await openWorld()
    const queue = world.queue()
    await queue.setGlobalRateLimit(1, 2000)
    const add = async () => (await queue.add('job', {}, { deduplication: { id: 'd', ttl: 2000 } })).id
    expect([await add(), await add()]).toEqual(['1', '1'])
    await world.worker().getNextJob('t', noWait)
    expect(await queue.getRateLimitTtl()).toBe(2000)
    await world.passSeconds(2)

    expect([await add(), await queue.getRateLimitTtl()]).toEqual(['3', 0])
  })

  test('a job that is kept to follow the active one runs, even if their deduplication id is removed', async () => {
    const world = await openWorld()
    const queue = world.queue()
    const deduplication = { id: 'd', keepLastIfActive: true }
    await queue.add('first', {}, { deduplication })
    const first = await world.worker().getNextJob('t', noWait)
    await queue.add('follower', {}, { deduplication })
    await queue.removeDeduplicationKey('d')
    await first.moveToCompleted('done', 't', false)

    const [follower] = await queue.getWaiting()
    expect([follower?.name, await queue.getDeduplicationJobId('d')]).toEqual(['follower', follower?.id])
  })

  test('a deduplication id that is extended expires, and the job that is kept to follow still runs', async () => {
    const world = await openWorld()
    const queue = world.queue()
    const deduplication = { id: 'd', keepLastIfActive: true }
    await queue.add('first', {}, { deduplication })
    const first = await world.worker().getNextJob('t', noWait)
    await queue.add('follower', {}, { deduplication })
    await queue.add('dropped', {}, { deduplication: { id: 'd', ttl: 2000, extend: true } })
    await world.passSeconds(2)
    expect(await queue.getDeduplicationJobId('d')).toBeNull()
    await first.moveToCompleted('done', 't', false)

    expect((await queue.getWaiting()).map(({ name }) => name)).toEqual(['follower'])
  })

  test('a job that replaces a delayed one also replaces the job that was kept to follow it', async () => {
    const world = await openWorld()
    const [queue, worker] = [world.queue(), world.worker()]
    const deduplication = { id: 'd', keepLastIfActive: true }
    await queue.add('first', {}, { deduplication })
    const first = await worker.getNextJob('t', noWait)
    await queue.add('follower', {}, { deduplication })
    await queue.add('dropped', {}, { deduplication: { id: 'd', ttl: 2000, extend: true } })
    await first.moveToDelayed(Date.UTC(2100, 0, 1), 't')
    await queue.add('newest', {}, { deduplication: { ...deduplication, replace: true } })
    const newest = await worker.getNextJob('t', noWait)
    await newest.moveToCompleted('done', 't', false)

    expect([newest.name, await queue.getJobCountByTypes('waiting', 'delayed')]).toEqual(['newest', 0])
  })

  test('a promoted run of a scheduler completes, although the scheduler is upserted meanwhile', async () => {
    const world = await openWorld()
    const queue = world.queue()
    const rule = { pattern: '0 0 1 1 *', startDate: Date.UTC(2100, 5, 1), tz: 'UTC' }
    const run = await queue.upsertJobScheduler('s', rule)
    await run.changeDelay(0)
    const active = await world.worker().getNextJob('t', noWait)
    await queue.upsertJobScheduler('s', rule, { data: 'new' })
    await active.moveToCompleted('done', 't', false)

    expect(await run.getState()).toBe('completed')
    expect(await queue.getDelayed()).toMatchObject([{ id: `repeat:s:${Date.UTC(2102, 0, 1)}`, data: 'new' }])
  })

  test('a scheduler always has the job of its next run, which only it can remove', async () => {
    const world = await openWorld()
    const queue = world.queue()
    const first = await queue.upsertJobScheduler('daily', { every: 86_400_000 }, { data: { a: 1 } })
    expect(await world.worker().getNextJob('t', noWait)).toMatchObject({ id: first.id, data: { a: 1 } })
    const [second] = await queue.getDelayed()

    await queue.drain(true)
    await expect(second.remove()).rejects.toThrow('belongs to a job scheduler')
    expect(await queue.getJobSchedulers()).toMatchObject([
      { key: 'daily', iterationCount: 2, template: { data: { a: 1 } } },
    ])
    expect(await queue.removeJobScheduler('daily')).toBe(true)
    expect(await queue.getDelayedCount()).toBe(0)
  })

  test.each([
    ['draining', (queue) => queue.drain()],
    ['cleaning', (queue) => queue.clean(0, 0, 'wait')],
  ])('parents that %s frees in another queue run in the order of their first children', async (_, purge) => {
    const world = await openWorld()
    for (const jobId of ['a', 'b', 'c']) {
      const children = [{ name: 'child', queueName: 'children' }]
      await world.flows().add({ name: 'parent', queueName: 'q', opts: { jobId }, children })
    }
    const parent = { id: 'a', queue: world.queue().qualifiedName }
    await world.queue('children').add('late child', {}, { parent })

    await purge(world.queue('children'))
    expect(await world.queue().getRanges(['waiting'], 0, -1, true)).toEqual(['a', 'b', 'c'])
  })

  test.each(['__proto__', 'a/"b"\\', '\u0000\u001f', '\ud800', 'größe 🦆'])(
    'the text %j stays as it is',
    async (text) => {
      const world = await openWorld()
      const queue = world.queue(text)
      // In UTF-8, a lone surrogate would become this character.
      await queue.add('other', {}, { jobId: '\ufffd', delay: 1e9 })
      const data = JSON.parse(`{${JSON.stringify(text)}:${JSON.stringify(text.repeat(500))}}`)
      await world.flows().add({
        name: 'parent',
        queueName: 'q',
        opts: { jobId: 'p' },
        children: [{ name: text, queueName: text, data, opts: { jobId: text, ignoreDependencyOnFailure: true } }],
      })
      const job = await world.worker(undefined, {}, text).getNextJob('t', noWait)
      await job.log(text)
      await job.moveToFailed(new Error(text), 't')

      const { id, name, failedReason, data: read } = await queue.getJob(text)
      expect([id, name, failedReason, JSON.stringify(read)]).toEqual([text, text, text, JSON.stringify(data)])
      expect((await queue.getJobLogs(text)).logs).toEqual([text])
      const parent = await world.queue().getJob('p')
      expect(await parent.getIgnoredChildrenFailures()).toEqual({ [`bull:${text}:${text}`]: text })
    },
  )
})

describe('idle workers', () => {
  /** Each factory stands for a process. */
  async function idleProcesses(count: number) {
    const world = await openWorld()
    const queue = world.queue()
    await queue.getVersion()
    const takes = { count: 0 }
    const call = (program, method, requests, options) => {
      takes.count += requests.split('["take"').length - 1
      return world.node.programs.call(program, method, requests, options)
    }
    const sleeps = []
    const workers = Array.from({ length: count }, () => {
      const factory = bullmqBackend({ store: world.node.store, programs: { ...world.node.programs, call } })
      const worker = world.worker(async () => {}, { autorun: false, drainDelay: 3600 }, 'q', factory)
      const waitForJob = worker.getBackend().waitForJob.bind(worker.getBackend())
      sleeps.push(
        new Promise((resolve) =>
          vi.spyOn(worker.getBackend(), 'waitForJob').mockImplementation((s) => (resolve(s), waitForJob(s))),
        ),
      )
      return worker
    })
    for (const worker of workers) await worker.waitUntilReady()
    for (const worker of workers) void worker.run()
    await Promise.all(sleeps)
    takes.count = 0
    return { queue, workers, takes }
  }

  test('one job makes one process ask', async () => {
    const { queue, workers, takes } = await idleProcesses(5)
    const completed = Promise.race(workers.map((worker) => next(worker, 'completed')))
    await queue.add('job', {})
    await completed

    expect(takes.count).toBe(1)
  })

  test('another process takes the job if the called one is gone', async () => {
    const { queue, workers } = await idleProcesses(2)
    await workers[0].close()
    const completed = next(workers[1], 'completed')
    await queue.add('job', {})

    expect((await completed)[0].name).toBe('job')
  })

  test('a delayed job and a resumed queue wake a worker', async () => {
    const { queue, workers } = await idleProcesses(1)
    const completed = collect(workers[0], 'completed', 2)
    await queue.add('delayed', {}, { delay: 5 })
    await next(workers[0], 'completed')
    await queue.pause()
    await queue.add('paused', {})
    await queue.resume()

    expect(await completed).toMatchObject([{ name: 'delayed' }, { name: 'paused' }])
  })
})

describe('events', () => {
  const storedEvents = async (world) =>
    [...(await world.stored())].flatMap(([key, block]) => (key.includes('"/e/') ? JSON.parse(block) : []))

  test('a listener goes on behind the id that it is given, and then hears new events', async () => {
    const world = await openWorld()
    const queue = world.queue()
    const heard = next(await world.events(), 'added')
    await queue.addBulk(many(300))
    const [, lastEventId] = await heard
    const later = await world.events({ lastEventId, autorun: false })
    const added = collect(later, 'added', 300)
    void later.run()
    await queue.add('job', {})

    expect((await added).map(({ jobId }) => Number(jobId))).toEqual(many(300).map((_, at) => at + 2))
  })

  test('a listener with an id from Redis hears new events', async () => {
    const world = await openWorld()
    const heard = next(await world.events({ lastEventId: '1700000000000-0' }), 'added')
    await world.queue().add('job', {})

    expect((await heard)[0]).toEqual({ jobId: '1', name: 'job' })
  })

  test('the stream keeps about as many events as the queue says, and trimEvents drops the rest', async () => {
    const world = await openWorld()
    const queue = world.queue('q', { streams: { events: { maxLen: 50 } } })
    await queue.getVersion()
    for (let round = 0; round < 40; round++) await queue.addBulk(many(5))

    const kept = await storedEvents(world)
    expect(kept.length).toBeGreaterThanOrEqual(50)
    expect(kept.length).toBeLessThan(100)
    expect(kept.at(-1)).toEqual(['waiting', ['jobId', '200']])
    expect(await queue.trimEvents(0)).toBe(kept.length)
    expect(await storedEvents(world)).toEqual([])
  })
})

test('workers and listeners miss nothing when their watches fall behind the history', async () => {
  const world = await openWorld()
  const { store, programs } = world.node
  const breaks = []
  const watch = (options) => {
    const real = store.watch(options)
    if (breaks.length === 2) return real
    const broken = new Promise((_, reject) => breaks.push(() => reject(new NitroError('Compacted', 'too slow'))))
    const stuck = {
      opened: real.opened,
      next: () => broken.finally(() => real.close()),
      [Symbol.asyncIterator]: () => stuck,
    }
    return stuck
  }
  const factory = bullmqBackend({
    store: { watch, get: store.get.bind(store), range: store.range.bind(store) },
    programs,
  } as never)
  const events = await world.events({}, 'q', factory)
  await next(
    world.worker(async () => 'done', { drainDelay: 3600 }, 'q', factory),
    'drained',
  )
  const heard = [next(events, 'added'), next(events, 'completed')]
  await world.queue().add('job', {})
  for (const breakWatch of breaks) breakWatch()

  expect(await Promise.all(heard)).toMatchObject([{ 0: { name: 'job' } }, { 0: { returnvalue: 'done' } }])
})

describe('the start', () => {
  test('a promise of a node serves as the node, and its failure reaches the callers', async () => {
    const { node } = await openWorld()
    const good = new Queue('q', { connection: {} }, bullmqBackend(Promise.resolve(node)))
    const bad = new Queue('q', { connection: {} }, bullmqBackend(Promise.reject(new Error('no disk'))))

    expect((await good.add('job', {})).id).toBe('1')
    await expect(bad.add('job', {})).rejects.toThrow('no disk')
    expect(() => bullmqBackend(node.store as never)).toThrow('takes a node, a client, or a promise of either')
  })

  test('writes and reads after the node has closed say what to close first', async () => {
    const node = await openNode()
    const queue = new Queue('q', { connection: {} }, bullmqBackend(node))
    await queue.add('job', {})
    await node.close()

    const refusal = { code: 'Closed', executed: 'no', message: expect.stringContaining("close BullMQ's workers") }
    await expect(queue.add('job', {})).rejects.toMatchObject(refusal)
    await expect(queue.getJob('1')).rejects.toMatchObject(refusal)
    await queue.close()
  })

  test('only other major versions of BullMQ are refused', () => {
    expect(installedBullmqVersion()).toMatch(/^6\./)
    expect(() => checkBullmqVersion('6.99.0')).not.toThrow()
    expect(() => checkBullmqVersion('5.70.1')).toThrow('needs BullMQ 6, not 5.70.1')
    expect(() => checkBullmqVersion('7.0.0')).toThrow('npm install bullmq@6')
  })
})
