import { expect, test } from 'vitest'
import { NitroError, isNitroError } from '../../base/index.ts'
import { FairQueue } from '../../src/waiting/index.ts'
import { ManualClock, settled } from '../replica/support.ts'
import { codeOf } from '../node/auth/users.ts'

/** A queue whose tasks end when the test says so. */
function setUp({ concurrency = 1, waitingPerUserMax = 3, waiting = 5 } = {}) {
  const time = new ManualClock()
  const queue = new FairQueue({ scheduler: time, concurrency, waitingPerUserMax, waitingMax: waiting })
  const begun: string[] = []
  const ends: (() => void)[] = []
  const ask = (name: string, work: string, options?: Parameters<FairQueue['run']>[2]): Promise<string> =>
    queue.run(
      name,
      () => {
        begun.push(work)
        return new Promise((resolve) => ends.push(() => resolve(work)))
      },
      options,
    )
  /** Finishes the oldest running task. */
  const end = async (): Promise<void> => {
    ends.shift()?.()
    await settled()
  }
  return { time, begun, ask, end }
}

test('names take turns, so that one who asks much waits for itself alone', async () => {
  const { begun, ask, end } = setUp()
  const all = [ask('ada', 'a1'), ask('ada', 'a2'), ask('ada', 'a3'), ask('bob', 'b1'), ask('cy', 'c1')]
  for (let i = 0; i < all.length; i++) await end()
  expect(begun).toEqual(['a1', 'a2', 'b1', 'c1', 'a3'])
  expect(await Promise.all(all)).toEqual(['a1', 'a2', 'a3', 'b1', 'c1'])
})

test('as many run at once as may', async () => {
  const { begun, ask, end } = setUp({ concurrency: 2 })
  void Promise.all([ask('a', '1'), ask('a', '2'), ask('a', '3'), ask('a', '4')])
  expect(begun).toEqual(['1', '2'])
  await end()
  expect(begun).toEqual(['1', '2', '3'])
})

test('who has given up, or has no more time, is dropped and hears of it at once', async () => {
  const { time, begun, ask, end } = setUp()
  const gone = new AbortController()
  const first = ask('a', 'first', { signal: gone.signal })
  const second = ask('a', 'second', { signal: gone.signal })
  const third = ask('a', 'third', { timeoutMs: 50 })
  const fourth = ask('a', 'fourth', { timeoutMs: 500 })
  const codes = Promise.all([codeOf(first), codeOf(second), codeOf(third)])
  gone.abort('gone')
  time.pass(50)
  expect(await codes).toEqual(['gone', 'gone', 'Timeout'])
  // A task that has started keeps its slot until it finishes.
  expect(begun).toEqual(['first'])
  await end()
  expect(begun).toEqual(['first', 'fourth'])
  await end()
  expect([await fourth, time.armed]).toEqual(['fourth', 0])
  expect(await codeOf(ask('a', 'never', { signal: gone.signal }))).toBe('gone')
})

test('too many of one name are refused, and others are not; too many in all are refused whoever they are', async () => {
  const { ask, end } = setUp()
  const asked = ['1', '2', '3', '4'].map((work) => ask('a', work))
  expect(await codeOf(ask('a', '5'))).toBe('Overloaded')
  asked.push(ask('b', '6'), ask('c', '7'))
  expect(await codeOf(ask('d', '8'))).toBe('Overloaded')
  for (let i = 0; i < asked.length; i++) await end()
  expect(await Promise.all(asked)).toEqual(['1', '2', '3', '4', '6', '7'])
})

test('work that fails gives its place on', async () => {
  const queue = new FairQueue({ scheduler: new ManualClock(), concurrency: 1, waitingPerUserMax: 1, waitingMax: 1 })
  expect(await codeOf(queue.run('a', () => Promise.reject(new Error('broken'))))).toBe('Error: broken')
  expect(await queue.run('a', () => Promise.resolve('next'))).toBe('next')
})

const sharedConnection = () =>
  new FairQueue({
    scheduler: new ManualClock(),
    concurrency: 1,
    waitingMax: 10_000,
    failsAll: (error) => isNitroError(error, 'Timeout'),
  })

test('a user with many requests does not keep another waiting', async () => {
  const queue = sharedConnection()
  let order = ''
  await Promise.all(Array.from('aaaaabc', (user) => queue.run(user, async () => (order += user))))
  expect(order).toBe('aabcaaa')
})

test('at most 10,000 wait, and a timeout ends them all', async () => {
  const queue = sharedConnection()
  const first = queue.run('a', () => Promise.reject(new NitroError('Timeout', 'no answer')))
  const all = [first, ...Array.from({ length: 10_001 }, () => queue.run('a', async () => 'ran'))]
  const codes = await Promise.all(all.map((one) => one.catch(({ code }) => code)))
  expect([new Set(codes.slice(0, -1)), codes.at(-1)]).toEqual([new Set(['Timeout']), 'Overloaded'])
  expect(await queue.run('a', async () => 'ran')).toBe('ran')
})
