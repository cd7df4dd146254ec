/** Clients with an identity fail over to members that were not among their initial endpoints. */
import { afterEach, expect, test } from 'vitest'
import { NitroError, systemScheduler } from '../../../base/index.ts'
import type { Scheduler } from '../../../base/index.ts'
import type { Link, Transport } from '../../../net/index.ts'
import { wsTransport } from '../../../net/node.ts'
import type { MemberInfo } from '../../../src/api/index.ts'
import { connect } from '../../../src/client/index.ts'
import { withMembers } from '../../../src/client/members.ts'

import { TrustWorld, until } from './world.ts'

const world = new TrustWorld()
afterEach(() => world.close())

test('a client that was let in by a cluster of one goes on when that member is gone', async () => {
  const first = await world.node()
  const identity = await world.identity(first, { user: 'ada', role: 'root' })
  const { invite } = await first.trust.invite({ uses: 2 })
  const others = [await world.node({ name: 'n2', invite }), await world.node({ name: 'n3', invite })]
  await until(first, async () => (await first.admin.members()).every(({ role }) => role === 'voter'))

  let ask: (() => void) | undefined
  const scheduler: Scheduler = {
    ...systemScheduler,
    after(ms, run) {
      if (ms === 500) ask ??= run
      return systemScheduler.after(ms, run === ask ? () => undefined : run)
    },
  }
  const dialed = new Set<string>()
  const real = wsTransport({ scheduler: systemScheduler, encryption: identity.encryption })
  const links: Link[] = []
  let isCut = false
  const transport: Transport = {
    listen: (...args) => real.listen(...args),
    async dial(address, options) {
      dialed.add(address)
      if (isCut && address === first.address) throw new NitroError('Unavailable', 'the machine is gone')
      links.push(await real.dial(address, options))
      return links.at(-1) as Link
    },
    encrypted: () => transport,
  }
  await using client = await connect({ endpoints: [first.address], identity, ports: { scheduler, transport } })
  ask?.()
  await client.admin.members()
  expect([...dialed]).toEqual([first.address])

  isCut = true
  for (const link of links) link.close()
  const addresses = others.map(({ address }) => address)
  await until(first, () => addresses.includes(client.endpoint))
})

test('addresses of members are taken only where a known one is among them, and those of empty places never', () => {
  const members = (...addresses: readonly string[]): MemberInfo[] =>
    addresses.map((address, id) => ({
      name: address,
      id,
      address,
      incarnation: address === 'reserved:1' ? '' : '1',
      role: 'voter',
      connected: true,
      leader: false,
      match: undefined,
    }))
  expect(withMembers(['a:1'], ['a:1'], members('a:1', 'b:1', 'reserved:1'), 'a:1')).toEqual(['a:1', 'b:1'])
  expect(withMembers(['a:1'], ['a:1', 'b:1', 'c:1'], members('c:1', 'd:1'), '')).toEqual(['a:1', 'c:1', 'd:1'])
  expect(withMembers(['tunnel:1'], ['tunnel:1'], members('a:1'), 'tunnel:1')).toEqual(['tunnel:1'])
  // All known members were removed between two polls, and the client has followed the leader.
  expect(withMembers(['a:1'], ['a:1'], members('b:1', 'c:1'), 'b:1')).toEqual(['a:1', 'b:1', 'c:1'])
})

test('addresses of absent learners are dropped, and those of absent voters kept', () => {
  const members = [
    { address: 'a:1', role: 'voter', connected: false },
    { address: 'b:1', role: 'learner', connected: true },
    { address: 'c:1', role: 'learner', connected: false },
  ] as MemberInfo[]
  expect(withMembers(['peers:1'], ['peers:1', 'c:1'], members, 'b:1')).toEqual(['peers:1', 'a:1', 'b:1'])
})
