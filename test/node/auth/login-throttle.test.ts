/** Login throttling: wrong passwords delay their sender and nobody else. */
import { beforeEach, describe, expect, test } from 'vitest'
import type { Secrets } from '../../../base/index.ts'
import { LoginThrottle, throttleKey } from '../../../src/node/auth/login-throttle.ts'
import { Passwords } from '../../../src/node/auth/passwords.ts'
import type { Node } from '../../../src/node/index.ts'
import { simulatedSecrets } from '../../../src/testing/ports/secrets.ts'
import { VirtualTime, seededRandom } from '../../net/schedulers.ts'
import { UsersWorld, codeOf } from './users.ts'

describe('after five wrong passwords for one user from one address', () => {
  let time: VirtualTime
  let passwords: Passwords
  let credential: Uint8Array
  let hashed: number
  beforeEach(async () => {
    time = new VirtualTime()
    hashed = 0
    const derive: Secrets['derive'] = (...args) => {
      hashed++
      return simulatedSecrets.derive(...args)
    }
    const secrets = { ...simulatedSecrets, derive }
    passwords = new Passwords({ secrets, random: seededRandom(1), clock: time, scheduler: time })
    credential = await passwords.credential('lovelace')
    for (let wrong = 0; wrong < 5; wrong++) await attempt('byron')
    hashed = 0
  })

  const attempt = (password: string, address = '10.0.0.1', more: object = {}, user = 'ada') =>
    passwords.matches(user, credential, password, { address, ...more })

  /** How long an attempt takes. */
  async function spentMs(work: Promise<unknown>): Promise<number> {
    const startMs = time.monotonicMs()
    await time.until(work)
    return time.monotonicMs() - startMs
  }

  test('the next answers wait 1 s, doubling to 30 s, before anything is hashed', async () => {
    const first = attempt('byron')
    await time.pass(999)
    expect(hashed).toBe(0)
    expect(await time.until(first)).toBe(false)
    expect([time.monotonicMs(), hashed]).toEqual([1_000, 1])
    const later: number[] = []
    for (let more = 0; more < 6; more++) later.push(await spentMs(attempt('byron')))
    expect(later).toEqual([2_000, 4_000, 8_000, 16_000, 30_000, 30_000])
  })

  test('many at once wait one after the other, and only as many as have a chance', async () => {
    const all = Array.from({ length: 100 }, () => codeOf(attempt('byron', '10.0.0.1', { timeoutMs: 5_000 })))
    const codes = await time.until(Promise.all(all))
    expect(codes.filter((code) => code === 'ok')).toHaveLength(5)
    expect(codes.filter((code) => code === 'Overloaded')).toHaveLength(95)
    expect(hashed).toBe(5)
  })

  test('other addresses and other users wait for nothing', async () => {
    expect(await spentMs(attempt('lovelace', '10.0.0.2'))).toBe(0)
    expect(await spentMs(attempt('byron', '10.0.0.1', {}, 'bob'))).toBe(0)
  })

  test('the right one waits, too, and ends the delays', async () => {
    const right = attempt('lovelace')
    expect(await spentMs(right)).toBe(1_000)
    expect(await right).toBe(true)
    expect(await spentMs(attempt('byron'))).toBe(0)
  })

  test('whoever gives up makes room for the next', async () => {
    const leaving = new AbortController()
    const given = codeOf(attempt('byron', '10.0.0.1', { signal: leaving.signal }))
    await time.pass(500)
    leaving.abort(new Error('gone'))
    expect(await given).toBe('Error: gone')
    expect(await spentMs(attempt('lovelace'))).toBe(500)
  })

  test('all is forgotten after a quarter of an hour', async () => {
    await time.pass(900_000)
    expect(await spentMs(Promise.all([attempt('byron'), attempt('byron')]))).toBe(0)
  })
})

test('a burst of passwords gets no more for nothing than one after the other', async () => {
  const time = new VirtualTime()
  let hashed = 0
  const derive: Secrets['derive'] = async (...args) => {
    hashed++
    return simulatedSecrets.derive(...args)
  }
  const secrets = { ...simulatedSecrets, derive }
  const passwords = new Passwords({ secrets, random: seededRandom(1), clock: time, scheduler: time })
  const burst = Array.from({ length: 100 }, () => codeOf(passwords.matches('ada', undefined, 'x', { timeoutMs: 900 })))
  await time.until(Promise.all(burst))
  expect(hashed).toBe(5)
})

test('only some thousand guessers are remembered, the latest ones', () => {
  const time = new VirtualTime()
  const guesses = new LoginThrottle(time, time)
  const fail = (name: string): void => {
    for (let wrong = 0; wrong < 5; wrong++) guesses.recordFailure(name)
  }
  fail('first')
  fail('second')
  for (let other = 0; other < 9_999; other++) guesses.recordFailure(`other ${other}`)
  expect([guesses.isThrottled('first'), guesses.isThrottled('second')]).toEqual([false, true])
})

test.each([
  ['10.0.0.1', '::ffff:10.0.0.1', true],
  ['10.0.0.1', '10.0.0.2', false],
  ['2001:db8:1:2::1', '2001:db8:1:2:ffff::9', true],
  ['2001:db8::1', '2001:db8:0:0:5::9', true],
  ['2001:db8:1:2::1', '2001:db8:1:3::1', false],
  ['::1', '::2', true],
  [undefined, '', true],
])('%s and %s are the same guesser: %s', (one, other, isSame) => {
  expect(throttleKey('ada', one) === throttleKey('ada', other)).toBe(isSame)
})

describe('on a node', () => {
  const users = new UsersWorld()

  test('a client is known by its address, whatever its port', async () => {
    const [node] = (await users.cluster('a')) as [Node]
    const { time, network } = users.world
    for (let wrong = 0; wrong < 5; wrong++) {
      expect(await codeOf(node.auth.authenticate('ada', 'x', { address: 'client' }))).toBe('AuthFailed')
    }
    const startMs = time.monotonicMs()
    await node.auth.authenticate('ada', 'lovelace')
    expect(time.monotonicMs() - startMs).toBeLessThan(500)
    const { connect } = await import('../../../src/client/index.ts')
    const ports = { clock: time, scheduler: time, random: seededRandom(3), transport: network.transport('client') }
    await using client = await connect({ endpoints: ['a:1'], user: 'ada', password: 'lovelace', ports })
    expect(time.monotonicMs() - startMs).toBeGreaterThan(900)
    await client.store.put('app/x', '1')
  })
})
