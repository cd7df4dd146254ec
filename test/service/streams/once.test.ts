/** A stream consumer's writes through `context.txn()` commit exactly once. Also tests the cost of a crash. */
import { expect, test } from 'vitest'
import type { Context, Event } from '../../../src/platform/service/index.ts'
import { key, put } from '../../../src/store/index.ts'
import { StreamFixture, upTo } from './fixture.ts'

const options = { from: 'earliest', ttlMs: 2_000 } as const

test('a transaction whose condition fails leaves the event to the next one; a second that would write is refused', async () => {
  const fixture = await StreamFixture.begin()
  const { app, client } = await fixture.startApp()
  const stream = app.stream('s')
  const told: unknown[] = []
  const handle = async (_: unknown, { txn }: Context): Promise<void> => {
    told.push(await txn().if(key('a').exists()).then(put('b', '')).commit())
    told.push((await fixture.world.node('n1')?.streams.status('shop/s'))?.groups[0]?.places[1]?.next)
    told.push(await txn().then(put('a', '')).commit())
    told.push(
      await txn()
        .then(put('c', ''))
        .commit()
        .catch((error: unknown) => error),
    )
    throw new Error('too late to matter')
  }
  stream.consume('g', handle, options)
  await fixture.answer(stream.append('x'))
  await fixture.world.run(2_000)
  expect(told).toMatchObject([
    { succeeded: false, results: [] },
    1,
    { succeeded: true, results: [{}] },
    { code: 'InvalidArgument' },
  ])
  expect((await fixture.answer(client.store.range({}))).entries.map((one) => one.keyText())).toContain('a')
  expect((await fixture.answer(stream.status())).groups[0]?.lag).toBe(0)
})

test.each(['its answer is lost', 'it arrives late'])('a transaction is applied once when %s', async (fault) => {
  const fixture = await StreamFixture.begin()
  const { app, process, pause } = await fixture.startApp()
  const { network } = fixture.world
  const [from, to] = fault === 'it arrives late' ? [process.name, 'n1'] : ['n1', process.name]
  const effects = app.stream('effects')
  const errors: unknown[] = []
  const handle = async ({ value }: Event<unknown>, { txn }: Context): Promise<void> => {
    if (errors.length === 0) network.delay(from, to, 500, 500)
    void pause(10).then(() => network.delay(from, to, 1, 1))
    await txn()
      .then(effects.appended(value))
      .commit({ timeoutMs: errors.length === 0 ? 100 : 5_000 })
      .catch((error: unknown) => {
        errors.push(error)
        throw error
      })
  }
  app.stream('s').consume('g', handle, { from: 'earliest' })
  await fixture.answer(app.stream('s').append(['a', 'b'], { key: 'k' }))
  await fixture.world.run(5_000)
  expect(errors).toMatchObject([{ code: 'Timeout', executed: 'maybe' }])
  expect(await fixture.values(effects)).toEqual(['a', 'b'])
})

test('a consumer that stood still while another took over writes nothing', async () => {
  const fixture = await StreamFixture.begin()
  const [slow, other] = [await fixture.startApp(), await fixture.startApp()]
  const errors: unknown[] = []
  const late = async (_: unknown, { txn }: Context): Promise<void> => {
    slow.process.pauseFor(6_000)
    await slow.pause(1)
    await txn()
      .then(slow.app.stream('effects').appended('slow'))
      .commit()
      .catch((error: unknown) => errors.push(error))
  }
  slow.app.stream('s').consume('g', late, options)
  await fixture.answer(other.app.stream('s').append('x'))
  await fixture.until(() => slow.process.paused)
  const effects = other.app.stream('effects')
  other.app.stream('s').consume('g', (_, { txn }) => txn().then(effects.appended('other')).commit(), options)
  await fixture.world.run(10_000)
  expect([await fixture.values(effects), errors]).toMatchObject([['other'], [{ code: 'LockLost' }]])
})

