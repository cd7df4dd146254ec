/** What `trust revoke` says about the ways in that it may have left open. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { openNode, restoreSnapshot } from '../../src/index.ts'
import { TrustWorld } from '../node/trust/world.ts'
import { runInHarness } from './harness.ts'

test('it warns after a restore of a device or user that the backup lacks', async () => {
  const world = new TrustWorld()
  const directory = await mkdtemp(join(tmpdir(), 'nitrostate-revoke-'))
  onTestFinished(() => world.close().then(() => rm(directory, { recursive: true })))
  const [keys, dataDir, file] = ['old', 'new', 'backup'].map((name) => join(directory, name))
  const node = await world.node({ name: 'n1', dataDir: keys })
  const { address: listen } = node
  await node.auth.userAdd('ada', { password: 'secret' })
  const { device } = await world.identity(node, { user: 'bob' })
  await runInHarness(['snapshot', 'save', file], { node, admin: node.admin })
  await node.close()
  await restoreSnapshot({ file, dataDir, keys, listen, name: 'n1' })
  const restored = await world.node({ name: 'n1', dataDir, listen })
  const revoke = (...args) => runInHarness(['trust', 'revoke', ...args], { node: restored })
  const saying = (text) => ({ code: 0, err: expect.stringContaining(text) })
  expect(await revoke('ada')).toMatchObject({ code: 0, err: '' })
  expect(await revoke('bob', '--device', '99')).toMatchObject(saying('could not be checked'))
  expect(await revoke('bob', '--device', device)).toMatchObject({ code: 0, err: '' })
  expect(await revoke('bob')).toMatchObject({ code: 0, err: '' })
  expect((await revoke('cy')).err).toContain('add the user and revoke it')
})

test('until the upgrade is finished, it says what still logs in', async () => {
  const world = new TrustWorld()
  onTestFinished(() => world.close())
  const node = await world.node({ name: 'n1', flagsUpTo: 26 })
  await node.auth.userAdd('ada', { password: 'secret' })
  await node.auth.userAdd('bob', { noPassword: true })
  const revoke = async (user) => (await runInHarness(['trust', 'revoke', user], { node, admin: node.admin })).err
  expect(await revoke('ada')).toMatch(/can still log in with the password, a new OIDC token.*finish-upgrade/)
  expect(await revoke('bob')).toContain('can still log in with a new OIDC token')
})

test('it says so if nobody needs to log in', async () => {
  await using node = await openNode()
  await node.auth.userAdd('ada', { noPassword: true })
  expect((await runInHarness(['trust', 'revoke', 'ada'], { node })).err).toContain('authentication is disabled')
})
