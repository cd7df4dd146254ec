/** What happens to a connection, and to all that it has open, when its token ends or expires. */
import { expect, test, vi } from 'vitest'
import { flagNumbers } from '../../../base/index.ts'
import { connect } from '../../../src/client/index.ts'
import { controlCalls } from '../../../src/wire/calls/all.ts'
import { CallsWorld, methodSamples, outcomeOf, protocolSamples } from '../calls/samples.ts'
import { codeOf } from './users.ts'

const authTokenTtlMs = 5_000
const root = { user: 'root', password: 'secret' }
const open = (world, options) => connect({ endpoints: ['a:1'], ports: world.clientPorts, ...options })
const endings = {
  'has expired': (_, world) => world.pass(2 * authTokenTtlMs),
  'was revoked': ({ trust }) => trust.revoke('root'),
  'was ended with all others': ({ auth }) => auth.disable().then(() => auth.enable()),
  'is of an old password': ({ auth }) => auth.userChangePassword('root', 'another'),
}

test.each(Object.keys(endings))('a token that %s opens nothing on its connection', async (ending) => {
  using world = new CallsWorld()
  await using node = await world.node({ authTokenTtlMs })
  await node.auth.enable()
  await using client = await open(world, await node.auth.authenticate('root', 'secret'))
  const { admin, store } = client
  await store.put('a', '1')
  await endings[ending](node, world)
  const requests = [
    store.put('a', '2'),
    store.get('a'),
    admin.configure({ quotaKeys: 500 }),
    store.watch({ key: 'a' }).opened,
  ]
  expect(await Promise.all(requests.map(codeOf))).toEqual(Array(4).fill('InvalidAuthToken'))
  for (const [name, sample] of Object.entries({ ...protocolSamples, ...methodSamples })) {
    if (controlCalls[name].checkedBy === 'handler') continue
    expect(await outcomeOf(client, name, sample), name).toMatch(/^InvalidAuthToken/)
  }
})

test.each(Object.keys(endings))(
  'a watch, a backup and node.as outlast only an expiry: the token %s',
  async (ending) => {
    using world = new CallsWorld()
    await using node = await world.node({ authTokenTtlMs })
    await node.auth.enable()
    const { token } = await node.auth.authenticate('root', 'secret')
    const asRoot = node.as(await node.auth.principalOf(token))
    await using client = await open(world, { token })
    const watch = client.store.watch({ key: 'a' })
    await watch.opened
    const next = codeOf(watch.next())
    node.service.snapshot = async function* () {
      yield Uint8Array.of(1)
      await endings[ending](node, world)
      yield Uint8Array.of(2)
    }
    const backup = (await outcomeOf(client, 'snapshot', [])).replace('[bytes]', 'ok').split(':')[0]
    await node.store.put('a', '1')
    const local = await Promise.all(
      [asRoot.admin.hash(), asRoot.auth.roleAdd('r'), asRoot.auth.userGet('root')].map(codeOf),
    )
    expect([await next, backup, ...local]).toEqual(Array(5).fill(ending === 'has expired' ? 'ok' : 'AuthOldRevision'))
  },
)

test.each(['has expired', 'was ended with all others'])(
  'a client with a password keeps its lock and watch when its token %s',
  async (ending) => {
    using world = new CallsWorld()
    await using node = await world.node({ authTokenTtlMs })
    await node.auth.enable()
    await using client = await open(world, root)
    world.network.cut('client', 'a')
    await using lock = await client.sync.lock('job', { ttlMs: 2_000 })
    const watch = client.store.watch({ key: 'a' })
    await watch.opened
    await endings[ending](node, world)
    await node.store.put('a', '1')
    expect((await watch.next()).value.events).toHaveLength(1)
    await world.pass(2 * authTokenTtlMs)
    expect(lock.signal.aborted).toBe(false)
  },
)

test.each([
  [flagNumbers.safeDefaults - 1, 'ok'],
  [flagNumbers.safeDefaults, 'AuthFailed'],
])('with flags up to %i, the next request of a revoked client with a password is %s', async (flagsUpTo, outcome) => {
  using world = new CallsWorld()
  await using node = await world.node({ flagsUpTo })
  await node.auth.enable()
  await using client = await open(world, root)
  await node.trust.revoke('root')
  expect(await codeOf(client.store.put('a', '1'))).toBe(outcome)
})

test('after a reconnect, a client shows its password once, before its token expires', async () => {
  using world = new CallsWorld()
  await using node = await world.node({ authTokenTtlMs })
  await node.auth.enable()
  await using client = await open(world, root)
  const authenticate = vi.spyOn(node.auth, 'authenticate')
  world.network.cut('client', 'a')
  await world.pass(authTokenTtlMs - 500)
  expect(authenticate).toHaveBeenCalledOnce()
  await world.pass(3 * authTokenTtlMs)
  await client.store.put('a', '1')
  expect(authenticate).toHaveBeenCalledOnce()
})
