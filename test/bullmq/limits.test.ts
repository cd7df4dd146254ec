/** Sizes: what is refused, what goes in pieces, and that removed jobs leave nothing behind. */
import { describe, expect, test } from 'vitest'
import { collect, many, next, openWorld } from './world.ts'

const noWait = { block: false }
/** Its JSON has exactly this many bytes. */
const textOf = (bytes: number) => 'x'.repeat(bytes - 2)
const flowOf = (count: number, queueName = 'q') => ({
  name: 'parent',
  queueName: 'q',
  opts: { jobId: 'parent' },
  children: many(count, () => ({ queueName })),
})

describe('sizes', () => {
  test('the largest data, progress and result reach workers, listeners and parents', async () => {
    const world = await openWorld()
    const largest = textOf(1_000_000)
    const events = await world.events({}, 'parts')
    const { job: parent, children } = await world
      .flows()
      .add({ name: 'parent', queueName: 'q', children: [{ name: 'job', queueName: 'parts', data: largest }] })
    const finished = children[0].job.waitUntilFinished(events)
    world.worker((job) => job.updateProgress(job.data).then(() => job.data), {}, 'parts')

    expect((await finished) === largest).toBe(true)
    expect(Object.values(await parent.getChildrenValues())[0] === largest).toBe(true)
    const { data, progress, returnvalue } = await world.queue('parts').getJob(children[0].job.id)
    expect([data, progress, returnvalue].map((one) => one === largest)).toEqual([true, true, true])
  })

  test('larger data is refused with its size and the limit, and no job of its bulk is added', async () => {
    const queue = (await openWorld()).queue()
    const refused = {
      code: 'ValueTooLarge',
      message: expect.stringContaining('1000002 bytes, and the limit is 1000000'),
    }

    await expect(queue.add('job', 'ä'.repeat(500_000))).rejects.toMatchObject(refused)
    await expect(queue.addBulk(many(2, (at) => ({ data: textOf(at ? 1_000_002 : 9) })))).rejects.toMatchObject(refused)
    expect(await queue.count()).toBe(0)
  })

  test('a larger result fails its job once', async () => {
    const world = await openWorld()
    const queue = world.queue()
    const { id } = await queue.add('job', {}, { attempts: 5 })
    const worker = world.worker(async () => textOf(1_000_001))
    await Promise.all([collect(worker, 'failed', 1), collect(worker, 'error', 1)])

    expect(await queue.getJobState(id)).toBe('failed')
    expect((await queue.getJob(id)).failedReason).toContain('1000001 bytes, and the limit is 1000000')
  })

  test('an error of any size fails its job', async () => {
    const world = await openWorld()
    const queue = world.queue()
    await queue.add('job', {})
    await next(
      world.worker(() => Promise.reject(new Error('\u0001'.repeat(2_000_000)))),
      'failed',
    )

    expect(await queue.getFailedCount()).toBe(1)
  })

  test('a job with a bad argument is refused alone', async () => {
    const queue = (await openWorld()).queue()
    const [long, good] = await Promise.allSettled([
      queue.add('job', {}, { jobId: 'x'.repeat(999) }),
      queue.add('job', {}),
    ])

    expect(long).toMatchObject({ reason: { code: 'InvalidArgument', message: 'id has 1001 bytes; the limit is 1000' } })
    expect(good).toMatchObject({ value: { id: '1' } })
  })

  test('an option that is NaN, or a delay that is a date, is refused, so that no job runs at the wrong time', async () => {
    const world = await openWorld()
    const queue = world.queue()
    const job = await queue.add('later', {}, { delay: 60_000 })
    const mistakes = [
      ['delay', () => queue.add('job', {}, { delay: NaN })],
      ['delay', () => queue.add('job', {}, { delay: new Date(1_800_000_000_000) })],
      ['ttl', () => queue.add('job', {}, { deduplication: { id: 'd', ttl: NaN } })],
      ['age', () => queue.addBulk([{ name: 'job' }, { name: 'job', opts: { removeOnComplete: { age: NaN } } }])],
      ['delay', () => world.flows().add({ name: 'job', queueName: 'q', opts: { delay: NaN } })],
      ['startDate', () => queue.upsertJobScheduler('s', { every: 1000, startDate: 'next week' })],
      ['endDate', () => queue.upsertJobScheduler('s', { every: 1000, endDate: 'next week' })],
      ['attempts', () => queue.upsertJobScheduler('s', { every: 1000 }, { opts: { attempts: NaN } })],
      ['delay', () => job.changeDelay(NaN)],
    ] as const
    for (const [name, call] of mistakes)
      await expect(call()).rejects.toMatchObject({ code: 'InvalidArgument', message: expect.stringContaining(name) })

    expect(await queue.getJobCounts('waiting', 'delayed')).toMatchObject({ waiting: 0, delayed: 1 })
  })

  test('a flow of 2,000 children is added, and one that does not fit is refused whole', async () => {
    const world = await openWorld()
    const flows = world.flows()
    const refused = { code: 'LimitExceeded', message: expect.stringContaining('3401 jobs does not fit') }
    await expect(flows.add(flowOf(3400))).rejects.toMatchObject(refused)
    expect(await world.leftovers()).toEqual([])

    const { job } = await flows.add(flowOf(2000, 'parts'))
    expect(await job.getDependenciesCount({ unprocessed: true })).toEqual({ unprocessed: 2000 })
    await job.remove()
    expect(await world.leftovers()).toEqual([])
  })
})

