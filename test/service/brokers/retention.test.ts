/** `retainBytes` on an adapter: what is dropped, what is spared, and who is told. */
import { describe, expect, test } from 'vitest'
import { NitroError, below } from '../../../base/index.ts'
import { upTo } from '../../../src/platform/service/conformance/messaging-trial.ts'
import { FinalError } from '../../../src/platform/service/index.ts'
import { pause } from '../../../src/waiting/index.ts'
import { earliest, setUp } from './apps.ts'

const retainBytes = 100_000

function setUpJobs(seed?: number) {
  const world = setUp(seed)
  const open = (fault?, changes?) => {
    const { app, kill } = world.start(fault, changes)
    const jobs = app.stream<{ number: number; padding: Uint8Array }>('jobs', { retainBytes })
    const append = (number, options = {}, bytes = 5_000) =>
      jobs.append({ number, padding: new Uint8Array(bytes) }, options)
    const fill = async (count, bytes?) => {
      for (const number of upTo(count)) await world.time.until(append(number, { key: 'a' }, bytes))
    }
    return { app, kill, jobs, append, fill }
  }
  const stored = () => world.broker.logs.get('default/jobs')
  const size = () => stored().events.reduce((sum, { value }) => sum + value.length, 0)
  return { ...world, open, stored, size }
}

test.each(upTo(8))('a stream keeps at least retainBytes of mixed sizes while requests fail, seed %i', async (seed) => {
  const { open, time, random, size, stored } = setUpJobs(seed)
  const fault = () => (['refused', 'unanswered', { delayMs: 40 }] as const)[below(random, 40)]
  const sizes: number[] = []
  const produce = async ({ append }) => {
    for (const number of upTo(300)) {
      await append(number, {}, below(random, number % 100 < 50 ? 10_000 : 100))
      await pause(time, below(random, 40))
      if (stored().events[0].sequence > 1) sizes.push(size())
    }
  }
  await time.until(Promise.all(upTo(3).map(() => produce(open(fault)))))
  expect(sizes.length).toBeGreaterThan(700)
  expect(Math.min(...sizes)).toBeGreaterThanOrEqual(retainBytes)
  expect(Math.max(...sizes)).toBeLessThan(4 * retainBytes)
})

test('producers that append one event and close keep the stream at its size', async () => {
  const { open, time, size } = setUpJobs()
  for (const number of upTo(60)) {
    const { app, append, kill } = open()
    await time.until(append(number).then(() => app.close()))
    void kill()
  }
  expect(size()).toBeGreaterThanOrEqual(retainBytes)
  expect(size()).toBeLessThan(1.2 * retainBytes)
})

test.each([1, 3])('a burst of %i apps is trimmed although no further event follows it', async (apps) => {
  const { open, time, size } = setUpJobs()
  const burst = ({ append }) => upTo(600 / apps).map((number) => append(number))
  await time.until(Promise.all(upTo(apps).flatMap(() => burst(open()))))
  await time.pass(2_000)
  expect(size()).toBeGreaterThanOrEqual(retainBytes)
  expect(size()).toBeLessThanOrEqual(2 * retainBytes)
})

test('the sizes of events that a restore has lost do not count', async () => {
  const { open, stored, time, size } = setUpJobs()
  await open().fill(21)
  const backup = structuredClone(stored())
  await open().fill(40, 20_000)
  await time.pass(1_000)
  Object.assign(stored(), backup)
  await open().fill(1)
  await time.pass(1_000)
  expect(size()).toBeGreaterThanOrEqual(retainBytes)
})

test('a broker that refuses to drop events is reported', async () => {
  const { open, log } = setUpJobs()
  await open(undefined, { trim: () => Promise.reject(new NitroError('PermissionDenied', 'no purging')) }).fill(100)
  expect(log).toEqual(["a stream has more than twice its retainBytes: its old events can't be dropped: no purging"])
})

test.each([
  ['before', 0],
  ['in the middle of', 2],
])('a group is told of events that are dropped %s its read', async (_, readCount) => {
  const { open, broker, until, log } = setUpJobs()
  await open().fill(15)
  const sound = broker.streams()
  const read = async (stream, range) => {
    const page = await sound.read(stream, range)
    if (page.events.length < 15) return page
    await sound.trim(stream, 11)
    return { ...page, events: page.events.filter(({ sequence }) => sequence <= readCount || sequence >= 11) }
  }
  const handled: number[] = []
  const warnings: number[] = []
  open(undefined, { read }).jobs.consume(
    'billing',
    ({ value }) => handled.push(value.number) && warnings.push(log.length),
    earliest,
  )
  await until(() => handled.includes(14))
  expect(handled).toEqual([...upTo(readCount), 10, 11, 12, 13, 14])
  expect(log.slice(0, warnings.at(-1))).toContainEqual(expect.stringMatching(/^retention has dropped events/))
})

