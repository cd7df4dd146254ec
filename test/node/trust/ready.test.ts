import { afterEach, expect, onTestFinished, test } from 'vitest'
import { openNode } from '../../../src/node/index.ts'
import type { NodeOptions } from '../../../src/node/index.ts'
import { TrustWorld } from './world.ts'

const world = new TrustWorld()
afterEach(() => world.close())

async function open(options: NodeOptions) {
  const node = await openNode({ listen: '127.0.0.1:0', timeoutMs: 60_000, ...options })
  onTestFinished(() => node.close())
  return node
}

const nextTurn = () => new Promise((resolve) => setImmediate(resolve))

test('an encrypted founder and an invited member have their certificates when they are ready', async () => {
  const founder = await world.bareNode({ tls: 'on' })
  expect(founder.status().certificateEndMs).toBeDefined()
  const { invite } = await founder.trust.invite({})
  const member = await world.bareNode({ name: 'n2', tls: 'on', invite })
  expect(member.status().certificateEndMs).toBeDefined()
})

test('the status of an encrypted node is not ready before the node has its certificate', async () => {
  const node = await open({ tls: 'on' })
  while (!node.status().ready) await nextTurn()
  expect(node.status().certificateEndMs).toBeDefined()
})

test.each(['on', 'off'] as const)('an invite before the flags are in force succeeds, with tls %s', async (tls) => {
  const node = await open({ tls })
  while (node.status().role === 'bootstrapping') await nextTurn()
  await node.trust.invite({ user: 'ada' })
  // The invite has founded the authority, and must not have left an encrypted cluster open.
  expect((await node.trust.status()).isRequired).toBe(tls === 'on')
  expect((await node.auth.status()).enabled).toBe(tls === 'on')
})
