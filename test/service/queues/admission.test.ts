/** Jobs that workers hold back, because they were lost or found no room. */
import { expect, test, vi } from 'vitest'
import { NitroError, silentLogger } from '../../../base/index.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import { upTo } from '../streams/fixture.ts'
import { begin, never } from './fixture.ts'

/** A cluster with the job `lost`, whose worker has just died. `embedded` is its queue in an app on the node n1. */
async function withLostJob(size: number, options = {}) {
  const begun = await begin(size, options)
  const { fixture, queue, answer, process } = begun
  const doomed = await fixture.startApp()
  await answer(queue.add(0, { id: 'lost' }))
  await answer(doomed.app.queue('q').work(never, { ttlMs: 1_000 }).ready())
  doomed.process.kill()
  const { clock, scheduler, random } = process.ports
  const logger = { ...silentLogger, warn: (_, message) => void fixture.log.push(message) }
  const app = createApp({
    cluster: fixture.world.node('n1'),
    namespace: 'shop',
    logger,
    ports: { clock, scheduler, random },
  })
  const seen = []
  return {
    ...begun,
    world: fixture.world,
    embedded: app.queue('q'),
    seen,
    note: ({ id, attempt }) => seen.push(`${id} ${attempt}`),
  }
}

test.each([
  [3, 'raft'],
  [4, 'bft'],
])(
  'a lost job waits for the missing one of %i voters on %s, and other jobs pass it (Bull 1278)',
  async (size, consensus) => {
    const { fixture, world, embedded, answer, seen, note } = await withLostJob(size, { consensus })
    world.crash('n3')
    embedded.work(note, { ttlMs: 1_000, attempts: 1, maxLosses: 2 })
    await world.run(12_000)
    await answer(embedded.add(0, { id: 'other' }))
    await fixture.until(() => seen.length > 0, 2_000)
    expect(seen).toEqual(['other 1'])
    expect(fixture.log.filter((line) => line.includes('held back'))).toHaveLength(1)
    world.start('n3')
    await fixture.until(() => seen.includes('lost 2'), 8_000)
  },
)

test('a lost job runs after three minutes if the voter stays away', async () => {
  const { fixture, world, embedded, seen, note } = await withLostJob(3)
  world.crash('n3')
  embedded.work(note, { ttlMs: 1_000 })
  await world.run(175_000)
  expect(seen).toEqual([])
  await fixture.until(() => seen.includes('lost 2'), 15_000)
})

test('a voter counts as missing while its application hangs on another thread', async () => {
  const { fixture, world, embedded, seen, note } = await withLostJob(3)
  const { hungApplications } = world.node('n3').replica.group.parts
  hungApplications.heard()
  embedded.work(note, { ttlMs: 1_000 })
  await world.run(12_000)
  expect(seen).toEqual([])
  await fixture.until(() => hungApplications.heard() ?? seen.includes('lost 2'), 6_000)
})

test.each([
  ['with two voters', 2, [], 'embedded'],
  ['with all of three voters', 3, [], 'embedded'],
  ['with four of five voters', 5, ['n3'], 'embedded'],
  ['in a client', 3, ['n3'], 'queue'],
])('a lost job is not held back %s', async (_, size, missing, where) => {
  const { fixture, seen, note, ...queues } = await withLostJob(size)
  for (const name of missing) fixture.world.crash(name)
  await fixture.world.run(5_000)
  queues[where].work(note)
  await fixture.world.run(1_000)
  expect(seen).toEqual(['lost 2'])
})

test('a job fails at maxLosses without running again, and can be retried (bee-queue 106)', async () => {
  const { fixture, queue, answer, seen, note } = await withLostJob(1)
  for (const maxLosses of [0, 6, 1.5]) expect(() => queue.work(note, { maxLosses })).toThrow('maxLosses')
  queue.work(note, { maxLosses: 1 })
  await fixture.world.run(2_000)
  expect(await answer(queue.get('lost'))).toMatchObject({ state: 'failed', reason: expect.stringContaining('died') })
  await answer(queue.retry('lost'))
  await fixture.world.run(100)
  expect(seen).toEqual(['lost 1'])
})

test('no worker repeats a job until there is room, and other jobs go on', async () => {
  const { fixture, queue, answer, client } = await begin()
  await answer(queue.addMany([{ data: 'mail' }, { data: 'other', delayMs: 10_000 }]))
  await answer(client.admin.configure({ quotaBytes: 1 }))
  const status = vi.spyOn(client.admin, 'status')
  const seen = []
  const handle = ({ data, attempt }) =>
    seen.push(`${data} ${attempt}`) && data === 'mail' && client.store.put('sent', '')
  const first = queue.work(handle, { attempts: 1 })
  await fixture.world.run(1_000)
  await answer(first.close())
  for (const _ of upTo(2)) queue.work(handle, { attempts: 1 })
  await fixture.world.run(90_000)
  expect(seen).toEqual(['mail 1', 'other 1'])
  expect(status.mock.calls.length).toBeLessThan(25)
  await answer(client.admin.configure({ quotaBytes: 0 }))
  await fixture.world.run(31_000)
  expect(seen).toEqual(['mail 1', 'other 1', 'mail 1'])
})

test('a job waits for as much room as it needs, but runs again after an hour', async () => {
  const { fixture, queue, answer, client, process } = await begin()
  await answer(client.admin.configure({ quotaBytes: 10_000 }))
  await answer(queue.add(0))
  const handle = vi.fn(() => client.store.put('bill', 'x'.repeat(20_000)))
  queue.work(handle)
  await fixture.world.run(10_000)
  expect(handle).toHaveBeenCalledTimes(1)
  const { clock } = process.ports
  const nowMs = clock.monotonicMs.bind(clock)
  vi.spyOn(clock, 'monotonicMs').mockImplementation(() => nowMs() + 3_600_000)
  await fixture.world.run(10_000)
  expect(handle).toHaveBeenCalledTimes(2)
})

test('a job that needed more than the whole quota runs again when data is gone', async () => {
  const { fixture, queue, answer, client } = await begin()
  await answer(client.admin.configure({ quotaBytes: 10_000 }))
  await answer(client.store.put('source', 'x'.repeat(6_000)))
  await answer(queue.add(0))
  queue.work(async () => client.store.put('export', (await client.store.get('source')).text().repeat(2)))
  await fixture.world.run(3_000)
  await answer(client.store.put('source', 'x'))
  await fixture.world.run(5_000)
  expect((await answer(client.store.get('export'))).text()).toBe('xx')
})

test('the pauses double if the room is lacking somewhere else', async () => {
  const { fixture, queue, answer } = await begin()
  await answer(queue.add(0))
  const handle = vi.fn(() => Promise.reject(new NitroError('NoSpace', 'another cluster is full')))
  queue.work(handle)
  await fixture.world.run(25_000)
  expect(handle).toHaveBeenCalledTimes(4)
})
