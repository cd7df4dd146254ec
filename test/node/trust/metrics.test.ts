/** The metrics about encryption and logins. */
import { afterEach, expect, test } from 'vitest'
import type { MetricName, Metrics } from '../../../base/index.ts'
import { connect } from '../../../src/client/index.ts'
import type { NodeEncryption } from '../../../src/node/trust/encryption.ts'
import { measureTrust } from '../../../src/node/trust/gauges.ts'
import { VirtualTime } from '../../net/schedulers.ts'
import { codeOf } from '../auth/users.ts'
import { TrustWorld, until } from './world.ts'

const world = new TrustWorld()
afterEach(() => world.close())

function recorder(): { readonly metrics: Metrics; readonly seen: Map<MetricName, number> } {
  const seen = new Map<MetricName, number>()
  const metrics: Metrics = {
    add: (name, amount = 1) => void seen.set(name, (seen.get(name) ?? 0) + amount),
    set: (name, value) => void seen.set(name, value),
    observe: () => undefined,
  }
  return { metrics, seen }
}

test('handshakes, plain connections and the next end of a certificate are measured each second, until the node ends', async () => {
  const time = new VirtualTime()
  const { metrics, seen } = recorder()
  const facts = { handshakes: { done: 3, waiting: 2 }, plainConnections: 4, endMs: 61_000 as number | undefined }
  let end: () => void = () => undefined
  const ended = new Promise<void>((resolve) => (end = resolve))
  const encryption = facts as unknown as NodeEncryption
  measureTrust({ encryption, metrics, scheduler: time, wallMs: () => time.wallMs() }, ended)
  await time.pass(1_000)
  expect(Object.fromEntries(seen)).toEqual({
    nitrostate_trust_certificate_expiry_seconds: 60,
    nitrostate_trust_handshakes_total: 3,
    nitrostate_trust_handshakes_waiting: 2,
    nitrostate_trust_plain_connections: 4,
  })
  facts.handshakes = { done: 5, waiting: 0 }
  await time.pass(1_000)
  expect(seen.get('nitrostate_trust_handshakes_total')).toBe(5)
  expect(seen.get('nitrostate_trust_handshakes_waiting')).toBe(0)
  expect(seen.get('nitrostate_trust_certificate_expiry_seconds')).toBe(59)
  end()
  await ended
  facts.handshakes = { done: 9, waiting: 0 }
  await time.pass(5_000)
  expect(seen.get('nitrostate_trust_handshakes_total')).toBe(5)
})

test('a node counts them, and logins that fail', async () => {
  const { metrics, seen } = recorder()
  const node = await world.node({ metrics })
  const identity = await world.identity(node, { user: 'ada' })
  await world.client(node, identity)
  await until(node, () => (seen.get('nitrostate_trust_handshakes_total') ?? 0) > 1)
  expect(seen.get('nitrostate_trust_certificate_expiry_seconds')).toBeGreaterThan(29 * 86_400)
  const { certificateEndMs = 0 } = await node.admin.status()
  expect(certificateEndMs).toBeGreaterThan(1000 * (seen.get('nitrostate_trust_certificate_expiry_seconds') ?? Infinity))
  expect(seen.get('nitrostate_trust_plain_connections')).toBe(0)
  expect(seen.get('nitrostate_trust_login_failures_total')).toBe(undefined)
  await node.auth.userAdd('eve', { password: 'right' })
  expect(await codeOf(node.auth.authenticate('eve', 'wrong'))).toBe('AuthFailed')
  expect(seen.get('nitrostate_trust_login_failures_total')).toBe(1)
  await node.trust.revoke('ada')
  expect(await codeOf(connect({ endpoints: [node.address], identity }))).toBe('CertificateRevoked')
  expect(seen.get('nitrostate_trust_login_failures_total')).toBeGreaterThan(1)
})
