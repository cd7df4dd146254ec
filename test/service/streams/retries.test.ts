/** How consumers retry: backoff, time limits, `retryForMs` and `order: 'key'`. */
import { describe, expect, test } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import { put } from '../../../src/store/index.ts'
import { upTo } from './fixture.ts'
import { byKey, fail, scene } from './retry-scene.ts'

describe.each(['partition', 'key'] as const)('in the order of the %s', (order) => {
  test('killed consumers neither shorten retryForMs nor begin it anew', async () => {
    const { fixture, jobs, dead } = await scene()
    await fixture.answer(jobs.append('x'))
    const process = await fixture.startRestartingApp(({ app }) =>
      app.stream('jobs').consume('g', fail, { ...byKey, order, retryForMs: 40_000 }),
    )
    for (let kills = 0; kills < 6; kills++) {
      await fixture.world.run(6_000)
      void fixture.kill(process)
    }
    expect(await dead()).toEqual([])
    await fixture.world.run(8_000)
    expect(await dead()).toMatchObject([{ burial: { reason: 'the database restarts' } }])
  })

  test('an event whose retries crash the process does not do so for all of retryForMs', async () => {
    const { fixture, jobs, dead } = await scene()
    await fixture.answer(jobs.append('x'))
    let calls = 0
    await fixture.startRestartingApp(({ app, process }) =>
      app.stream('jobs').consume('g', () => (++calls === 1 ? fail() : fixture.kill(process)), { ...byKey, order }),
    )
    await fixture.world.run(40_000)
    expect(await dead()).toMatchObject([{ burial: { reason: expect.stringContaining('process ended') } }])
  })
})

test('a commit that is in flight when the time is up counts, and the event is not repeated', async () => {
  const { fixture, jobs, lag } = await scene()
  let calls = 0
  jobs.consume(
    'g',
    (_, { txn }) => {
      calls++
      fixture.world.pause('n1')
      return txn().then(put('done', 'yes')).commit()
    },
    { from: 1, timeoutMs: 100 },
  )
  await fixture.answer(jobs.append('x'))
  await fixture.until(() => fixture.log.join().includes('timeoutMs of 100'))
  fixture.world.resume('n1')
  await fixture.world.run(1_000)
  expect([calls, await lag()]).toEqual([1, 0])
})

test('the long backlog of a failing key is one record, holds up no other key, and is handled in order by the next owner', async () => {
  const { fixture, jobs, client, pause } = await scene()
  const seen: unknown[] = []
  await fixture.answer(jobs.append(upTo(30_000), { key: 'hot' }))
  await fixture.answer(jobs.append('first', { key: 'cold' }))
  const failing = jobs.consume('g', ({ key, value }) => (key === 'hot' ? fail() : seen.push(value)), byKey)
  await fixture.until(() => seen.length === 1)
  await fixture.answer(failing.close())
  expect(await fixture.answer(client.streams.waitingKeys('shop/jobs', 'g', 0))).toMatchObject({
    next: 30_002,
    keys: [{ next: 1 }],
  })
  jobs.consume('g', ({ value }) => (seen.push(value) % 100 === 0 ? pause(10) : undefined), byKey)
  await fixture.until(() => seen.length > 100)
  await fixture.answer(jobs.append('second', { key: 'cold' }))
  await fixture.until(() => seen.length === 30_002)
  expect(seen.indexOf('second')).toBeLessThan(5_000)
  expect(seen.filter((one) => one !== 'second')).toEqual(['first', ...upTo(30_000)])
})

test('a waiting event that grows too old is reported, and its key goes on', async () => {
  const { fixture, jobs, client } = await scene()
  await fixture.answer(client.streams.set('shop/jobs', { partitions: 1, retainMs: 2_000 }))
  await fixture.answer(jobs.append('x', { key: 'k' }))
  const failing = jobs.consume('g', fail, byKey)
  await fixture.world.run(5_000)
  await fixture.answer(failing.close())
  const seen: unknown[] = []
  jobs.consume('g', ({ value }) => seen.push(value), byKey)
  await fixture.answer(jobs.append('y', { key: 'k' }))
  await fixture.until(() => seen.length > 0)
  expect([seen, fixture.metrics.get('nitrostate_stream_gaps_total')]).toEqual([['y'], 1])
})

test('without room for a waiting key an event is retried in place', async () => {
  const { fixture, jobs, client, lag, pause } = await scene()
  let calls = 0
  jobs.consume('g', () => pause(500).then(() => ++calls > 2 || fail()), byKey)
  await fixture.answer(jobs.append(['x', 'y']))
  await fixture.answer(client.admin.configure({ quotaBytes: 1 }))
  await fixture.world.run(5_000)
  expect([calls, await lag()]).toEqual([4, 0])
})

test.each(['partition', 'key'])('an event that has expired no longer holds up its %s', async (order) => {
  const { fixture, jobs, client } = await scene()
  await fixture.answer(client.streams.set('shop/jobs', { partitions: 1, retainMs: 8_000 }))
  const seen: unknown[] = []
  jobs.consume('g', ({ value }) => (value === 'x' ? fail() : seen.push(value)), { ...byKey, order })
  await fixture.answer(jobs.append('x', { key: 'k' }))
  await fixture.world.run(6_000)
  await fixture.answer(jobs.append('y', { key: 'k' }))
  await fixture.world.run(10_000)
  expect([seen, fixture.metrics.get('nitrostate_stream_gaps_total')]).toEqual([['y'], 1])
})

test('the log and a dead letter have the causes of an error, and the fields of a thrown object', async () => {
  const lines = []
  const logger = { ...silentLogger, error: (fields) => lines.push(fields), child: () => logger }
  const { fixture, jobs, dead } = await scene({}, { logger })
  const cause = Object.assign(new AggregateError([], ''), { code: 'ECONNREFUSED' })
  const thrown = [new Error('fetch failed', { cause }), { status: 500 }, Object.create(null)]
  jobs.consume('g', ({ value }) => Promise.reject(thrown[value]), { from: 1, attempts: 1 })
  await fixture.answer(jobs.append([0, 1, 2]))
  await fixture.world.run(2_000)
  expect(lines[0]).toMatchObject({ reason: 'fetch failed', cause: 'ECONNREFUSED' })
  const reasons = (await dead()).map(({ burial }) => burial.reason)
  expect(reasons).toEqual(['fetch failed: ECONNREFUSED', '{ status: 500 }', expect.stringContaining('{}')])
})

test('the options of other job queues are refused with what to use instead', async () => {
  const { jobs } = await scene()
  await expect(jobs.append('x', { jobId: 'a' })).rejects.toThrow('did you mean id?')
  await expect(jobs.append('x', { attempts: 3 })).rejects.toThrow('consume()')
  await expect(jobs.append('x', { at: new Date('soon') })).rejects.toThrow('an invalid Date')
  expect(() => jobs.consume('g', fail, { from: 1, concurrency: 4 })).toThrow('more partitions')
  expect(() => jobs.consume('g', fail, { from: 1, retryForMs: Infinity })).toThrow('is Infinity')
})
