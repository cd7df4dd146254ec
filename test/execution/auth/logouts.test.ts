/** The records of logouts are stored, bounded, and expire. */
import { expect, test } from 'vitest'
import { emptyBytes } from '../../../base/index.ts'
import { Auth } from '../../../execution/auth/auth.ts'
import { authLimits } from '../../../execution/index.ts'

const dayMs = authLimits.expiredLogoutMs

function withUsers(): Auth {
  const auth = new Auth()
  for (const name of ['ada', 'bob']) auth.addUser(name, emptyBytes)
  return auth
}

test('a logout covers the earlier tokens of its login and its user, also after a restart', () => {
  const auth = withUsers()
  const before = auth.revision
  auth.logOut('ada', 'one', 100, 0)
  const restarted = new Auth()
  for (const { key, value } of auth.seal()) restarted.load(key, value)
  restarted.finishLoad(auth.standing)
  const asked = [
    ['ada', 'one', before],
    ['ada', 'one', auth.revision],
    ['ada', 'two', before],
    ['bob', 'one', before],
  ] as const
  expect(asked.map((one) => restarted.isLoggedOut(...one))).toEqual([true, false, false, false])
})

test('a logout is forgotten at the next one that comes a day after its expiry, and with its user', () => {
  const auth = withUsers()
  const { recordCount } = auth.standing
  auth.logOut('ada', 'one', 100, 0)
  auth.logOut('bob', 'one', 2 * dayMs, dayMs + 99)
  expect([...auth.logouts.keys()]).toEqual(['ada', 'bob'])
  auth.logOut('bob', 'two', 2 * dayMs, dayMs + 100)
  expect([...auth.logouts.keys()]).toEqual(['bob'])
  auth.deleteUser('bob')
  expect([auth.logouts.size, auth.standing.recordCount]).toEqual([0, recordCount - 1])
})

test('a logout beyond the limit ends all tokens of that user, so that none comes back', () => {
  const auth = withUsers()
  const before = auth.revision
  for (let at = 0; at < authLimits.logoutsOfUser; at++) auth.logOut('ada', `login ${at}`, 100, 0)
  expect(auth.hasEnded('ada', before)).toBe(false)
  auth.logOut('ada', 'one more', 100, 0)
  expect([auth.hasEnded('ada', before), auth.hasEnded('bob', before), auth.logouts.size]).toEqual([true, false, 0])
})

test('a repeated logout takes no further place, and keeps the later expiry', () => {
  const auth = withUsers()
  const before = auth.revision
  auth.logOut('ada', 'one', 200, 0)
  const between = auth.revision
  for (let at = 0; at < authLimits.logoutsOfUser; at++) auth.logOut('ada', 'one', 100, 0)
  expect(auth.hasEnded('ada', before)).toBe(false)
  auth.logOut('bob', 'one', 2 * dayMs, dayMs + 150)
  expect([before, between].map((revision) => auth.isLoggedOut('ada', 'one', revision))).toEqual([true, true])
})

test('at the limit, the oldest expired logout gives way, and no other login ends', () => {
  const auth = withUsers()
  const before = auth.revision
  for (let at = 0; at < authLimits.logoutsOfUser; at++) auth.logOut('ada', `login ${at}`, at === 0 ? 200 : 100, 0)
  auth.logOut('ada', 'one more', 200, 100)
  const logins = ['login 0', 'login 1', 'login 2', 'one more']
  expect(logins.map((login) => auth.isLoggedOut('ada', login, before))).toEqual([true, false, true, true])
  expect([auth.hasEnded('ada', before), auth.logouts.get('ada')?.length]).toEqual([false, authLimits.logoutsOfUser])
})
