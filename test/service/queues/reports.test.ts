/** Faults that users of other job queues have reported, each named by its project and number. */
import { expect, test } from 'vitest'
import { FinalError } from '../../../src/platform/service/index.ts'
import { StreamFixture, upTo } from '../streams/fixture.ts'
import { begin, empty, never } from './fixture.ts'

test('the job of a killed worker goes to an idle one (BullMQ 2580)', async () => {
  const { fixture, queue, answer } = await begin()
  const doomed = await fixture.startApp()
  await answer(queue.add(1, { key: 'k' }))
  await answer(doomed.app.queue('q').work(never, { ttlMs: 1_000 }).ready())
  const attempts = []
  queue.work(({ attempt }) => attempts.push(attempt))
  await fixture.world.run(5_000)
  expect(attempts).toEqual([])
  doomed.process.kill()
  await fixture.world.run(1_500)
  expect(attempts).toEqual([2])
})

test('a job that arrives while its worker closes is given back at once (BullMQ 1479)', async () => {
  const { queue, answer, client } = await begin()
  await answer(queue.add(1, { id: 'a' }))
  const command = client.engine.command.bind(client.engine)
  client.engine.command = (...request) => command(...request).finally(() => void worker.close())
  const worker = queue.work(never)
  await answer(worker.ready().then(() => worker.close()))
  expect(await answer(queue.get('a'))).toMatchObject({ state: 'waiting', attempts: 0 })
})

test('an idle worker runs delayed and new jobs after the server restarts (BullMQ 2466)', async () => {
  const { fixture, queue, answer } = await begin()
  const seen = []
  queue.work(({ data }) => seen.push(data))
  await answer(queue.add('delayed', { delayMs: 8_000 }))
  fixture.world.crash('n1')
  await fixture.world.run(2_000)
  fixture.world.start('n1')
  await answer(queue.add('new'))
  await fixture.world.run(500)
  expect(seen).toEqual(['new'])
  await fixture.until(() => seen.length === 2, 6_000)
})

test('a handler that hangs is aborted and reported, and keeps its key (BullMQ 3185)', async () => {
  const { fixture, queue, answer, pause } = await begin()
  await answer(queue.addMany([{ data: 3_000, key: 'k', id: 'slow' }, { data: 1, key: 'k' }, { data: 2 }]))
  const seen = []
  queue.work(({ data }, { signal }) => pause(data).then(() => seen.push([data, signal.aborted])), {
    concurrency: 4,
    timeoutMs: 500,
    attempts: 1,
  })
  await fixture.world.run(1_000)
  expect(fixture.log.join()).toContain('longer than its timeoutMs')
  await fixture.world.run(3_000)
  expect(seen).toEqual([
    [2, false],
    [3_000, true],
    [1, false],
  ])
  expect(await answer(queue.get('slow'))).toMatchObject({ state: 'failed' })
})

test('a job that has failed for good frees its key (graphile-worker 254)', async () => {
  const { fixture, queue, answer } = await begin()
  await answer(queue.addMany(['bad', 'good'].map((id) => ({ data: 0, id, key: 'k' }))))
  queue.work(({ id }) => id === 'bad' && Promise.reject(new FinalError('no such address')))
  await fixture.world.run(500)
  expect(await answer(queue.status())).toEqual({ ...empty, failed: 1 })
  expect(await answer(queue.get('bad'))).toMatchObject({ attempts: 1, reason: 'no such address' })
})

test('a retry stays ahead of the next job of its key, and holds up no other (pg-boss 535)', async () => {
  const { fixture, queue, answer } = await begin()
  await answer(queue.addMany(['a1', 'a2', 'b1'].map((data) => ({ data, key: data[0] }))))
  const seen = []
  queue.work(
    ({ data, attempt }) => (data === 'a1' && attempt < 3 ? Promise.reject(new Error('down')) : seen.push(data)),
    { concurrency: 3 },
  )
  await fixture.world.run(2_900)
  expect(seen).toEqual(['b1'])
  await fixture.world.run(2_000)
  expect(seen).toEqual(['b1', 'a1', 'a2'])
})

test('several workers never run two jobs of a key at once (pg-boss 367)', async () => {
  const { fixture, queue, answer, pause } = await begin()
  const seen = []
  for (const _ of upTo(3))
    queue.work(({ data }) => seen.push(data) && pause(20).then(() => seen.push(data)), { concurrency: 4 })
  await answer(Promise.all(upTo(20).map((n) => queue.add(n, { key: 'k' }))))
  await fixture.until(() => seen.length === 40)
  expect(seen).toEqual(upTo(20).flatMap((n) => [n, n]))
})

