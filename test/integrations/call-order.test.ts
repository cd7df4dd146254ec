import { Keyv } from 'keyv'
import { Keyv as Keyv6 } from 'keyv6'
import { expect, test, vi } from 'vitest'
import { timeOf } from '../../src/store/index.ts'
import { CallOrder, type Perform } from '../../src/integrations/call-order.ts'
import { keyvStore, rateLimitStore, sessionStore } from '../../src/integrations/index.ts'
import { cluster } from '../simulator/cluster/cluster.ts'
import { captureWarnings } from '../support/warnings.ts'

async function begin(size = 1) {
  const world = cluster(size, { seed: 1 })
  world.startAll()
  await world.until(() => world.converged(), 10_000)
  const { store } = world.node(world.names[0])
  const turns: string[] = []
  const put: Perform<string, void> = async (key, calls) => {
    turns.push(calls.map(({ input }) => input).join(''))
    await store.put(key, calls.at(-1).input)
    for (const call of calls) call.resolve()
  }
  const outcome = (call: Promise<unknown>) =>
    world.answer(
      call.then(
        () => 'ok',
        (error) => `${error.code} ${error.executed}`,
      ),
      60_000,
    )
  return { world, store, turns, put, outcome }
}

test('the calls that arrive during a turn share the next, also those of another store object', async () => {
  const { world, store, turns, put } = await begin()
  const calls = Array.from('abcd', (value) => new CallOrder(store).run('k', value, put))
  await world.answer(Promise.all([...calls, new CallOrder(store).run('other', 'x', put)]), 1_000)
  expect(turns).toEqual(['a', 'x', 'bcd'])
})

test('exclusive work stands between earlier and later calls on its prefix, even if it fails, and holds up no other key', async () => {
  const { world, store, turns, put } = await begin()
  const order = new CallOrder(store)
  const clear = (name: string) => async () => {
    await store.deleteRange({ prefix: 'a/' })
    turns.push(name)
    throw new Error('refused')
  }
  const calls = [
    order.run('a/1', 'a', put),
    order.run('a/1', 'b', put),
    order.exclusive('a/', clear('first')),
    order.run('a/1', 'c', put),
    order.exclusive('a/', clear('second')),
    order.run('a/2', 'd', put),
    order.run('b/1', 'x', put),
    order.settled('a/').then(async () => turns.push(`${(await store.range({ prefix: 'a/' })).count} left`)),
  ]
  await world.answer(Promise.allSettled(calls), 1_000)
  expect(turns).toEqual(['a', 'x', 'b', 'first', 'c', 'second', 'd', '1 left'])
})

test('in an outage the timeouts of waiting calls do not add up', async () => {
  const { world, store, put, outcome } = await begin(3)
  const order = new CallOrder(store)
  for (const name of world.names.slice(1)) world.crash(name)
  const beganMs = timeOf(store).clock.monotonicMs()
  const calls = Array.from('abc', (value) => order.run('k', value, (key, turn) => put(key, turn)))
  await outcome(Promise.allSettled(calls))
  expect(timeOf(store).clock.monotonicMs() - beganMs).toBeLessThan(11_000)
  expect(await outcome(calls[2])).toBe('Timeout no')
})

test('with timeoutMs a call fails in time, then at once, and soon works again without being undone', async () => {
  const { world, store, turns, put, outcome } = await begin(3)
  const order = new CallOrder(store, 200)
  expect(await outcome(order.run('k', 'a', put))).toBe('ok')
  for (const name of world.names.slice(1)) world.crash(name)
  const beganMs = timeOf(store).clock.monotonicMs()
  const [sent, waiting] = [order.run('k', 'b', put), order.run('k', 'c', put)]
  await outcome(Promise.allSettled([sent, waiting]))
  expect([await outcome(sent), await outcome(waiting)]).toEqual(['Timeout maybe', 'Timeout no'])
  expect(await outcome(order.run('other', 'd', put))).toBe('Unavailable no')
  expect(await outcome(order.exclusive('k', async () => {}))).toBe('Unavailable no')
  expect(timeOf(store).clock.monotonicMs() - beganMs).toBeLessThan(250)

  await world.clock.advance(25_000)
  expect(await outcome(order.run('k', 'e', put))).toBe('Unavailable no')
  world.start(world.names[1])
  await world.answer(store.put('back', ''), 10_000)
  await world.clock.advance(250)
  expect(await outcome(order.run('k', 'f', put))).toBe('ok')
  expect(turns).toEqual(['a', 'b', 'f'])
})

test('a call that timed out keeps its turn, and a slow call is no outage', async () => {
  const { world, store, put, outcome } = await begin()
  const order = new CallOrder(store, 200)
  const slow: Perform<string, void> = async (key, calls) => {
    await new Promise<void>((resolve) => timeOf(store).scheduler.after(300, resolve))
    await put(key, calls)
  }
  expect(await outcome(order.run('k', 'early', slow))).toBe('Timeout maybe')
  expect(await outcome(order.run('k', 'late', put))).toBe('ok')
  await world.clock.advance(1_000)
  expect((await world.answer(store.get('k'), 1_000)).text()).toBe('late')
})

