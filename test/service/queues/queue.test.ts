/** Queues under faults and without room, and what operators do with them. */
import { expect, test, vi } from 'vitest'
import { z } from 'zod'
import { NitroError } from '../../../base/index.ts'
import { KeyTable } from '../../../execution/keys/key-table.ts'
import { createStore, key, put } from '../../../src/store/index.ts'
import { upTo } from '../streams/fixture.ts'
import { begin, empty, never } from './fixture.ts'

const many = (count, options = {}) => upTo(count).map((data) => ({ data, ...options }))

/** An app whose transactions, too, go through `client.engine`, where a test can disturb them. */
async function exposedApp(fixture) {
  const instance = await fixture.startApp()
  instance.client.store = createStore(instance.client.engine, instance.process.ports)
  return instance
}

test.each([
  ['raft', 3],
  ['bft', 4],
])('on %s, each transaction takes effect once although requests and answers are lost', async (consensus, size) => {
  const { fixture, queue, answer, client } = await begin(size, { consensus })
  await answer(queue.addMany(many(12)))
  const lossy = await exposedApp(fixture)
  const { engine } = lossy.client
  const command = engine.command.bind(engine)
  let count = 0
  engine.command = async (...request) => {
    const turn = count++ % 5
    const result = turn === 2 ? undefined : await command(...request)
    if (turn === 0 || turn === 2) throw new NitroError('Timeout', 'lost', { executed: 'maybe' })
    return result
  }
  const handle = ({ data }, { txn }) =>
    txn()
      .then(put(`done/${data}`, ''))
      .commit()
      .catch(() => undefined)
  lossy.app.queue('q').work(handle, { concurrency: 4, backoff: { initialMs: 10 } })
  await fixture.world.run(9_000)
  expect(fixture.log).toContain('the handler of a job failed: lost')
  expect(await answer(queue.status())).toEqual(empty)
  for (const n of upTo(12)) expect((await answer(client.store.get(`done/${n}`)))?.version).toBe(1)
})

test('the transaction of a worker that was too slow is refused', async () => {
  const { fixture, queue, answer, client } = await begin()
  const slow = await exposedApp(fixture)
  const command = slow.client.engine.command.bind(slow.client.engine)
  let isSlow = false
  slow.client.engine.command = (...request) =>
    (isSlow ? slow.pause(3_000) : Promise.resolve()).then(() => command(...request))
  await answer(queue.add(1))
  let seen
  const handle = async (_, { txn, signal }) => {
    isSlow = true
    await txn()
      .then(put('by', 'slow'))
      .commit()
      .catch(({ code }) => (seen = [code, signal.aborted]))
  }
  await answer(slow.app.queue('q').work(handle, { ttlMs: 1_000 }).ready())
  queue.work(never)
  await fixture.world.run(4_000)
  expect(seen).toEqual(['LockLost', true])
  expect(await answer(client.store.get('by'))).toBeUndefined()
})

test.each([
  ['before', ['first', 'second']],
  ['after', ['second']],
])('a handler that hangs %s its transaction keeps its key when its worker closes', async (when, ids) => {
  const { fixture, queue, answer } = await begin()
  await answer(queue.addMany(['first', 'second'].map((id) => ({ data: 0, id, key: 'k' }))))
  const { app } = await fixture.startApp({ drainMs: 100 })
  const handle = (_, { txn }) => (when === 'before' ? never() : txn().then(put('done', '')).commit().then(never))
  await answer(app.queue('q').work(handle, { ttlMs: 2_000 }).ready())
  const seen = []
  queue.work(({ id, attempt }) => seen.push([id, attempt]))
  await answer(app.close())
  expect(await answer(queue.cancel('first'))).toBe(false)
  await fixture.world.run(1_500)
  expect(seen).toEqual([])
  await fixture.world.run(1_000)
  expect(seen).toEqual(ids.map((id) => [id, 1]))
})