test('an id is taken for as long as its job exists, and no longer (pg-boss 137)', async () => {
  const { fixture, queue, answer } = await begin()
  const add = async () =>
    (await answer(queue.addMany([1, 2].map((data) => ({ data, id: 'é' }))))).map(({ added }) => added)
  expect([await add(), await add()]).toEqual([
    [true, false],
    [false, false],
  ])
  queue.work(() => undefined)
  await fixture.world.run(500)
  expect(await add()).toEqual([true, false])
})

test('jobs that kill their process fail, and their neighbours in any queue do not (Sidekiq 4633)', async () => {
  const fixture = await StreamFixture.begin()
  const { app } = await fixture.startApp()
  await fixture.answer(app.queue('q').addMany(['a', 'bad', 'b', 'bad', 'c'].map((data) => ({ data }))))
  await fixture.answer(app.queue('other').add('d'))
  await fixture.startRestartingApp(({ app: own, process, pause }) => {
    const handle = ({ data }) => (data === 'bad' ? pause(100).then(() => fixture.kill(process)) : pause(500))
    for (const name of ['q', 'other']) own.queue(name).work(handle, { concurrency: 8, ttlMs: 1_000, attempts: 1 })
  })
  await fixture.world.run(25_000)
  expect((await fixture.answer(app.queue('q').jobs('failed'))).jobs).toMatchObject([{ data: 'bad' }, { data: 'bad' }])
  expect(await fixture.answer(app.queue('q').status())).toEqual({ ...empty, failed: 2 })
  expect(await fixture.answer(app.queue('other').status())).toEqual(empty)
})

test('shutdowns give a long job back, and use up no attempt (Sidekiq 622)', async () => {
  const { fixture, queue, answer } = await begin()
  await answer(queue.add(1, { id: 'a' }))
  const returnsEarly = (_, { signal }) => new Promise((resolve) => signal.addEventListener('abort', resolve))
  for (const handler of [never, returnsEarly]) {
    const { app } = await fixture.startApp({ drainMs: 100 })
    await answer(app.queue('q').work(handler, { attempts: 1 }).ready())
    expect(await answer(queue.cancel('a'))).toBe(false)
    await answer(app.close())
    expect(await answer(queue.get('a'))).toMatchObject({ state: 'waiting', attempts: 0 })
  }
})

test('the job of a dead worker can be cancelled while no worker runs (Sidekiq 3103)', async () => {
  const { fixture, queue, answer } = await begin()
  const doomed = await fixture.startApp()
  await answer(queue.add(1, { id: 'a' }))
  await answer(doomed.app.queue('q').work(never, { ttlMs: 1_000 }).ready())
  doomed.process.kill()
  await fixture.world.run(2_000)
  expect(await answer(queue.cancel('a'))).toBe(true)
  expect(await answer(queue.status())).toEqual(empty)
})

test('a job without a key fails ten seconds after its abort, and frees its worker; one with a key keeps its turn', async () => {
  const { fixture, queue, answer } = await begin()
  await answer(
    queue.addMany([
      { data: 'hangs', id: 'keyed', key: 'k' },
      { data: 'hangs', id: 'plain' },
      { data: 'same key', key: 'k' },
      { data: 'other' },
    ]),
  )
  const seen = []
  const options = { concurrency: 2, timeoutMs: 500, attempts: 1 }
  queue.work(({ data }) => (data === 'hangs' ? new Promise(() => undefined) : seen.push(data)), options)
  await fixture.world.run(10_000)
  expect(seen).toEqual([])
  await fixture.world.run(2_000)
  expect(seen).toEqual(['other'])
  expect(await answer(queue.get('plain'))).toMatchObject({
    state: 'failed',
    reason: expect.stringContaining('timeoutMs'),
  })
  expect(await answer(queue.get('keyed'))).toMatchObject({ state: 'running' })
})

test('a handler that throws within its time limit fails its job', async () => {
  const { fixture, queue, answer } = await begin()
  await answer(queue.add(1, { id: 'a' }))
  queue.work(() => Promise.reject(new Error('no mail')), { timeoutMs: 500, attempts: 1 })
  await fixture.world.run(400)
  expect(await answer(queue.get('a'))).toMatchObject({ state: 'failed', reason: expect.stringContaining('no mail') })
})
