/** Which users may grant, renew and revoke leases when authentication is enabled. */
import { expect, test } from 'vitest'
import { anonymous } from '../../../execution/index.ts'
import type { Leases } from '../../../src/api/index.ts'
import { connect } from '../../../src/client/index.ts'
import type { Client } from '../../../src/client/index.ts'
import type { Node } from '../../../src/node/index.ts'
import { seededRandom } from '../../net/schedulers.ts'
import { UsersWorld, codeOf } from './users.ts'

const users = new UsersWorld()

/** A client that is logged in as `ada`. */
function asAda(endpoint: string): Promise<Client> {
  const { time, network } = users.world
  const ports = { clock: time, scheduler: time, random: seededRandom(3), transport: network.transport('ada') }
  return connect({ endpoints: [endpoint], user: 'ada', password: 'lovelace', ports })
}

test.each(['node.as', 'a client'])('by %s: a user, who may write each attached key to renew', async (way) => {
  const [a] = (await users.cluster('a')) as [Node]
  const client = way === 'a client' ? await asAda('a:1') : undefined
  const nobody = way === 'a client' ? await users.world.connect('a') : undefined
  const { token } = await a.auth.authenticate('ada', 'lovelace')
  const ada: Leases = client?.leases ?? a.as(await a.auth.principalOf(token)).leases
  const anonymousLeases: Leases = nobody?.leases ?? a.as(anonymous).leases
  const own = await ada.grant({ ttlMs: 60_000 })
  const others = await a.leases.grant({ ttlMs: 60_000 })
  await a.store.put('app/x', '1', { lease: own.id })
  await a.store.put('secret', '1', { lease: others.id })
  // The renewals of one event loop turn form one command, but a denied one does not fail the others.
  const renewals = [own, others, own].map(({ id }) => codeOf(ada.keepAlive(id)))
  expect(await Promise.all(renewals)).toEqual(['ok', 'PermissionDenied', 'ok'])
  expect(await codeOf(ada.list())).toBe('PermissionDenied')
  const asked = [
    anonymousLeases.grant({ ttlMs: 60_000 }),
    anonymousLeases.keepAlive(own.id),
    anonymousLeases.revoke(own.id),
    anonymousLeases.list(),
  ]
  expect(await Promise.all([...asked, anonymousLeases.timeToLive(own.id)].map(codeOf))).toEqual(
    Array(5).fill('UserEmpty'),
  )
  expect(await codeOf(ada.revoke(own.id))).toBe('ok')
  await client?.close()
  await nobody?.close()
})

test('the lock of a user who may write it is kept as long as its client lives, over changes of permissions', async () => {
  const [a] = (await users.cluster('a')) as [Node]
  await using client = await asAda('a:1')
  await using lock = await client.sync.lock('app/lock', { ttlMs: 3_000 })
  await users.world.pass(10_000)
  await a.auth.roleAdd('other')
  await users.world.pass(10_000)
  expect(lock.signal.aborted).toBe(false)
  await a.auth.roleRevokePermission('app', 'app/', 'app0')
  await users.world.pass(10_000)
  expect(lock.signal.aborted).toBe(true)
})
