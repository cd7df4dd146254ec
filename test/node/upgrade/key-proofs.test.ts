/** Behind the gate of the baseline, BFT members are linked with peers that do not prove their keys yet. */
import { expect, test, vi } from 'vitest'
import { connectSession } from '../../../net/index.ts'
import { Activations } from '../../../src/replica/simplex/activations.ts'
import { asOlderRelease } from '../../simulator/byzantine/impersonation.ts'
import { change } from '../signed-members.ts'
import { BftWorld } from '../trust/bft-world.ts'
import type { Member } from '../trust/bft-world.ts'

const helloOf = (node: Member) => node.replica.handshakes.hello('control')

test('a link that an impostor has opened before the flag ends with its activation', async () => {
  await using world = new BftWorld()
  const nodes = await world.found({ flagsUpTo: 11 })
  for (const at of [1, 2, 3]) {
    nodes[at] = await world.restart(nodes[at], { flagsUpTo: undefined })
    await world.pass(2_000)
  }
  // In a larger cluster, a quorum votes for the flag although d never sees the upgraded a.
  using _ = vi.spyOn(Activations.prototype, 'isOfferedByAll').mockReturnValue(true)
  world.network.block('a', 'd', 'blackhole')
  world.network.block('d', 'a', 'blackhole')
  const link = await world.network.transport('liar').dial(nodes[3].address, { timeoutMs: 1_000 })
  const dialing = { scheduler: world.time, timeoutMs: 1_000, verify: () => undefined }
  const session = await connectSession(link, { ...helloOf(nodes[0]), capabilities: [] }, dialing)
  const closed = new Promise((resolve) => session.start({ message() {}, close: (error) => resolve(error?.code) }))
  await world.restart(nodes[0], { flagsUpTo: undefined })
  expect(await Promise.race([closed, world.pass(10_000)])).toBe('UnsupportedVersion')
  expect(nodes[3].status().active).toContain('flag 12')
})

test('a member without a state believes only the address of a peer that the peer is outdated', async () => {
  await using world = new BftWorld()
  const [a] = await world.found({ flagsUpTo: 11 })
  const e = await world.open('e', { join: ['a:1'], flagsUpTo: undefined })
  const { handshakes } = e.replica
  const admitted = e.replica
    .nextChange()
    .then(() => handshakes.checkPeer({ hello: asOlderRelease(helloOf(a)), security: undefined, hasDialed: true }))
  await change(a, { joining: [e] })
  expect(await admitted).toMatchObject({ code: 'Unavailable' })
  await world.until(() => e.status().appliedIndex > 0)
})
