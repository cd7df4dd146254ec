/** Running clients whose certificates expire while their cluster is off. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { silentLogger, systemClock } from '../../../base/index.ts'
import { connectToCluster } from '../../../src/cli/runner/connect.ts'
import { connect, ensureIdentity, identityAt } from '../../../src/client/environment/index.ts'
import type { Node } from '../../../src/node/index.ts'
import { Credentials } from '../../../src/platform/runner/prepare/credentials.ts'
import { cliHarness } from '../../cli/harness.ts'
import { TrustWorld } from './world.ts'

const world = new TrustWorld()
const { signal } = new AbortController()
let directory: string
let node: Node

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'nitrostate-expiry-'))
  node = await world.node({ dataDir: join(directory, 'data') })
})

afterEach(async () => {
  await world.close()
  vi.useRealTimers()
  await rm(directory, { recursive: true })
})

async function outageOfEightDays(): Promise<void> {
  const { address } = node
  await node.close()
  vi.useFakeTimers({ toFake: ['Date'], shouldAdvanceTime: true })
  vi.advanceTimersByTime(8 * 86_400_000)
  node = await world.node({ dataDir: join(directory, 'data'), listen: address })
}

test('a runner uses its invite again, and its services get in by the files that it replaces', async () => {
  const { invite } = await node.trust.invite({ service: 'nitro/runner' })
  await using runner = await connect({ invite })
  const identities = join(directory, 'identities')
  const path = join(identities, 'shop_billing.json')
  await ensureIdentity(runner, 'shop/billing', path)
  const credentials = new Credentials(runner, [node.address], identities)
  credentials.keepOnly([{ namespace: 'shop', name: 'billing' }])
  await using billing = await connect({ identity: path, timeoutMs: 30_000 })
  const renewed = vi.fn()
  billing.identity?.renewed(renewed)

  await outageOfEightDays()
  await runner.admin.members({ timeoutMs: 30_000 })
  await credentials.replaceExpired(signal)
  await billing.store.put('shop/a', 'after')
  expect(renewed).toHaveBeenCalledOnce()
}, 60_000)

test('a service that was revoked stays out, and its log says why', async () => {
  const { invite } = await node.trust.invite({ service: 'shop/billing' })
  const logger = { ...silentLogger }
  const reason = new Promise((resolve) => {
    logger.warn = (fields, message) =>
      void (message === 'the certificate was not replaced' && resolve(fields['reason']))
  })
  await using billing = await connect({ invite, logger })
  await node.trust.revoke('shop/billing')
  await outageOfEightDays()
  expect(await reason).toContain('invite')
  expect(billing.endpoint).toBe('')
})

test('a process does not become another user whose identity is now in its file', async () => {
  const path = join(directory, 'identity.json')
  await ensureIdentity(node, 'shop/billing', path)
  const identity = await identityAt(path)
  await outageOfEightDays()
  await ensureIdentity(node, 'shop/other', path)
  await identity.recover([node.address], signal)
  expect([identity.user, identity.isExpired]).toEqual(['shop/billing', true])
})

test('after the authority was replaced, a runner uses its new invite although a former member is down', async () => {
  const former = await world.node({ dataDir: join(directory, 'former') })
  const endpoints = [former.address, node.address]
  await former.close()
  await ensureIdentity(node, 'nitro/runner', join(directory, 'identity.json'))
  await node.trust.replaceAuthority()
  const { invite } = await node.trust.invite({ service: 'nitro/runner' })
  const context = { ...cliHarness().context, clock: systemClock }
  const options = { who: 'runner', directory, logger: silentLogger, signal } as const
  await using client = (await connectToCluster(context, { endpoints, invite }, options)).client
  expect(client.identity?.user).toBe('nitro/runner')
})
