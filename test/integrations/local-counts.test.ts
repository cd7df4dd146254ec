import { RateLimiterRedis } from 'rate-limiter-flexible'
import { describe, expect, test, vi } from 'vitest'
import { CallOrder } from '../../src/integrations/call-order.ts'
import { Counters } from '../../src/integrations/counters.ts'
import { flexibleRateLimiter, rateLimitStore, throttlerStorage } from '../../src/integrations/index.ts'
import { KeySpace } from '../../src/integrations/key-space.ts'
import { LocalCounts } from '../../src/integrations/local-counts.ts'
import { captureWarnings } from '../support/warnings.ts'
import { limiterWorld, times } from './limiter-world.ts'

async function begin(limit: unknown, options: object, { size = 1, windowMs = 600_000 } = {}) {
  const parts = await limiterWorld(size)
  const replica = (store = parts.store) => {
    const limiter = rateLimitStore(store, { prefix: 'rate-limits/', ...options })
    limiter.init({ windowMs, limit })
    const increment = async (key = 'k') => (await limiter.increment(key)).totalHits
    return { limiter, increment, hit: (key = 'k') => parts.answer(increment(key)) }
  }
  const stored = async () => (await parts.answer(replica().limiter.get('k')))?.totalHits
  return { ...parts, ...replica(), replica, stored }
}

/** Gives the result of `consume`, whether the hit is admitted or refused. */
function consumer(store, options: object, settings: object) {
  const limiter = new (flexibleRateLimiter(store, { base: RateLimiterRedis, ...options }))({
    keyPrefix: 'logins',
    ...settings,
  })
  return () => limiter.consume('k').catch((refusal) => refusal)
}

describe('by default', () => {
  test('hits and decrements on a busy key share a write, and keep their order with resets', async () => {
    const { limiter, increment, answer, revision } = await begin(5, {})
    const before = await revision()
    const calls = [increment(), increment(), ...[1, 2, 3].map(() => limiter.decrement('k')), increment(), increment()]
    expect((await answer(Promise.all(calls))).filter(Boolean)).toEqual([1, 2, 1, 2])
    expect(await revision()).toBe(before + 2)
    const later = [increment(), limiter.resetKey('k'), increment(), increment(), limiter.resetAll(), increment()]
    expect((await answer(Promise.all(later))).filter(Boolean)).toEqual([3, 1, 2, 1])
  })

  test('a limit that is a function stays exact', async () => {
    const { hit, revision } = await begin(() => 1, { refuseLocally: true })
    const before = await revision()
    await times(4, () => hit())
    expect(await revision()).toBe(before + 4)
  })

  test.each(['refuseLocally', 'countInBackground'])('the storage for NestJS does not take %s', (option) => {
    expect(() => throttlerStorage({ txn() {} }, { [option]: true })).toThrow('no such option')
  })
})

describe('refuseLocally', () => {
  const options = { refuseLocally: true }

  test('a flood takes two writes a second, and every hit is counted', async () => {
    const { hit, increment, pass, revision, stored } = await begin(2, options)
    const before = await revision()
    await times(2, () => hit())
    for (let tenth = 0; tenth < 20; tenth++) {
      expect(await hit()).toBe(3 + 50 * tenth)
      await times(49, () => increment())
      await pass(100)
    }
    await pass(1_100)
    expect((await revision()) - before).toBeLessThanOrEqual(2 + 4)
    expect(await stored()).toBe(1_002)
  })

  test('a flood that skipFailedRequests takes back writes nothing', async () => {
    const { limiter, hit, answer, pass, revision } = await begin(1, options)
    await hit()
    const before = await revision()
    for (let round = 0; round < 3; round++) {
      expect(await hit()).toBe(2)
      await answer(limiter.decrement('k'))
    }
    await pass(1_100)
    expect(await revision()).toBe(before)
  })

  test.each(['decrement', 'resetKey', 'resetAll'])(
    'its own %s acts at once, even on a hit under way',
    async (method) => {
      const { limiter, increment, hit, answer } = await begin(1, options)
      await answer(Promise.all([increment(), limiter[method]('k')]))
      expect(await hit()).toBe(1)
      await answer(limiter[method]('k'))
      expect(await hit()).toBe(1)
    },
  )

  test('a reset by another process shows within a second, and the batch does not undo it', async () => {
    const { hit, replica, answer, pass, stored } = await begin(2, options)
    await times(5, () => hit())
    await answer(replica().limiter.resetKey('k'))
    expect([await replica().hit(), await hit()]).toEqual([1, 6])
    await pass(1_100)
    expect([await stored(), await hit()]).toEqual([1, 2])
  })

  test('a refusal ends with its window, and its hits do not reach the next', async () => {
    const { hit, pass } = await begin(1, options, { windowMs: 1_500 })
    await hit()
    await pass(1_100)
    expect(await times(3, () => hit())).toEqual([2, 3, 4])
    await pass(500)
    expect(await hit()).toBe(1)
    await pass(1_000)
    expect(await hit()).toBe(2)
  })

  test.each([1, 60])('blockDuration holds, with a window of %i s', async (duration) => {
    const { store, answer, pass } = await limiterWorld()
    const [one, other] = [options, {}].map((given) => consumer(store, given, { points: 1, duration, blockDuration: 3 }))
    const isBlocked = async (consume: typeof one) => (await answer(consume())).consumedPoints > 1
    await times(5, () => isBlocked(one))
    await pass(2_500)
    expect([await isBlocked(other), await isBlocked(one), await isBlocked(one)]).toEqual([true, true, true])
    await pass(600)
    expect(await isBlocked(one)).toBe(false)
  })

  test('memory is bounded, and a caller whose hits are unsent stays', async () => {
    const { store, answer, pass } = await limiterWorld()
    const space = new KeySpace(store, 'p')
    const counters = new Counters(new CallOrder(store), space, 60_000)
    const local = new LocalCounts(space.time, options, 2)
    using adds = vi.spyOn(store, 'add')
    const asked = async (names: string) => {
      for (const name of names) await answer(Promise.resolve(local.hit(counters.of(name), 1, { most: 1 })))
      return adds.mock.calls
        .splice(0)
        .map(([key]) => key.at(-1))
        .join('')
    }
    expect(await asked('aabbccab')).toBe('abcc')
    await pass(1_100)
    expect(await asked('ccddcd')).toBe('cd')
  })
})

