/** What logging out ends, and what it leaves alone. */
import { describe, expect, test, vi } from 'vitest'
import { flagNumbers, silentLogger } from '../../../base/index.ts'
import { connect } from '../../../src/client/index.ts'
import { CallsWorld, addUsers, outcomeOf } from '../calls/samples.ts'
import { UsersWorld, codeOf } from './users.ts'

const authTokenTtlMs = 5_000
const root = { user: 'root', password: 'secret' }
const open = (world, options = {}, name = 'a') =>
  connect({ endpoints: [`${name}:1`], followLeader: false, ports: world.clientPorts, ...options })
const logIn = async (node) => (await node.auth.authenticate('root', 'secret')).token
const outcome = (node, token) => codeOf(node.auth.principalOf(token))

async function logOut(world, token, name = 'a') {
  await using anonymous = await open(world, {}, name)
  await anonymous.call('auth.logout', { token })
}

describe.each(['raft', 'bft'])('on %s', (consensus) => {
  test('a logout ends its token, and no other, also after a restart', async () => {
    using world = new CallsWorld()
    const first = await world.node({ consensus })
    await first.auth.enable()
    const [ended, other] = [await logIn(first), await logIn(first)]
    await logOut(world, ended)
    expect([await outcome(first, ended), await outcome(first, other)]).toEqual(['InvalidAuthToken', 'ok'])
    await first.close()
    await using second = await world.open('a', { consensus })
    await second.ready()
    expect([await outcome(second, ended), await outcome(second, other)]).toEqual(['InvalidAuthToken', 'ok'])
    await expect(logOut(world, ended)).resolves.toBeUndefined()
  })
})

test.each([
  ['its own login', 'AuthOldRevision'],
  ['another login', 'ok'],
])('a logout of %s leaves a watch, a backup and node.as with %s', async (which, wanted) => {
  using world = new CallsWorld()
  await using node = await world.node()
  await node.auth.enable()
  const token = await logIn(node)
  const asRoot = node.as(await node.auth.principalOf(token))
  await using client = await open(world, { token })
  const watches = [client, asRoot].map(({ store }) => store.watch({ key: 'a' }))
  await Promise.all(watches.map(({ opened }) => opened))
  const next = Promise.all(watches.map((watch) => codeOf(watch.next())))
  const ended = which === 'its own login' ? token : await logIn(node)
  node.service.snapshot = async function* () {
    yield Uint8Array.of(1)
    await logOut(world, ended)
    yield Uint8Array.of(2)
  }
  const backup = (await outcomeOf(client, 'snapshot', [])).replace('[bytes]', 'ok').split(':')[0]
  await node.store.put('a', '1')
  const local = [asRoot.admin.hash(), asRoot.auth.roleAdd('r'), asRoot.auth.userGet('root'), asRoot.store.put('b', '1')]
  expect([...(await Promise.all(local.map(codeOf))), ...(await next), backup]).toEqual(Array(7).fill(wanted))
  const remote = [client.store.put('b', '1'), client.store.get('b'), client.admin.hash(), client.auth.who(token)]
  expect(await Promise.all(remote.map(codeOf))).toEqual(Array(4).fill(wanted === 'ok' ? 'ok' : 'InvalidAuthToken'))
})

describe.each([
  ['with an authority', (world) => world.node({ authTokenTtlMs })],
  [
    'without an authority',
    async (world) => {
      const node = await world.open('a', { consensus: 'raft', authTokenTtlMs })
      await node.auth.userAdd('root', { password: 'secret' })
      await node.auth.userGrantRole('root', 'root')
      return node
    },
  ],
])('%s', (_, start) => {
  test.each(['older', 'newer'])('a logout with the %s of two tokens of one login ends both', async (which) => {
    using world = new CallsWorld()
    await using node = await start(world)
    await node.auth.enable()
    const warn = vi.fn()
    await using client = await open(world, { ...root, logger: { ...silentLogger, warn } })
    const older = client.token
    world.network.cut('client', 'a')
    await world.until(() => client.token !== older)
    const tokens = { older, newer: client.token }
    const outcomes = () => Promise.all(Object.values(tokens).map((token) => outcome(node, token)))
    expect(await outcomes()).toEqual(['ok', 'ok'])
    await logOut(world, tokens[which])
    expect(await outcomes()).toEqual(Array(2).fill('InvalidAuthToken'))

    // An application goes on with its password, and the dashboard stops at this warning.
    await client.store.put('a', '1')
    expect(warn).toHaveBeenCalledWith({ code: 'InvalidAuthToken' }, expect.stringContaining('logout'))
    expect(await outcomes()).toEqual(Array(2).fill('InvalidAuthToken'))
  })
})

