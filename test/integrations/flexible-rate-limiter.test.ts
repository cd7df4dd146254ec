import { RateLimiterMemory, RateLimiterRedis, RateLimiterRes, RateLimiterUnion } from 'rate-limiter-flexible'
import { expect, onTestFinished, test, vi } from 'vitest'
import { flexibleRateLimiter } from '../../src/integrations/index.ts'
import { limiterWorld, times } from './limiter-world.ts'

async function begin(settings, options = {}) {
  const parts = await limiterWorld()
  const another = () =>
    new (flexibleRateLimiter(parts.store, { base: RateLimiterRedis, ...options }))({ keyPrefix: 'logins', ...settings })
  const told = (call) => parts.answer(outcome(call))
  return { ...parts, limiter: another(), another, told }
}

/** The consumed points and the remaining seconds. */
function outcome(call): Promise<string> {
  return call.then(text, (refusal) => `refused ${text(refusal)}`)
}

function text(result) {
  if (!(result instanceof RateLimiterRes)) return String(result)
  return `${result.consumedPoints} for ${result.msBeforeNext < 0 ? 'ever' : Math.round(result.msBeforeNext / 1000)}`
}

const script = [
  ['get'],
  ['delete'],
  ['consume'],
  ['consume', 2],
  ['reward', 5],
  ['get'],
  ['penalty', 4],
  ['consume', 0],
  ['consume', 3],
  ['consume'],
  ['get'],
  ['delete'],
  ['get'],
  ['consume', 1, { customDuration: 70 }],
  ['set', 2, 200],
  ['consume'],
  ['block', 300],
  ['consume'],
  ['block', 0],
  ['get'],
] as const

test.each([
  [{ duration: 100 }, {}],
  [{ duration: 0 }, {}],
  [{ duration: 100, blockDuration: 500 }, {}],
  [{ duration: 100, blockDuration: 500 }, { refuseLocally: true }],
])('with %o and %o, every method answers as in the memory limiter', async (settings, options) => {
  const { limiter, told } = await begin({ points: 3, ...settings }, options)
  vi.useFakeTimers({ toFake: ['Date', 'setTimeout'] })
  const memory = new RateLimiterMemory({ points: 3, ...settings })
  const expected = script.map(([method, ...rest]) => outcome(memory[method as string]('k', ...rest)))
  vi.useRealTimers()
  const answers = await Promise.all(expected)
  expect(
    await times(script.length, (at) => told(limiter[script[at][0] as string]('k', ...script[at].slice(1)))),
  ).toEqual(answers)
})

test('calls that are not awaited take effect in their order', async () => {
  const { limiter, told } = await begin({ points: 9, duration: 100 })
  const calls = [limiter.consume('k'), limiter.get('k'), limiter.consume('k', 2), limiter.delete('k'), limiter.get('k')]
  calls.push(limiter.penalty('k', 4), limiter.reward('k'), limiter.set('k', 7, 50), limiter.consume('k'))
  expect((await times(calls.length, (at) => told(calls[at]))).join()).toBe(
    '1 for 100,1 for 100,3 for 100,true,null,4 for 100,3 for 100,7 for 50,8 for 50',
  )
})

// animir/node-rate-limiter-flexible#32 and #311
test('a block may be shorter than the window, and a hit gives an endless block an end, as on Redis', async () => {
  const { limiter, told, pass } = await begin({ points: 1, duration: 100, blockDuration: 2 })
  expect(await times(2, () => told(limiter.consume('k')))).toEqual(['1 for 100', 'refused 2 for 2'])
  await pass(2_100)
  expect(await told(limiter.consume('k'))).toBe('1 for 100')
  await told(limiter.block('k', 0))
  expect([await told(limiter.consume('k')), await told(limiter.get('k'))]).toEqual(['refused 3 for 100', '3 for 100'])
})

test('a batch that passes the limit begins the block, and a delete ends it at once', async () => {
  const options = { refuseLocally: true, countInBackground: true }
  const { limiter, another, told, pass } = await begin({ points: 100, duration: 100, blockDuration: 500 }, options)
  await told(limiter.consume('k'))
  await told(another().consume('k', 98))
  expect(await told(limiter.consume('k', 5))).toBe('6 for 100')
  await pass(200)
  expect(await told(another().get('k'))).toBe('104 for 500')
  expect(await told(limiter.consume('k'))).toBe('refused 105 for 500')
  await told(limiter.delete('k'))
  expect(await told(limiter.consume('k'))).toBe('1 for 100')
  await pass(1_100)
  expect(await told(limiter.get('k'))).toBe('1 for 99')
})

test('refusing locally does not keep a counter endless', async () => {
  const { limiter, told } = await begin({ points: 1, duration: 0 }, { refuseLocally: true })
  await times(2, () => told(limiter.consume('k')))
  expect(await told(limiter.consume('k', 1, { customDuration: 40 }))).toBe('refused 3 for 40')
})

test('refusing locally does not skip blockOnConsumed', async () => {
  const settings = { points: 1, duration: 100, blockDuration: 500, blockOnConsumed: 4 }
  const { limiter, another, told } = await begin(settings, { refuseLocally: true })
  await times(4, () => told(limiter.consume('k')))
  expect(await told(another().get('k'))).toBe('4 for 500')
})

test('the insurance takes over when the cluster fails, and a union takes the limiter', async () => {
  const insuranceLimiter = new RateLimiterMemory({ points: 1, duration: 0 })
  const { limiter, told, answer, failing } = await begin({ points: 5, duration: 100, insuranceLimiter })
  expect(await answer(new RateLimiterUnion(limiter).consume('k'))).toMatchObject({ logins: { remainingPoints: 4 } })
  const failure = failing()
  onTestFinished(() => failure.mockRestore())
  expect(await times(2, () => told(limiter.consume('k')))).toEqual(['1 for ever', 'refused 2 for ever'])
})

test('another base and a fraction of a point are refused', async () => {
  const { store, limiter } = await begin({ points: 5, duration: 100 })
  expect(() => flexibleRateLimiter(store, { base: RateLimiterMemory })).toThrow('base must be RateLimiterRedis')
  await expect(limiter.consume('k', 0.5)).rejects.toThrow('whole number')
})

test('a script of Lua is refused', async () => {
  await expect(begin({ points: 5, duration: 100, customIncrTtlLuaScript: 'return {1, 1}' })).rejects.toThrow(
    'remove customIncrTtlLuaScript',
  )
})

// animir/node-rate-limiter-flexible#53
test('a second limiter without a keyPrefix is refused under the same prefix', async () => {
  const { store } = await limiterWorld()
  const create = (prefix?) =>
    new (flexibleRateLimiter(store, { base: RateLimiterRedis, prefix }))({ points: 5, duration: 100 })
  create()
  create('other')
  expect(() => create()).toThrow('without a keyPrefix')
})