describe('countInBackground', () => {
  const options = { refuseLocally: true, countInBackground: true }

  test('hits far below the limit wait for nothing, and one process admits exactly the limit', async () => {
    const { hit, increment, answer, pass, stored } = await begin(100, options)
    await hit()
    expect(await times(10, () => increment())).toEqual([2, 3, 4, 5, 6, 7, 8, 9, 10, 11])
    await pass(150)
    expect(await stored()).toBe(11)
    const burst = await answer(Promise.all(Array.from({ length: 200 }, () => increment())))
    expect(burst.filter((hits) => hits <= 100)).toHaveLength(89)
  })

  test('a limit below 50 stays exact', async () => {
    const { hit, stored } = await begin(49, options)
    await times(3, () => hit())
    expect(await stored()).toBe(3)
  })

  test('a reset drops the hits that have not been sent', async () => {
    const { limiter, hit, answer, pass, stored } = await begin(100, options)
    await times(3, () => hit())
    await answer(limiter.resetKey('k'))
    await pass(200)
    expect(await stored()).toBeUndefined()
  })

  test('a batch that passes the limit begins the block', async () => {
    const { store, answer, pass } = await limiterWorld()
    const settings = { points: 50, duration: 60, blockDuration: 500 }
    const [one, other] = [options, {}].map((given) => consumer(store, given, settings))
    await answer(one())
    await answer(Promise.all(Array.from({ length: 48 }, () => other())))
    await times(3, () => one())
    await pass(200)
    const { consumedPoints, msBeforeNext } = await answer(other())
    expect([consumedPoints, Math.ceil(msBeforeNext / 1000)]).toEqual([53, 500])
  })

  test('each process, restart and outage admits at most a tenth too much', async () => {
    const warnings = captureWarnings()
    const { world, stores, replica, answer, pass } = await begin(100, { ...options, timeoutMs: 400 }, { size: 3 })
    let admitted = 0
    const flood = async ({ increment }, count: number) => {
      const hits = await answer(Promise.all(Array.from({ length: count }, () => increment().catch(() => Infinity))))
      admitted += hits.filter((one) => one <= 100).length
    }
    const [a, b, c] = stores.map((store) => replica(store))
    for (const one of [a, b, c]) await flood(one, 1)

    // The first process ends before its batch.
    await flood(a, 10)
    world.crash(world.names[0])
    // The second loses the majority, and then fails at once.
    world.partition([world.names[1]], [world.names[2]])
    for (let round = 0; round < 3; round++) await flood(b, 30).then(() => pass(500))
    expect(admitted).toBe(3 + 10 + 10)
    await expect(b.increment()).rejects.toMatchObject({ code: 'Unavailable' })
    world.heal()
    world.start(world.names[0])
    await world.until(() => world.converged(), 20_000)
    await pass(2_000)

    // Each learns a low count, and then one uses up the limit.
    const all = [replica(world.node(world.names[0]).store), b, c]
    for (const one of all) await flood(one, 1).then(() => pass(150))
    for (let round = 0; round < 3; round++) for (const one of all) await flood(one, 150).then(() => pass(400))
    expect(admitted).toBeGreaterThan(100 + 20)
    expect(admitted).toBeLessThanOrEqual(100 + 10 * (3 + 1 + 1))
    warnings()
  })
})
