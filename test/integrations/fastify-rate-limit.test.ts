import rateLimit from '@fastify/rate-limit'
import fastify from 'fastify'
import { expect, onTestFinished, test, vi } from 'vitest'
import { fastifyRateLimitStore } from '../../src/integrations/index.ts'
import { limiterWorld, times } from './limiter-world.ts'

/** Time passes in the cluster only while the store is being called. */
function driven(Store, answer) {
  const wrap = (inner) => {
    const call = (method) => (key, done, windowMs, max) =>
      void answer(new Promise((resolve) => inner[method](key, (...all) => resolve(all), windowMs, max))).then((all) =>
        done(...all),
      )
    return { incr: call('incr'), read: call('read'), decr: call('decr'), child: (route) => wrap(inner.child(route)) }
  }
  return function (settings) {
    return wrap(new Store(settings))
  }
}

async function site(settings, store?) {
  const app = fastify()
  onTestFinished(() => app.close())
  await app.register(rateLimit, { max: 2, timeWindow: 60_000, ...settings, store })
  for (const path of ['/', '/other']) app.get(path, () => '')
  for (const path of ['/a', '/b'])
    app.get(path, { config: { rateLimit: { max: 1, timeWindow: '2 minutes' } } }, () => '')
  const check = app.createRateLimit({ max: 5 })
  for (const [path, how] of Object.entries({
    '/count': {},
    '/peek': { increment: false },
    '/refund': { refund: true },
  }))
    app.get(path, { config: { rateLimit: false } }, (request) =>
      check(request, how).then((limit) => `${limit['remaining']} left`),
    )
  return async (path = '/') => {
    const { statusCode, headers, body } = await app.inject(path)
    return headers['x-ratelimit-reset'] === undefined
      ? body
      : [statusCode, headers['x-ratelimit-remaining'], headers['x-ratelimit-reset']].join(' ')
  }
}

async function begin(settings, options = {}) {
  const parts = await limiterWorld()
  const replica = () =>
    site(settings, driven(fastifyRateLimitStore(parts.store, { prefix: 'limits/', ...options }), parts.answer))
  return { ...parts, replica, send: await replica() }
}

const paths = '/ /a /other /b /a / / /other /a /refund /peek /count /count /peek /refund /refund /refund /count'.split(
  ' ',
)

test.each([
  [{ ban: 1 }, {}],
  [{ ban: 1 }, { refuseLocally: true }],
  [{ exponentialBackoff: true }, {}],
  [{ exponentialBackoff: true }, { refuseLocally: true }],
  [{ max: () => 1, timeWindow: () => 0 }, {}],
])('with %o and %o, routes answer as with the built-in store', async (settings, options) => {
  const { send } = await begin(settings, options)
  const answers = await times(paths.length, (at) => send(paths[at]))
  vi.setSystemTime(1_800_000_000_000)
  onTestFinished(() => void vi.useRealTimers())
  const builtIn = await site(settings)
  expect(answers).toEqual(await times(paths.length, (at) => builtIn(paths[at])))
})

test.each([
  [500, {}],
  [1_500, { refuseLocally: true }],
  [3_000, {}],
  [3_000, { refuseLocally: true }],
])('with continueExceeding, a window of %i ms and %o, only a pause ends the refusals', async (timeWindow, options) => {
  const { send, replica, pass } = await begin({ max: 1, timeWindow, continueExceeding: true }, options)
  const other = await replica()
  await times(3, () => send())
  for (const one of [send, send, send, other]) {
    await pass(timeWindow * 0.28)
    expect(await send()).toMatch(/^429/)
    if (one === other) await pass(timeWindow * 0.9)
    expect(await one()).toMatch(/^429/)
  }
  await pass(timeWindow + 100)
  expect(await send()).toMatch(/^200/)
})

test('a refund leaves the backoff of hits that were refused locally', async () => {
  const { store, answer } = await limiterWorld()
  const Store = fastifyRateLimitStore(store, { refuseLocally: true })
  const limiter = new Store({ max: 1, timeWindow: 60_000, exponentialBackoff: true })
  const call = (method) => answer(new Promise((done) => limiter[method]('k', (_, count) => done(count), 60_000, 1)))
  await times(3, () => call('incr'))
  expect(await call('decr')).toEqual({ current: 2, ttl: expect.closeTo(120_000, -3) })
})

test('a limit that is a function stays exact', async () => {
  const { send, revision } = await begin({ max: () => 100 }, { refuseLocally: true, countInBackground: true })
  const before = await revision()
  await times(3, () => send())
  expect(await revision()).toBe(before + 3)
})

test('a failure of the cluster fails the request, unless skipOnError is set', async () => {
  const { send, store, answer, failing } = await begin({})
  const skipping = await site({ skipOnError: true }, driven(fastifyRateLimitStore(store), answer))
  using _ = failing()
  expect([await send(), await skipping()]).toEqual([expect.stringContaining('down'), '200 2 0'])
})

// fastify/fastify-rate-limit#357 has added the window to the arguments.
test.each([
  ['7 and 8', [2]],
  ['9', [2, -1]],
  ['9 with ban', [2, 0]],
  ['10 and 11', [60_000, 2]],
])('the call of version %s gets the window and the limit right', async (_, rest) => {
  const { store, answer, pass } = await limiterWorld()
  const limiter = new (fastifyRateLimitStore(store))({ max: () => 2, timeWindow: 60_000, continueExceeding: true })
  const hit = async () => {
    await pass(10_000)
    const { current, ttl } = await answer<{ current: number; ttl: number }>(
      new Promise((done) => limiter.incr('k', (_error, count) => done(count), ...rest)),
    )
    return `${current} for ${Math.round(ttl / 1000)}`
  }
  expect(await times(3, hit)).toEqual(['1 for 60', '2 for 50', '3 for 60'])
})

test('without a prefix, a limiter that would count together with another is refused when it is created', async () => {
  const { store } = await limiterWorld()
  const register = async (options?) => {
    const app = fastify()
    onTestFinished(() => app.close())
    await app.register(rateLimit, { max: 100, store: fastifyRateLimitStore(store, options) })
    return { app }
  }
  const { app } = await register()
  await register({ prefix: 'admin/' })
  await expect(register()).rejects.toThrow('would count together')
  app.rateLimit({ max: 5 })
  app.rateLimit({ max: 6 })
  app.rateLimit({ max: 5, keyGenerator: (request) => `reset ${request.ip}` })
  expect(() => app.rateLimit({ max: 5 })).toThrow('config.rateLimit')
})