test('an expired token still ends the tokens that have renewed it', async () => {
  using world = new CallsWorld()
  await using node = await world.node({ authTokenTtlMs })
  await node.auth.enable()
  await using client = await open(world, root)
  const expired = client.token
  await world.pass(2 * authTokenTtlMs)
  world.network.cut('client', 'a')
  await client.store.get('a')
  const { token } = client
  expect([await outcome(node, expired), await outcome(node, token)]).toEqual(['InvalidAuthToken', 'ok'])
  await logOut(world, expired)
  expect(await outcome(node, token)).toBe('InvalidAuthToken')
})

test('a member that has missed a logout runs no request of that login, and all of another', async () => {
  using world = new CallsWorld()
  world.usual = { consensus: 'raft' }
  const nodes = await world.form('a', 'b', 'c')
  const leader = nodes.find((node) => node.status().role === 'leader')
  const [follower, third] = nodes.filter((node) => node !== leader).map((node) => node.status().name)
  await addUsers(leader)
  await leader.auth.enable()
  await using ended = await open(world, { token: await logIn(leader) }, follower)
  await using other = await open(world, { token: await logIn(leader) }, follower)
  const others = [leader.status().name, third]
  for (const name of others) world.network.partition(follower, name)
  await logOut(world, ended.token, third)
  const requests = ({ admin, auth, store }) =>
    [store.put('a', '1'), store.get('a'), admin.configure({ quotaKeys: 500 }), auth.userList()].map(codeOf)
  const codes = Promise.all([...requests(ended), codeOf(ended.admin.transferLeadership(third)), ...requests(other)])
  await world.pass(300)
  for (const name of others) world.network.heal(follower, name)
  expect(await codes).toEqual([...Array(5).fill('InvalidAuthToken'), ...Array(4).fill('ok')])
  expect(await codeOf(other.admin.transferLeadership(third))).toBe('ok')
  await Promise.all(nodes.map((node) => node.close({ transfer: false })))
})

test('a member that was away until the token had expired still ends its watches', async () => {
  using world = new CallsWorld()
  world.usual = { consensus: 'raft', authTokenTtlMs }
  const nodes = await world.form('a', 'b', 'c')
  const leader = nodes.find((node) => node.status().role === 'leader')
  const [follower, third] = nodes.filter((node) => node !== leader).map((node) => node.status().name)
  await addUsers(leader)
  await leader.auth.enable()
  await using ended = await open(world, { token: await logIn(leader) }, follower)
  const watch = ended.store.watch({ key: 'a' })
  await watch.opened
  const next = codeOf(watch.next())
  const others = [leader.status().name, third]
  for (const name of others) world.network.partition(follower, name)
  await logOut(world, ended.token, third)
  await world.pass(2 * authTokenTtlMs)
  await logOut(world, await logIn(leader), third)
  await leader.store.put('a', 'secret')
  for (const name of others) world.network.heal(follower, name)
  expect(await next).toBe('AuthOldRevision')
  await Promise.all(nodes.map((node) => node.close({ transfer: false })))
})

test('a token that no member has signed ends nothing', async () => {
  using world = new CallsWorld()
  await using node = await world.node()
  await node.auth.enable()
  const token = await logIn(node)
  for (const wrong of ['', 'a.b', token.slice(0, -4)])
    expect(await codeOf(logOut(world, wrong))).toBe('InvalidAuthToken')
  expect(await outcome(node, token)).toBe('ok')
})

describe('during an upgrade', () => {
  const users = new UsersWorld()

  test('a logout is refused before the flag, and tokens keep the format that older members read', async () => {
    users.world.usual = { consensus: 'raft', flagsUpTo: flagNumbers.safeDefaults - 1 }
    const [before] = await users.cluster('a')
    const token = await logIn(before)
    expect(Buffer.from(token, 'base64url')[0]).toBe(1)
    await before.close()

    users.world.usual = { consensus: 'raft' }
    const node = await users.world.open('a')
    users.nodes = [node]
    await node.ready()
    expect(await codeOf(logOut(users.world, token))).toBe('UnsupportedVersion')
    expect(node.status().active).not.toContain(`flag ${flagNumbers.safeDefaults}`)
    await node.admin.finishUpgrade()
    await logOut(users.world, token)
    expect(await outcome(node, token)).toBe('InvalidAuthToken')
  })
})
