import express from 'express'
import { rateLimit } from 'express-rate-limit'
import { describe, expect, test, vi } from 'vitest'
import { rateLimitStore } from '../../src/integrations/index.ts'
import { begin, serve } from './world.ts'

const named = { prefix: 'limits/' }
const limited = (...limiters) => serve(express().use(...limiters, (_, response) => response.end()))

function counting(store, windowMs = 5_000) {
  const counters = rateLimitStore(store, named)
  rateLimit({ windowMs, store: counters })
  return { counters, hit: async (key = 'k') => (await counters.increment(key)).totalHits }
}

test('a limit of 100 admits exactly 100 on three replicas, with at most one command for each request', async () => {
  const { stores, calls } = await begin(3)
  const replicas = await Promise.all(
    stores.map((store) => limited(rateLimit({ limit: 100, store: rateLimitStore(store) }))),
  )
  const responses = await Promise.all(Array.from({ length: 130 }, (_, at) => replicas[at % 3]()))
  expect([200, 429].map((code) => responses.filter(({ status }) => status === code).length)).toEqual([100, 30])
  expect([...new Set(calls)]).toEqual(['add'])
  expect(calls.length).toBeLessThanOrEqual(130)
})

test('different limiters on one route count apart, and the library has no complaint', async () => {
  const { store } = await begin()
  const logger = { error: vi.fn(), warn: vi.fn() }
  const limits = [{ limit: 3 }, { limit: 2 }, { limit: 2, windowMs: 9_000 }]
  const send = await limited(
    ...limits.map((limit) => rateLimit({ ...limit, logger, store: rateLimitStore(store, named) })),
    rateLimit({ limit: 2, logger, store: rateLimitStore(store, { prefix: 'other' }) }),
  )
  for (const status of [200, 200, 429]) expect((await send()).status).toBe(status)
  expect([...logger.error.mock.calls, ...logger.warn.mock.calls]).toEqual([])
})

// envoyproxy/ratelimit#595
test('later hits and decrements do not prolong a window', async () => {
  const { store, pass } = await begin()
  const { counters, hit } = counting(store)
  await hit()
  await pass(3_000)
  await hit()
  await counters.decrement('k')
  const { totalHits, resetTime } = await counters.get('k')
  expect([totalHits, Math.round((resetTime.getTime() - vi.getMockedSystemTime().getTime()) / 1000)]).toEqual([1, 2])
  await pass(2_100)
  expect(await hit()).toBe(1)
})

// rhinobase/hono-rate-limiter#67, scttcper/koa-simple-ratelimit#34
test('a decrement after the window creates no key, and concurrent ones give no credit', async () => {
  const { store, pass, keyCount } = await begin()
  const { counters, hit } = counting(store)
  await hit()
  await pass(7_000)
  await counters.decrement('k')
  expect([await counters.get('k'), await keyCount()]).toEqual([undefined, 0])
  await hit()
  await Promise.all([1, 2, 3].map(() => counters.decrement('k')))
  expect([await hit(), await hit()]).toEqual([1, 2])
})

test('a window may be shorter than the shortest lease, or longer than the longest', async () => {
  const { store, pass, keyCount } = await begin()
  const [short, long] = [counting(store, 200), counting(store, 1e13)]
  expect([await short.hit(), await short.hit(), await long.hit()]).toEqual([1, 2, 1])
  await pass(250)
  expect(await short.counters.increment('k')).toEqual({
    totalHits: 1,
    resetTime: new Date(vi.getMockedSystemTime().getTime() + 150),
  })
  await pass(3_000)
  expect([await keyCount(), await long.hit()]).toEqual([1, 2])
})

test('resetKey resets one caller, and resetAll all of them', async () => {
  const { counters, hit } = counting((await begin()).store)
  const hitAll = () => Promise.all(['', 7, 'k'.repeat(9_000)].map((key) => hit(key)))
  await hitAll()
  await counters.resetKey('')
  expect(await hitAll()).toEqual([1, 2, 2])
  await counters.resetAll()
  expect(await hitAll()).toEqual([1, 1, 1])
})

test('a store needs a valid window', async () => {
  const { store } = await begin()
  await expect(rateLimitStore(store).increment('k')).rejects.toThrow('no window')
  expect(() => rateLimitStore(store, named).init({ windowMs: NaN })).toThrow('0 or more')
})

// express-rate-limit/express-rate-limit#395
test('a node refuses a second store without a prefix, and the first keeps its keys', async () => {
  const { stores, store } = await begin(3)
  const logins = rateLimitStore(store)
  expect(() => rateLimitStore(store)).toThrow('give each further one its own')
  const others = [rateLimitStore(store, { prefix: 'rate-limits/reset/' }), rateLimitStore(stores[1])]
  const hits = []
  for (const counters of [logins, ...others]) {
    rateLimit({ windowMs: 5_000, limit: 5, store: counters })
    hits.push((await counters.increment('k')).totalHits)
  }
  expect([hits, logins.prefix]).toEqual([[1, 1, 2], 'rate-limits/=5-in-5000/='])
})

test('a module that is loaded again is told to give its store a prefix, with which it keeps its counts', async () => {
  const { store } = await begin()
  const load = (options) => {
    const counters = rateLimitStore(store, options)
    rateLimit({ windowMs: 5_000, limit: 5, store: counters })
    return counters.increment('k')
  }
  await load({})
  expect(() => load({})).toThrow('as by hot reload or in tests, give that one a prefix too')
  await load({ prefix: 'rate-limits/' })
  expect((await load({ prefix: 'rate-limits/' })).totalHits).toBe(3)
})

// express-rate-limit/rate-limit-redis#171
test.each([{}, { limit: 9 }, { windowMs: 1 }])(
  'a second limiter with %o cannot be created on a store',
  async (other) => {
    const counters = rateLimitStore((await begin()).store)
    const copy = { ...counters }
    rateLimit({ store: counters })
    expect(() => rateLimit({ ...other, store: counters })).toThrow('once for each')
    expect(() => copy.init({ windowMs: 1 })).toThrow('once for each')
    expect(() => JSON.stringify(counters)).not.toThrow()
    expect((await counters.increment('k')).totalHits).toBe(1)
  },
)

const slowDown = { limit: 0, requestPropertyName: 'slowDown' }

/** What each library passes to `init`. */
describe.each([
  ['express-rate-limit 6', (max) => ({ max })],
  ['a limit that is a string', (limit) => ({ limit: `${limit}` })],
  ['express-slow-down 2', (delayAfter) => ({ ...slowDown, delayAfter })],
  ['express-slow-down 3', (limit) => ({ ...slowDown, handler: async (request) => (request.slowDown.limit = limit) })],
])('with %s', (_, optionsOf) => {
  const init = (counters, limit) => (counters.init({ windowMs: 5_000, ...optionsOf(limit) }), counters)

  test('only limiters with the same limit count together', async () => {
    const { store } = await begin()
    const hits = []
    for (const limit of [100, 5, 100])
      hits.push((await init(rateLimitStore(store, named), limit).increment('k')).totalHits)
    expect(hits).toEqual([1, 1, 2])
  })
})

test.each([
  ['express-rate-limit', { limit: () => 5 }, 'some'],
  ['express-slow-down', { ...slowDown, handler: async (request) => request.user.plan }, '0'],
])('a limit of %s that is a function has a fixed name in the keys', async (_, options, name) => {
  const counters = rateLimitStore((await begin()).store)
  counters.init({ windowMs: 5_000, ...options })
  expect(counters.prefix).toBe(`rate-limits/=${name}-in-5000/=`)
})