test('a job that waits for an earlier handler does not begin once a pause has cost its worker the job', async () => {
  const { fixture, queue, answer } = await begin()
  const { app, process, pause } = await fixture.startApp()
  const seen = []
  await answer(queue.add('removed', { key: 'k' }))
  const handle = ({ data }) => seen.push(data) && pause(500)
  await answer(app.queue('q').work(handle, { concurrency: 2, ttlMs: 2_000 }).ready())
  await answer(queue.remove())
  await answer(queue.add('next', { key: 'k' }))
  await fixture.world.run(100)
  process.pause()
  queue.work(({ data }) => seen.push(data))
  await fixture.world.run(3_000)
  process.resume()
  await fixture.world.run(100)
  expect(seen).toEqual(['removed', 'next'])
})

test('a job is added with its transaction, or not at all', async () => {
  const { queue, answer, client } = await begin()
  for (const _ of upTo(2))
    await answer(client.store.txn().if(key('a').missing()).then(queue.added(1), put('a', ''), queue.added(2)).commit())
  const refused = client.store
    .txn()
    .then(queue.added(3), put('b', '', { lease: 99 }))
    .commit()
  await expect(answer(refused)).rejects.toMatchObject({ code: 'LeaseNotFound' })
  expect((await answer(queue.jobs('waiting'))).jobs).toMatchObject([{ data: 1 }, { data: 2 }])
})

test('a job with too long an id fails no other of its batch', async () => {
  const { queue, answer } = await begin()
  const outcomes = await answer(Promise.allSettled([queue.add(1, { id: 'x'.repeat(513) }), queue.add(2)]))
  expect(outcomes).toMatchObject([{ reason: { code: 'KeyTooLarge' } }, { value: { added: true } }])
})

test('workers finish and fail jobs while a member is short of memory', async () => {
  const { fixture, queue, answer } = await begin()
  await answer(queue.addMany(many(8)))
  Object.assign(fixture.world.member('n1').memory, { capacityBytes: 10_000, foreignBytes: 7_000, bytesPerKey: 0 })
  await fixture.world.run(15_000)
  await expect(answer(queue.add(1))).rejects.toMatchObject({ code: 'NoSpace', details: { resource: 'memory' } })
  queue.work(({ data }) => data === 0 && Promise.reject(new Error('down')), { attempts: 2 })
  await fixture.world.run(2_000)
  expect(await answer(queue.status())).toEqual({ ...empty, failed: 1 })
})

test('idle workers write nothing, and a new job wakes them', async () => {
  const { fixture, queue, answer, client } = await begin()
  const seen = []
  await answer(Promise.all(upTo(3).map(() => queue.work(({ data }) => seen.push(data)).ready())))
  const command = vi.spyOn(client.engine, 'command')
  await fixture.world.run(70_000)
  expect(command).not.toHaveBeenCalled()
  await answer(queue.add(1))
  await fixture.until(() => seen.length === 1, 50)
})

test.each([{}, { key: 'k' }, { delayMs: 1e6 }])(
  'taking jobs visits no more keys behind a long backlog with %o',
  async (options) => {
    const visits = []
    for (const count of [10, 600]) {
      // The watch of an earlier worker would look at keys too.
      const { app, answer } = await begin()
      const queue = app.queue(`q${count}`)
      await answer(queue.addMany([...many(count, options), ...many(2)]))
      const view = vi.spyOn(KeyTable.prototype, 'view')
      await answer(queue.work(never, { concurrency: 2 }).ready())
      visits.push(view.mock.calls.length)
      view.mockRestore()
    }
    expect(visits[0]).toBeGreaterThan(0)
    expect(visits[1]).toBe(visits[0])
  },
)

test('a full queue says which jobs it took, and drains with transactions', async () => {
  const { fixture, queue, answer, client } = await begin()
  await answer(client.admin.configure({ quotaKeys: 1_000 }))
  await expect(answer(queue.addMany(many(600)))).rejects.toMatchObject({
    code: 'NoSpace',
    details: { added: 250, uncertain: 0 },
  })
  await answer(client.admin.configure({ quotaKeys: 1, quotaBytes: 1 }))
  queue.work(
    ({ data }, { txn }) =>
      txn()
        .then(put(`done/${String(data)}`, ''))
        .commit(),
    { concurrency: 100 },
  )
  await fixture.world.run(1_000)
  expect(await answer(queue.status())).toEqual(empty)
  expect(fixture.world.node('n1').status().keys).toBeLessThanOrEqual(251)
})

