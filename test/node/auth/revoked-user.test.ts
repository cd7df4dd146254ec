/** What a revocation does to a password, and how the user gets in again. `test/access` has all other credentials. */
import { expect, test } from 'vitest'
import { UsersWorld, codeOf } from './users.ts'

const users = new UsersWorld()

test('the password ends on every member, and an invite does not bring it back', async () => {
  const nodes = await users.cluster('a', 'b', 'c')
  const logIns = () => Promise.all(nodes.map(({ auth }) => codeOf(auth.authenticate('ada', 'lovelace'))))
  expect(await logIns()).toEqual(['ok', 'ok', 'ok'])
  await nodes[0].trust.revoke('ada')
  expect(await logIns()).toEqual(Array(3).fill('AuthFailed'))
  await nodes[0].trust.invite({ user: 'ada' })
  expect(await logIns()).toEqual(Array(3).fill('AuthFailed'))
})

test('root lets the user in again by a new password, with the roles of before', async () => {
  const [node] = await users.cluster('a')
  const logIn = async (user, password) =>
    node.as(await node.auth.principalOf((await node.auth.authenticate(user, password)).token))
  await node.trust.revoke('ada')
  await (await logIn('root', 'secret')).auth.userChangePassword('ada', 'another')
  expect(await codeOf((await logIn('ada', 'another')).store.put('app/x', '1'))).toBe('ok')
})

test('a user without a password gets none by a revocation', async () => {
  const [{ auth, trust }] = await users.cluster('a')
  await auth.userAdd('robot', { noPassword: true })
  await trust.revoke('robot')
  expect((await auth.userGet('robot')).noPassword).toBe(true)
})
