/** A cluster without room holds events and calls up, and blames none of them. */
import { expect, test } from 'vitest'
import type { App, Context } from '../../../src/platform/service/index.ts'
import { put } from '../../../src/store/index.ts'
import { StreamFixture } from './fixture.ts'

const bill = 'x'.repeat(20_000)
const write = ({ txn }: Context) => txn().then(put('bill', bill)).commit()
const wrap = (cause: unknown): never => {
  throw new Error('cannot bill', { cause })
}

test.each<[string, (context: Context, app: App) => Promise<unknown>]>([
  ['from its transaction', write],
  [
    'as a cause',
    (context) => write(context).catch((error: unknown) => wrap(new AggregateError([error], 'all failed'))),
  ],
  ['through a call', (_, app) => app.call('billing', 'charge', {})],
  ['through a call with a key', (_, app) => app.call('billing', 'charge', {}, { idempotencyKey: 'k' })],
])('NoSpace %s uses up no attempt of an event', async (_how, handle) => {
  const fixture = await StreamFixture.begin()
  const { app, client, pause } = await fixture.startApp({ name: 'billing' })
  app.handle({ charge: async () => void (await client.store.put('bill', bill).catch(wrap)) })
  await fixture.answer(app.start())
  const stream = app.stream('s', { partitions: 1 })
  const consumer = stream.consume('g', (_, context) => pause(500).then(() => handle(context, app)), {
    from: 'earliest',
    attempts: 1,
  })
  await fixture.answer(consumer.ready())
  await fixture.world.run(2_000)
  await fixture.answer(stream.append('x'))
  await fixture.answer(client.admin.configure({ quotaBytes: 1 }))
  await fixture.world.run(15_000)
  await fixture.answer(client.admin.configure({ quotaBytes: 0 }))
  await fixture.world.run(5_000)
  expect(fixture.metrics.get('nitrostate_stream_dead_letters_total')).toBeUndefined()
  expect((await fixture.answer(client.store.get('bill')))?.text()).toBe(bill)
  expect(fixture.log.join()).toContain('held up, and tries again: the quota')
})

test('restarts during the wait for room bury no event, even after a crash', async () => {
  const fixture = await StreamFixture.begin()
  const { app, client } = await fixture.startApp()
  await fixture.answer(app.stream('s', { partitions: 1 }).append('x'))
  await fixture.answer(client.admin.configure({ quotaBytes: 10_000 }))
  const consume = (by: App) =>
    by.stream('s').consume('g', (_, context) => write(context), { from: 'earliest', ttlMs: 2_000, attempts: 1 })
  const doomed = await fixture.startApp()
  consume(doomed.app)
  await fixture.world.run(1_000)
  doomed.process.kill()
  for (let restarts = 0; restarts < 5; restarts++) {
    const consumer = consume(app)
    await fixture.world.run(5_000)
    await fixture.answer(consumer.close())
  }
  consume(app)
  await fixture.answer(client.admin.configure({ quotaBytes: 0 }))
  await fixture.world.run(5_000)
  expect((await fixture.answer(client.store.get('bill')))?.text()).toBe(bill)
})

test.each(['partition', 'key'] as const)(
  'a handler is not repeated until there is room, in the order by %s',
  async (order) => {
    const fixture = await StreamFixture.begin()
    const { app, client } = await fixture.startApp()
    const stream = app.stream('s', { partitions: 1 })
    await fixture.answer(stream.append('x', { key: 'k' }))
    await fixture.answer(client.admin.configure({ quotaBytes: 10_000 }))
    let runs = 0
    // The first failure lets the key wait.
    stream.consume('g', (_, context) => (++runs === 1 ? wrap('down') : write(context)), {
      from: 'earliest',
      attempts: 2,
      order,
    })
    await fixture.world.run(20_000)
    expect(runs).toBe(2)
    await fixture.answer(client.admin.configure({ quotaBytes: 0 }))
    await fixture.world.run(6_000)
    expect([runs, (await fixture.answer(client.store.get('bill')))?.text()]).toEqual([3, bill])
  },
)

test('a group works off its backlog at the quota, also past an event that keeps failing', async () => {
  const fixture = await StreamFixture.begin()
  const { app, client } = await fixture.startApp()
  const stream = app.stream('s', { partitions: 1 })
  await fixture.answer(stream.append(['a', 'failing', 'b']))
  await fixture.answer(client.admin.configure({ quotaBytes: 1, quotaKeys: 1 }))
  const handled: unknown[] = []
  stream.consume('g', ({ value }) => (value === 'failing' ? wrap('down') : handled.push(value)), {
    from: 'earliest',
    attempts: 1,
  })
  await fixture.world.run(5_000)
  expect([handled, fixture.metrics.get('nitrostate_stream_dead_letters_total')]).toEqual([['a', 'b'], 1])
})