test('jobs that fail while there is no room leave locks their allowance', async () => {
  const { fixture, queue, answer, client } = await begin()
  await answer(queue.addMany(many(3_200)))
  await answer(client.admin.configure({ quotaKeys: 1 }))
  await answer(client.sync.lock('before'))
  queue.work(() => Promise.reject(new Error('down')), { concurrency: 1_000, backoff: { initialMs: 60_000 } })
  await fixture.world.run(2_000)
  expect(await answer(queue.status())).toMatchObject({ delayed: 3_200 })
  await answer(client.sync.lock('after'))
})

test('jobs that no longer fit the schema can be read, retried and discarded', async () => {
  const { fixture, app, queue, answer } = await begin()
  const [first, second] = await answer(queue.addMany(many(260)))
  const newer = app.queue('q', { schema: z.string() })
  await expect(answer(newer.addMany([{ data: 'a' }, { data: 1 }]))).rejects.toMatchObject({ details: { added: 0 } })
  newer.work(() => undefined, { attempts: 1, concurrency: 200 })
  await fixture.world.run(500)
  const page = await answer(newer.jobs('failed', { limit: 200 }))
  const rest = await answer(newer.jobs('failed', { after: page.next }))
  expect([[...page.jobs, ...rest.jobs].map(({ data }) => data), rest.next]).toEqual([upTo(260), undefined])
  expect(await answer(queue.retryAll())).toBe(260)
  await fixture.world.run(500)
  expect(await answer(Promise.all([queue.discard(first.id), queue.retry(second.id), queue.retry('none')]))).toEqual([
    true,
    true,
    false,
  ])
  await fixture.world.run(500)
  expect(await answer(queue.discardAll())).toBe(259)
})

test('a queue that is removed leaves nothing, aborts its handlers, and can be used again', async () => {
  const { fixture, app, queue, answer, client } = await begin()
  await answer(queue.addMany([...many(3, { key: 'k' }), ...many(2, { delayMs: 1e6 })]))
  const signals = []
  await answer(queue.work((_, { signal }) => signals.push(signal) && never(), { concurrency: 2 }).ready())
  expect(await answer(queue.status())).toMatchObject({ waiting: 2, running: 1, delayed: 2 })
  expect(await answer(app.queues())).toEqual(['q'])
  expect(await answer(queue.remove())).toBe(5)
  expect((await answer(client.store.range({ prefix: '\0q' }))).count).toBe(0)
  await answer(queue.add(1))
  await fixture.world.run(100)
  expect(signals.map(({ aborted }) => aborted)).toEqual([true, false])
})

test('a clock that was a year ahead strands no job', async () => {
  const { fixture, queue, answer } = await begin()
  const { process } = fixture.world.member('n1')
  process.setWallClock(365 * 86_400_000)
  await answer(queue.addMany([{ data: 'later', delayMs: 2_000 }, { data: 'now' }]))
  process.correctWallClock()
  const seen = []
  queue.work(({ data }) => seen.push(data))
  await fixture.world.run(1_500)
  expect(seen).toEqual(['now'])
  await fixture.until(() => seen.length === 2, 1_000)
})

test("BullMQ's add(name, data, options) is refused, even if the data looks like options", async () => {
  const { queue, answer } = await begin()
  await expect(answer(queue.add('welcome', { id: '7' }, { delay: 5_000 }))).rejects.toThrow('a job has no name')
  expect(await answer(queue.status())).toEqual(empty)
})

test('jobs() without a state is refused, and names the states', async () => {
  const { queue, answer } = await begin()
  await expect(answer(queue.jobs())).rejects.toThrow('the state is undefined; it must be one of waiting')
})
