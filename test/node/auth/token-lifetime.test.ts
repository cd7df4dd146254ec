/** The default lifetime of a token, which takes an hour of virtual time to see. */
import { expect, test } from 'vitest'
import { UsersWorld, codeOf } from './users.ts'

const users = new UsersWorld()

test('a token is void after an hour, unless the node was given another lifetime', async () => {
  const [node] = await users.cluster('a')
  const { token } = await node.auth.authenticate('ada', 'lovelace')
  expect(await codeOf(node.auth.principalOf(token))).toBe('ok')
  await users.world.pass(3_600_000)
  expect(await codeOf(node.auth.principalOf(token))).toBe('InvalidAuthToken')
})
