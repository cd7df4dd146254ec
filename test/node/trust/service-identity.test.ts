/** Identity files that one process keeps for another. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, test } from 'vitest'
import { connect, keepIdentity } from '../../../src/entry/index.ts'
import { TrustWorld } from './world.ts'

const world = new TrustWorld()
afterEach(() => world.close())

test('a runner keeps the identity of a service while it counts, and replaces one that is void or damaged', async ({
  onTestFinished,
}) => {
  const directory = await mkdtemp(join(tmpdir(), 'nitrostate-identity-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const node = await world.node()
  const [own, path] = [join(directory, 'runner.json'), join(directory, 'billing.json')]
  await keepIdentity(node, 'nitro/runner', own)
  await using runner = await connect({ identity: own })
  const kept = async (): Promise<string> => {
    await keepIdentity(runner, 'shop/billing', path)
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
