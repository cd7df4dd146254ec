import { promisify } from 'node:util'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { systemClock } from '../../base/index.ts'
import { openNode } from '../../src/index.ts'
import { keyvStore, rateLimitStore, sessionStore, throttlerStorage } from '../../src/integrations/index.ts'
import { cluster } from '../simulator/cluster/cluster.ts'

const minute = 60_000

/** Unlike the stores of `world.ts`, this one is not wrapped, so its clock can be found. */
async function simulatedStore() {
  const world = cluster(1, { seed: 7 })
  world.startAll()
  await world.until(() => world.converged(), 10_000)
  const { store } = await world.answer(world.client('web').connect())
  const answer = (promise) => world.answer<never>(promise)
  const call = (target, method, ...args) => answer(promisify(target[method])(...args))
  return { store, answer, call, advance: (ms) => world.clock.advance(ms) }
}

describe('under virtual time', () => {
  test.each([
    ['no expiry', () => ({})],
    ['an expiry by Date', () => ({ originalMaxAge: 3 * minute, expires: new Date(systemClock.wallMs() + 3 * minute) })],
  ])('a session whose cookie has %s lasts while it is touched, and then ends', async (_, cookie) => {
    const { store, call, advance } = await simulatedStore()
    const sessions = sessionStore(store, { ttlMs: 3 * minute })
    await call(sessions, 'set', 'id', { user: 'ada', cookie: cookie() })
    for (let visit = 0; visit < 3; visit++) {
      await advance(2 * minute)
      const session = await call(sessions, 'get', 'id')
      expect(session).toMatchObject({ user: 'ada' })
      await call(sessions, 'touch', 'id', session)
    }
    await advance(3 * minute + 1_000)
    expect(await call(sessions, 'get', 'id')).toBeNull()
  })

  test('a cached value ends at its deadline, before its lease', async () => {
    const { store, answer, advance } = await simulatedStore()
    const cache = keyvStore(store, { maxBytes: Infinity })
    await answer(cache.set('a', 'tea', 300))
    expect(await answer(cache.get('a'))).toBe('tea')
    await advance(300)
    expect(await answer(cache.get('a'))).toBeUndefined()
  })

  test('a short window and its block end', async () => {
    const { store, answer, advance } = await simulatedStore()
    const throttler = throttlerStorage(store)
    const hit = () => answer(throttler.increment('ada', 900, 1, 5_000, 'default'))
    await hit()
    expect(await hit()).toMatchObject({ totalHits: 2, isBlocked: true })
    await advance(4_000)
    expect(await hit()).toMatchObject({ isBlocked: true, timeToBlockExpire: 1 })
    await advance(1_000)
    expect(await hit()).toMatchObject({ totalHits: 1, isBlocked: false })
  })

  test('the end of a window is told by Date, with which the limiter compares it', async () => {
    const { store, answer } = await simulatedStore()
    const limiter = rateLimitStore(store)
    limiter.init({ windowMs: minute })
    using _ = vi.spyOn(systemClock, 'wallMs').mockReturnValue(1_900_000_000_000)
    expect(await answer(limiter.increment('ada'))).toEqual({ totalHits: 1, resetTime: new Date(1_900_000_060_000) })
  })
})

describe('a test that fakes Date', () => {
  async function realStore() {
    const node = await openNode()
    onTestFinished(() => node.close())
    return { store: node.store, answer: (promise) => promise }
  }

  test.each([
    ['a real node', realStore],
    ['a simulated cluster', simulatedStore],
  ])('ends sessions and cached values on %s', async (_, open) => {
    const { store, answer } = await open()
    const [sessions, cache] = [sessionStore(store), keyvStore(store, { maxBytes: Infinity })]
    const read = async () => [await answer(promisify(sessions.get)('id')), await answer(cache.get('a'))]
    vi.setSystemTime(1_900_000_000_000)
    onTestFinished(() => void vi.useRealTimers())
    await answer(promisify(sessions.set)('id', { cookie: { expires: new Date(1_900_000_600_000) } }))
    await answer(cache.set('a', 'tea', 10 * minute))
    vi.setSystemTime(1_900_000_599_999)
    expect(await read()).toEqual([{ cookie: expect.anything() }, 'tea'])
    vi.setSystemTime(1_900_000_600_000)
    expect(await read()).toEqual([null, undefined])
  })
})