test.each([0, -1, NaN, Infinity])('a timeoutMs of %d is refused', async (timeoutMs) => {
  const { store } = await begin()
  expect(() => new CallOrder(store, timeoutMs)).toThrow('it must be above 0')
})

test('the number of waiting calls is bounded, and idle keys still work', async () => {
  const { store, put, outcome } = await begin()
  const order = new CallOrder(store)
  const stuck = () => new Promise<void>(() => {})
  for (let count = 0; count <= 65_536; count++) void order.run('k', '', stuck).catch(() => {})
  expect(await outcome(order.run('k', '', stuck))).toBe('Overloaded no')
  expect(await outcome(order.run('other', '', put))).toBe('ok')
})

test('many clears among other calls do not multiply those that wait', async () => {
  const { world, store } = await begin()
  const order = new CallOrder(store)
  const done: number[] = []
  const note: Perform<number, void> = async (_, [call]) => call.resolve(void done.push(call.input))
  const numbers = Array.from({ length: 1_000 }, (_, at) => at)
  const calls = numbers.map((at) =>
    at % 2 === 0 ? order.exclusive('a/', async () => done.push(at)) : order.run(`a/${at}`, at, note),
  )
  await world.answer(Promise.all(calls), 1_000)
  expect(done).toEqual(numbers)
})

test('a proxy of a store shares its turns', async () => {
  const { world, store, turns, put } = await begin()
  const calls = Array.from('abc', (value) => new CallOrder(new Proxy(store, {})).run('k', value, put))
  await world.answer(Promise.all(calls), 1_000)
  expect(turns).toEqual(['a', 'bc'])
})

test.each(['node', 'client'])('a %s that closes carries out the calls that were not awaited', async (kind) => {
  const { world, store } = await begin(3)
  const closing = kind === 'node' ? world.node('n2') : await world.answer(world.client('web').connect())
  const [cache, sessions] = [new Keyv(keyvStore(closing.store, { maxBytes: Infinity })), sessionStore(closing.store)]
  void sessions.set('ada', { cookie: {} })
  void sessions.destroy('ada')
  for (const value of [1, 2, 3]) void cache.set('k', value, 60_000)
  await world.answer(closing.close())
  expect(await world.answer(sessionStore(store).get('ada'))).toBeNull()
  expect(await world.answer(new Keyv(keyvStore(store, { maxBytes: Infinity })).get('k'))).toBe(3)
})

test.each([
  ['node', 5, Keyv],
  ['client', 5, Keyv],
  ['node', 6, Keyv6],
  ['client', 6, Keyv6],
])('a %s that closes while idle carries out the calls that Keyv %i has not passed on yet', async (kind, _, Cache) => {
  const { world, store } = await begin(3)
  const closing = kind === 'node' ? world.node('n2') : await world.answer(world.client('web').connect())
  const cache = new Cache(keyvStore(closing.store, { maxBytes: Infinity }))
  for (const value of [1, 2, 3]) void cache.set('k', value, 60_000)
  await world.answer(closing.close())
  expect(await world.answer(new Cache(keyvStore(store, { maxBytes: Infinity })).get('k'))).toBe(3)
})

test.each(['node', 'client'])('the stores leave no timer when their %s has closed', async (kind) => {
  const { world } = await begin()
  const closing = kind === 'node' ? world.node('n1') : await world.answer(world.client('web').connect())
  const limiter = rateLimitStore(closing.store, { refuseLocally: true })
  limiter.init({ windowMs: 600_000, limit: 1 })
  await world.answer(keyvStore(closing.store, { maxBytes: 1e6 }).set('k', 'v'))
  const { scheduler } = timeOf(closing.store)
  const after = scheduler.after.bind(scheduler)
  const fired = vi.fn()
  using _timers = vi.spyOn(scheduler, 'after').mockImplementation((ms, run) => after(ms, () => (fired(ms), run())))
  await world.run(600)
  for (let hits = 0; hits < 4; hits++) await world.answer(limiter.increment('k'))
  void new Keyv(keyvStore(closing.store, { maxBytes: 1e6 }))
  await world.answer(closing.close())
  fired.mockClear()
  await world.run(2_000)
  // One of the node's own short timers may still end.
  expect(fired.mock.calls.filter(([ms]) => ms >= 100)).toEqual([])
})

test('without a majority, a close waits only a second for such calls', async () => {
  captureWarnings()
  const { world } = await begin(3)
  const client = await world.answer(world.client('web').connect())
  for (const name of ['n1', 'n2']) world.kill(name)
  const sessions = sessionStore(client.store)
  const calls = [1, 2].map(() => sessions.get('ada').catch(({ code }) => code))
  await world.answer(client.close(), 1_500)
  expect(await world.answer(Promise.all(calls))).toEqual(['Closed', 'Closed'])
})

test('a read that shares its turn with a write misses if a write between them has failed', async () => {
  captureWarnings()
  const { world, store } = await begin()
  const cache = keyvStore(store, { maxBytes: 1e6 })
  const writes = ['a', 'b', 3].map((value) => cache.set('k', value).catch(({ code }) => code))
  expect(await world.answer(Promise.all([...writes, cache.get('k')]))).toEqual([
    true,
    true,
    'InvalidArgument',
    undefined,
  ])
})
