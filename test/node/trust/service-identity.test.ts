/**
 * Identity files that one process maintains for another, and the environment variables that it passes to that process.
 */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, test, vi } from 'vitest'
import { connect, ensureIdentity } from '../../../src/client/environment/index.ts'
import { decodeInvite, encodeInvite } from '../../../src/identity/index.ts'
import { TrustWorld } from './world.ts'

const world = new TrustWorld()
afterEach(() => {
  vi.unstubAllEnvs()
  return world.close()
})

test('a runner keeps the identity of a service while it counts, and replaces one that is void or damaged', async ({
  onTestFinished,
}) => {
  const directory = await mkdtemp(join(tmpdir(), 'nitrostate-identity-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const node = await world.node()
  const [own, path] = [join(directory, 'runner.json'), join(directory, 'billing.json')]
  await ensureIdentity(node, 'nitro/runner', own)
  await using runner = await connect({ identity: own })
  const kept = async (): Promise<string> => {
    await ensureIdentity(runner, 'shop/billing', path)
    await using billing = await connect({ identity: path })
    await billing.store.put('shop/x', '1')
    return readFile(path, 'utf8')
  }
  const first = await kept()
  expect(await kept()).toBe(first)
  await node.trust.revoke('shop/billing')
  expect(await kept()).not.toBe(first)
  await writeFile(path, '{')
  expect(await kept()).toContain('certificate')
})

test('connect without options finds a plain cluster by the variable that a runner sets', async () => {
  const node = await world.bareNode()
  vi.stubEnv('NITROSTATE_ENDPOINTS', node.address)
  await using client = await connect()
  expect(client.endpoint).toBe(node.address)
})

test('the variable counts before the addresses in an invite, but not for those who name theirs', async () => {
  const [node, other] = [await world.node(), await world.bareNode()]
  const { invite } = await node.trust.invite({ service: 'shop/billing' })
  vi.stubEnv('NITROSTATE_INVITE', encodeInvite({ ...decodeInvite(invite), endpoints: [other.address] }))
  vi.stubEnv('NITROSTATE_ENDPOINTS', node.address)
  await using moved = await connect()
  expect([moved.identity?.user, moved.endpoint]).toEqual(['shop/billing', node.address])

  vi.stubEnv('NITROSTATE_ENDPOINTS', other.address)
  await using named = await connect({ invite })
  expect(named.endpoint).toBe(node.address)
})