test('without transactions, a death repeats the events of 50 ms', async () => {
  const fixture = await StreamFixture.begin()
  const handled = new Map<number, number>()
  const agesMs: number[] = []
  let killedMs = 0
  const process = await fixture.startRestartingApp(({ app, pause }) => {
    const handle = async ({ value }: Event<number>): Promise<void> => {
      await pause(5)
      if (handled.has(value)) agesMs.push(killedMs - (handled.get(value) as number))
      handled.set(value, fixture.nowMs)
    }
    app.stream<number>('s', { partitions: 2 }).consume('g', handle, options)
  })
  await fixture.answer((await fixture.startApp()).app.stream('s', { partitions: 2 }).append(upTo(200)))
  await fixture.until(() => handled.size >= 112)
  killedMs = fixture.nowMs
  void fixture.kill(process)
  await fixture.until(() => handled.size === 200)
  expect(agesMs.length).toBeGreaterThan(0)
  expect(Math.max(...agesMs)).toBeLessThanOrEqual(50)
})

test('an event that ends its process is buried after five attempts, and the slow one beside it is not', async () => {
  const fixture = await StreamFixture.begin()
  const { app } = await fixture.startApp()
  await fixture.answer(app.stream('s', { partitions: 2 }).append(['killer', 'slow', 'next', 'next']))
  const seen: unknown[] = []
  let deaths = 0
  await fixture.startRestartingApp(({ app: own, process, pause }) => {
    const handle = async ({ value }: Event<unknown>): Promise<void> => {
      await pause(value === 'slow' ? 500 : 50)
      if (value === 'killer' && ++deaths > 0) await fixture.kill(process)
      seen.push(value)
    }
    own.stream('s').consume('g', handle, options)
  })
  await fixture.until(() => seen.filter((one) => one === 'next').length >= 2 && deaths >= 5)
  await fixture.world.run(10_000)
  expect([deaths, seen.includes('slow')]).toEqual([5, true])
  expect(await fixture.read(app.stream('s.dead.g'))).toMatchObject([{ value: 'killer', burial: { attempts: 5 } }])
})

test.each([
  ['one that crashes after a long time', 1, 15_000, 30_000],
  ['a series that crash at once', 6, 50, 12_000],
])('a slow event is not buried beside %s', async (_what, killers, killerMs, slowMs) => {
  const fixture = await StreamFixture.begin()
  const { app } = await fixture.startApp()
  await fixture.answer(app.stream('good', { partitions: 1 }).append('slow'))
  await fixture.answer(app.stream('bad', { partitions: 1 }).append(Array(killers).fill('killer')))
  let isHandled = false
  await fixture.startRestartingApp(({ app: own, process, pause }) => {
    own.stream('good').consume('g', () => pause(slowMs).then(() => (isHandled = true)), options)
    own.stream('bad').consume('g', () => pause(killerMs).then(() => fixture.kill(process)), options)
  })
  await fixture.until(() => isHandled && fixture.log.some((line) => line.includes('bad.dead.g')), 240_000)
  expect(await fixture.read(app.stream('good.dead.g'))).toEqual([])
})

test("a consumer that another event's last attempt holds back closes at once, and keeps its event", async () => {
  const fixture = await StreamFixture.begin()
  const { app } = await fixture.startApp()
  await fixture.answer(app.stream('bad', { partitions: 1 }).append('killer'))
  let [attempts, handled, latest] = [0, 0, undefined]
  await fixture.startRestartingApp((instance) => {
    latest = instance
    const handle = () => (++attempts < 5 ? fixture.kill(instance.process) : instance.pause(100_000))
    instance.app.stream('bad').consume('g', handle, options)
  })
  await fixture.until(() => attempts === 5, 240_000)
  await fixture.answer(app.stream('good', { partitions: 1 }).append('waits'))
  const consumer = latest.app.stream('good').consume('g', () => handled++, options)
  await fixture.answer(latest.pause(5_000))
  let isClosed = false
  void consumer.close().then(() => (isClosed = true))
  await fixture.until(() => isClosed, 2_000)
  expect(handled).toBe(0)
  app.stream('good').consume('g', () => handled++, options)
  await fixture.until(() => handled === 1)
})