describe('work in pieces', () => {
  test('a bulk beyond one call keeps its order, and is drained', async () => {
    const world = await openWorld()
    const queue = world.queue()
    const jobs = await queue.addBulk(many(4100, (at) => ({ data: at < 5 ? textOf(900_000) : {} })))
    expect(jobs.every(({ id }, at) => id === String(at + 1))).toBe(true)
    expect(await queue.getRanges(['waiting'], 4000, 4001, true)).toEqual(['4001', '4002'])

    await queue.drain()
    expect(await world.leftovers()).toEqual([])
  })

  test('many delayed jobs are promoted and cleaned, up to a limit', async () => {
    const queue = (await openWorld()).queue()
    await queue.addBulk(many(1300, () => ({ opts: { delay: 1e9 } })))
    await queue.promoteJobs()

    expect((await queue.clean(0, 700, 'wait')).length).toBe(700)
    expect(await queue.getJobCounts('waiting', 'delayed')).toEqual({ waiting: 600, delayed: 0 })
  })

  test('a long log is shortened, and goes with its job', async () => {
    const world = await openWorld()
    const queue = world.queue()
    const job = await queue.add('job', {})
    await Promise.all(many(12_000).map((_, row) => job.log(String(row))))
    await job.clearLogs(11_000)
    expect(await queue.getJobLogs(job.id, 0, 0)).toEqual({ logs: ['1000'], count: 11_000 })

    await job.remove()
    expect(await world.leftovers()).toEqual([])
  })

  test.each([
    ['removing its root', (queue) => queue.remove('root')],
    ['draining its leaf', (queue) => queue.drain()],
  ])('a chain of 700 parents goes by %s', async (_, remove) => {
    const world = await openWorld()
    let flow = { name: 'job', queueName: 'q' }
    for (let level = 0; level < 700; level++) flow = { name: 'job', queueName: 'q', children: [flow] }
    await world.flows().add({ ...flow, opts: { jobId: 'root' } })

    await remove(world.queue())
    expect(await world.leftovers()).toEqual([])
  })

  test('a flow with a running child is not removed, but its other children can be', async () => {
    const world = await openWorld()
    const { job } = await world.flows().add(flowOf(700))
    await world.worker().getNextJob('t', noWait)

    await expect(job.remove()).rejects.toThrow('locked by another worker')
    await job.removeUnprocessedChildren()
    expect(await world.queue().getJobCounts('waiting', 'active')).toEqual({ waiting: 0, active: 1 })
  })

  test('finished jobs are kept by their count, and those that go take their logs and texts along', async () => {
    const world = await openWorld()
    const queue = world.queue()
    const worker = world.worker((job) => job.log('row').then(() => job.data), {
      concurrency: 20,
      removeOnComplete: { count: 3 },
    })
    const completed = collect(worker, 'completed', 100)
    await queue.addBulk(many(100, () => ({ data: textOf(500) })))
    await completed

    expect(await queue.getCompletedCount()).toBe(3)
    // Each has its record, its index entry, its data, its result and one row.
    expect((await world.leftovers()).length).toBe(3 * 5)
  })
})

describe('obliterate', () => {
  test('it leaves no key, and spares a queue whose name begins alike', async () => {
    const world = await openWorld()
    const queue = world.queue()
    await world.queue('q2').add('job', {})
    await queue.addBulk(many(700, (at) => ({ opts: { priority: at % 2, delay: at % 3 ? 0 : 1e9 } })))
    await queue.add('job', textOf(500), { deduplication: { id: 'd', ttl: 1e9 } })
    await queue.upsertJobScheduler('s', { pattern: '0 0 1 1 *' })
    await world.flows().add(flowOf(3))
    const worker = world.worker(undefined, { metrics: { maxDataPoints: 5 } })
    await (await worker.getNextJob('t', noWait)).moveToCompleted(1, 't', false)
    await (await worker.getNextJob('t', noWait)).log('row')
    await worker.close()

    await expect(queue.obliterate()).rejects.toThrow('Cannot obliterate queue with active jobs')
    await queue.obliterate({ force: true })
    expect([...(await world.stored()).keys()].filter((key) => !key.includes('"bull:q2"'))).toEqual([])
    expect(await world.queue('q2').count()).toBe(1)
    expect((await queue.add('job', {})).id).toBe('1')
  })

  test('a parent in another queue goes on without its children', async () => {
    const world = await openWorld()
    const { job } = await world.flows().add(flowOf(2, 'parts'))
    await world.queue('parts').obliterate()

    expect(await job.getState()).toBe('waiting')
  })
})

test("a full cluster refuses new jobs, and works off the old ones and a scheduler's next", async () => {
  const world = await openWorld()
  const queue = world.queue()
  await queue.addBulk(many(50))
  await queue.upsertJobScheduler('s', { every: 1e9 })
  await world.node.admin.configure({ quotaKeys: 50 })
  await expect(queue.add('job', {})).rejects.toMatchObject({ code: 'NoSpace' })

  await collect(
    world.worker((job) => job.log('row').then(() => 'result')),
    'completed',
    51,
  )
  expect(await queue.getJobCounts('completed', 'delayed')).toEqual({ completed: 51, delayed: 1 })
})

test('a full cluster works off jobs whose results together exceed its allowance, if the jobs are removed', async () => {
  const world = await openWorld()
  const queue = world.queue()
  await queue.addBulk(many(60))
  await world.node.admin.configure({ quotaBytes: 1 << 20 })
  await collect(
    world.worker(async () => textOf(400_000), { removeOnComplete: { count: 0 } }),
    'completed',
    60,
  )
  expect((await world.node.admin.usage()).bytes).toBeLessThan(12 << 20)
})