test('a stopped group without jobs does not make the stream grow', async () => {
  const { open, time, size } = setUpJobs()
  const { jobs, fill } = open()
  const consumer = jobs.consume('old', () => {}, earliest)
  await time.until(consumer.ready().then(() => consumer.close()))
  await fill(200)
  expect(size()).toBeLessThan(3 * retainBytes)
})

test.each([{ order: 'key' }, { retryForMs: 600_000 }, { retainBacklog: true }])(
  'a group with %o gets the backlog of its absence, which is dropped afterwards',
  async (options) => {
    const { open, time, until, size } = setUpJobs()
    const { jobs, fill } = open()
    const consumer = jobs.consume('billing', () => {}, { ...earliest, ...options })
    await time.until(consumer.ready().then(() => consumer.close()))
    await fill(200)
    const handled: number[] = []
    jobs.consume('billing', ({ value }) => pause(time, 100).then(() => handled.push(value.number)), earliest)
    await until(() => handled.includes(199))
    expect(handled).toEqual(upTo(200))
    await until(() => size() < 2 * retainBytes)
  },
)

describe('delayed events that fall due together and exceed retainBytes', () => {
  async function schedule() {
    const world = setUpJobs()
    const { append } = world.open()
    await world.time.until(Promise.all(upTo(200).map((number) => append(number, { delayMs: 30_000 }))))
    const consume = (group: string, waitMs: (job: number) => number = () => 1) => {
      const handled: number[] = []
      const handle = async ({ value }) => {
        await pause(world.time, waitMs(value.number))
        handled.push(value.number)
      }
      world.open().jobs.consume(group, handle, earliest)
      return handled
    }
    return { ...world, consume }
  }

  test('all reach a slow group, also one that hangs for a while, and are dropped afterwards', async () => {
    const { consume, until, stored } = await schedule()
    const handled = consume('billing', (job) => (job === 50 ? 200_000 : 500))
    await until(() => handled.length === 200, 600_000)
    expect(handled.toSorted((a, b) => a - b)).toEqual(upTo(200))
    await until(() => stored().events.length < 150)
  })

  test.each(['closed', 'killed'])('wait for a group whose consumer was %s, which holds up no other', async (how) => {
    const { consume, until, open, time, log } = await schedule()
    const { jobs, kill } = open()
    const old = jobs.consume('old', () => {}, earliest)
    await time.pass(2_000)
    if (how === 'killed') void kill()
    else await time.until(old.close())
    const early = consume('billing')
    await until(() => early.length === 200, 35_000)
    await time.pass(700_000)
    expect(log.at(-1)).toMatch(/twice its retainBytes: the group old has not handled/)
    const late = consume('old')
    await until(() => late.length === 200)
    expect(late.toSorted((a, b) => a - b)).toEqual(upTo(200))
  })
})

test('the default age spares a backlog and dead letters, and drops what is handled', async () => {
  const { start, broker, time, until, read } = setUp()
  const monthMs = 30 * 86_400_000
  const before = start()
  const failing = before.orders.consume('billing', () => Promise.reject(new FinalError('no')), earliest)
  await time.until(before.orders.append(1))
  await until(() => broker.logs.get('default/orders.dead.billing')?.events.length === 1)
  await time.until(failing.close().then(() => before.orders.append(2)))
  await time.until(before.app.close())
  await time.pass(monthMs)
  const { app, orders } = start()
  await time.until(orders.append(3))
  await time.pass(1_000)
  const handled: number[] = []
  orders.consume('billing', ({ value }) => handled.push(value), earliest)
  await until(() => handled.length === 2 && broker.logs.get('default/orders').events.length === 1)
  const dead = app.stream<number>('orders.dead.billing')
  dead.consume('alerts', () => {}, earliest)
  await time.pass(30_000)
  expect(await read(dead)).toHaveLength(1)
  dead.consume('billing', () => {}, earliest)
  await until(() => broker.logs.get('default/orders.dead.billing').events.length === 0)
})

test('the default size limit spares a backlog, and a period of seven days that was set stays with the broker', async () => {
  const { start, broker, time } = setUp()
  const retainMs = 7 * 86_400_000
  const stream = start().app.stream('orders', { retainMs })
  const consumer = stream.consume('billing', () => {}, earliest)
  await time.until(consumer.ready().then(() => consumer.close()))
  const value = new Uint8Array(100_000 - 10)
  for (const _ of upTo(800)) await time.until(stream.append(value))
  await time.pass(1_000)
  const { events, settings } = broker.logs.get('default/orders')
  expect([events.length, settings.retainMs]).toEqual([800, retainMs])
})
