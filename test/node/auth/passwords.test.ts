/** How often passwords are hashed, and for whom. */
import { expect, test } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import type { Secrets } from '../../../base/index.ts'
import { Passwords } from '../../../src/node/auth/passwords.ts'
import type { Node } from '../../../src/node/index.ts'
import { simulatedSecrets } from '../../../src/testing/ports/secrets.ts'
import { seededRandom } from '../../net/schedulers.ts'
import { ManualClock } from '../../replica/support.ts'
import { UsersWorld, codeOf } from './users.ts'

function setUp() {
  const time = new ManualClock()
  const counted = { hashed: 0 }
  const secrets: Secrets = {
    ...simulatedSecrets,
    derive: (...args) => {
      counted.hashed++
      return simulatedSecrets.derive(...args)
    },
  }
  const passwords = new Passwords({ secrets, random: seededRandom(1), clock: time, scheduler: time })
  return { time, counted, passwords }
}

test('a right password is hashed for once in a while, a wrong one each time', async () => {
  const { time, counted, passwords } = setUp()
  const credential = await passwords.credential('lovelace')
  const matches = (password: string, other = credential) => passwords.matches('ada', other, password)
  expect(await Promise.all([matches('lovelace'), matches('lovelace'), matches('lovelace')])).toEqual([true, true, true])
  expect(counted.hashed).toBe(2)
  expect([await matches('byron'), await matches('byron')]).toEqual([false, false])
  expect(counted.hashed).toBe(4)
  time.pass(300_000)
  expect([await matches('lovelace'), counted.hashed]).toEqual([true, 5])
})

test('a password that was right does not count for another credential, also one of the same password', async () => {
  const { counted, passwords } = setUp()
  const [before, same, changed] = [
    await passwords.credential('lovelace'),
    await passwords.credential('lovelace'),
    await passwords.credential('king'),
  ]
  expect(await passwords.matches('ada', before, 'lovelace')).toBe(true)
  expect(await passwords.matches('ada', changed, 'lovelace')).toBe(false)
  expect(await passwords.matches('ada', undefined, 'lovelace')).toBe(false)
  expect([await passwords.matches('ada', same, 'lovelace'), counted.hashed]).toEqual([true, 7])
})

const users = new UsersWorld()

test('a login counts the moment that its password, its user and permissions do', async () => {
  const [a] = (await users.cluster('a')) as [Node]
  const login = (password = 'lovelace') => codeOf(a.auth.authenticate('ada', password))
  expect([await login(), await login()]).toEqual(['ok', 'ok'])
  await a.auth.userChangePassword('ada', 'king')
  expect([await login(), await login('king')]).toEqual(['AuthFailed', 'ok'])
  await a.auth.userDelete('ada')
  expect(await login('king')).toBe('AuthFailed')
  await a.auth.disable()
  expect(await login('king')).toBe('AuthNotEnabled')
})

test('of a client that has gone nothing is hashed, and who may not add users has nothing hashed', async () => {
  const [a] = (await users.cluster('a')) as [Node]
  let hashed = 0
  let open: () => void = () => undefined
  const held = new Promise<void>((resolve) => (open = resolve))
  users.world.meanwhile = () => {
    hashed++
    return held
  }
  const first = codeOf(a.auth.authenticate('root', 'wrong'))
  await users.world.pass(100)
  await using client = await users.world.connect('a')
  expect(await codeOf(client.auth.userAdd('eve', { password: 'x' }))).toBe('UserEmpty')
  const { time, network } = users.world
  const ports = { clock: time, scheduler: time, random: seededRandom(2), transport: network.transport('late') }
  const { connect } = await import('../../../src/client/index.ts')
  const late = connect({
    endpoints: ['a:1'],
    user: 'ada',
    password: 'wrong',
    timeoutMs: 500,
    ports,
    logger: silentLogger,
  })
  expect(await codeOf(late)).toBe('Unavailable')
  const given = new AbortController()
  const abandoned = codeOf(a.auth.authenticate('ada', 'wrong', { signal: given.signal }))
  expect(await codeOf(a.auth.authenticate('ada', 'wrong', { timeoutMs: 200 }))).toBe('Timeout')
  given.abort('gone')
  expect(await abandoned).toBe('gone')
  open()
  expect(await first).toBe('AuthFailed')
  expect(await codeOf(a.auth.authenticate('ada', 'lovelace'))).toBe('ok')
  expect(hashed).toBe(2)
})
