/** What a member allows while it is cut off from the others, or has no state yet. */
import { describe, expect, test, vi } from 'vitest'
import { connect } from '../../../src/client/index.ts'
import { ConnectionLogin } from '../../../src/node/auth/login.ts'
import { controlCalls } from '../../../src/wire/calls/all.ts'
import { CallsWorld, addUsers, methodSamples, outcomeOf, protocolSamples } from '../calls/samples.ts'
import { codeOf } from './users.ts'

const authTokenTtlMs = 60_000
const samples = { ...protocolSamples, ...methodSamples }
const rows = (checkedBy) =>
  Object.keys(samples).filter(
    (name) => controlCalls[name].checkedBy === checkedBy && controlCalls[name].privilege !== 'nobody',
  )

/** Three members with the users root and ada, who is root too. Authentication is still disabled. */
async function cluster(options = {}) {
  const world = new CallsWorld()
  world.usual = { consensus: 'raft', authTokenTtlMs, ...options }
  const nodes = await world.form('a', 'b', 'c')
  const leader = nodes.find((node) => node.status().role === 'leader')
  const follower = nodes.find((node) => node !== leader).status().name
  await addUsers(leader)
  await leader.auth.userGrantRole('ada', 'root')
  const clients = []
  const others = (name) => ['a', 'b', 'c'].filter((one) => one !== name)
  return {
    world,
    nodes,
    leader,
    follower,
    async open(more, name = follower) {
      clients.push(await connect({ endpoints: [`${name}:1`], followLeader: false, ports: world.clientPorts, ...more }))
      return clients.at(-1)
    },
    cut: (name = follower) => others(name).forEach((other) => world.network.partition(name, other)),
    heal: (name = follower) => others(name).forEach((other) => world.network.heal(name, other)),
    async [Symbol.asyncDispose]() {
      await Promise.all(clients.map((client) => client.close()))
      await Promise.all(nodes.map((node) => node.close({ transfer: false })))
      world.stop()
    },
  }
}

const ada = { user: 'ada', password: 'secret' }
const refused = /^(?:InvalidAuthToken|PermissionDenied|UserEmpty)/
const endings = {
  'a changed password': ({ auth }) => auth.userChangePassword('ada', 'another'),
  'a revocation': ({ trust }) => trust.revoke('ada'),
  'a new user of the same name': async ({ auth }) => {
    await auth.userDelete('ada')
    await auth.userAdd('ada', { password: 'another' })
    await auth.userGrantRole('ada', 'root')
  },
  'the end of all tokens': ({ auth }) => auth.disable().then(() => auth.enable()),
  'a new authority': ({ trust }) => trust.replaceAuthority(),
}

/** Makes every call that needs a majority at the member that is cut off, lets it catch up, and returns those not refused. */
async function callsAllowed({ world, heal }, client) {
  const names = rows('cluster')
  const asked = Promise.all(names.map((name) => outcomeOf(client, name, samples[name])))
  await world.pass(300)
  heal()
  return (await asked).flatMap((outcome, at) => (refused.test(outcome) ? [] : `${names[at]}: ${outcome}`))
}

describe('a member that has missed', () => {
  test.each(Object.keys(endings))('%s runs no call or command for the token', async (ending) => {
    await using three = await cluster()
    const { leader } = three
    await leader.auth.enable()
    const client = await three.open(await leader.auth.authenticate('ada', 'secret'))
    const { id } = await client.leases.grant({ ttlMs: 60_000 })
    three.cut()
    await endings[ending](leader)
    const { admin, leases, store } = client
    const commands = [
      admin.configure({ quotaKeys: 500 }),
      store.put('a', '1'),
      store.get('a'),
      leases.grant({ ttlMs: 5_000 }),
    ]
    const codes = Promise.all([...commands, leases.keepAlive(id), leases.revoke(id)].map(codeOf))
    expect(await callsAllowed(three, client)).toEqual([])
    expect(await codes).toEqual(Array(6).fill('InvalidAuthToken'))
  })

  test('a lost role runs no call of root', async () => {
    await using three = await cluster()
    await three.leader.auth.enable()
    const client = await three.open(ada)
    three.cut()
    await three.leader.auth.userRevokeRole('ada', 'root')
    expect(await callsAllowed(three, client)).toEqual(['auth.userGet: { name, noPassword, roles }'])
  })

  test('that authentication was enabled runs no call without a login', async () => {
    await using three = await cluster()
    const client = await three.open()
    three.cut()
    await three.leader.auth.enable()
    expect(await callsAllowed(three, client)).toEqual([])
  })
})

test('the leader checks the user for whom a member forwards a call', async () => {
  await using three = await cluster()
  const { auth } = three.leader
  await auth.enable()
  const forUser = { user: 'ada', authRevision: (await auth.status()).authRevision }
  const member = await three.open({}, three.leader.status().name)
  const forward = () =>
    codeOf(member.call('removeMember', { name: 'z', token: auth.memberToken(), forUser, forwarded: true }))
  expect(await forward()).toBe('MemberUnknown')
  await auth.userChangePassword('ada', 'another')
  expect(await forward()).toBe('AuthOldRevision')
})

test('the leader refuses the calls of a member that has not heard of its own removal', async () => {
  await using three = await cluster()
  const { leader, follower, nodes } = three
  const removed = nodes.find((node) => node.status().name === follower)
  const third = nodes.find((node) => node !== leader && node !== removed).status().name
  three.cut()
  await leader.admin.removeMember(follower)
  three.heal()
  expect(await codeOf(removed.admin.removeMember(third))).toBe('Unavailable')
  expect(await leader.admin.members()).toHaveLength(2)
})

test('a leader that has just lost its majority names that as the cause of a failed call', async () => {
  await using three = await cluster()
  const { name } = three.leader.status()
  const client = await three.open({}, name)
  three.cut(name)
  await expect(client.admin.removeMember(three.follower)).rejects.toThrow('is a majority of members up?')
})

test('without a majority, a client with a password goes on when its token expires, and one with a token does not', async () => {
  await using three = await cluster()
  const { world, leader, follower } = three
  await leader.auth.enable()
  const client = await three.open(ada)
  const byToken = await three.open({ token: client.token })
  const outcomes = () => Promise.all(rows('member').map((name) => outcomeOf(client, name, samples[name])))
  const before = await outcomes()
  three.cut()
  await world.pass(authTokenTtlMs + 5_000)
  expect(await codeOf(byToken.store.get('a', { consistency: 'committed' }))).toBe('InvalidAuthToken')
  world.network.cut('client', follower)
  expect(await codeOf(client.store.get('a', { consistency: 'committed' }))).toBe('ok')
  expect(await outcomes()).toEqual(before)
  expect(await codeOf(three.open({ ...ada, connectTimeoutMs: 3_000 }))).toBe('Unavailable')
})

test('a member that waits for its first state answers nothing that could need a right', async () => {
  await using three = await cluster()
  const { world, leader, nodes } = three
  await leader.auth.enable()
  await leader.admin.addMember('d', 'd:1', { learner: true })
  for (const name of ['a', 'b', 'c']) world.network.delay(name, 'd', 100)
  const joiner = await world.open('d', { join: [leader.address] })
  nodes.push(joiner)
  await world.until(() => joiner.status().role === 'learner')
  three.cut('d')
  expect(joiner.status().appliedIndex).toBe(0)
  const client = await three.open({}, 'd')
  const local = Promise.all(rows('member').map((name) => outcomeOf(client, name, samples[name])))
  // The member closes a connection that reads, to send its client elsewhere.
  const { store } = await three.open({}, 'd')
  const reads = [store.get('a', { consistency: 'committed' }), store.watch({ key: 'a', fromRevision: 1 }).opened]
  const codes = Promise.all(reads.map(codeOf))
  expect(await codeOf(joiner.auth.allows('', 'read', 'a'))).toBe('Unavailable')
  expect(await callsAllowed({ world, heal: () => three.heal('d') }, client)).toEqual([])
  expect(await codes).toEqual(['UserEmpty', 'UserEmpty'])
  expect((await local).filter((outcome) => !refused.test(outcome))).toEqual([
    expect.stringMatching(/^EncryptionRequired: the key of a namespace/),
  ])
})

describe("the owner's token", () => {
  async function ownerOfFollower({ nodes, follower, leader, world, open }) {
    await leader.auth.enable()
    await world.pass(300)
    const { identity, keys } = nodes.find((node) => node.status().name === follower).replica.dataDirectory
    const sign = (message) => keys.pair.sign(message)
    const owner = { member: follower, clusterId: identity.clusterId, sign, refusalOf: () => undefined }
    return (at = follower) => open({ owner }, at)
  }
  /** Virtual addresses are not on loopback, which an owner needs without TLS. */
  const asIfLocal = () => vi.spyOn(ConnectionLogin.prototype, 'isInsecure', 'get').mockReturnValue(false)
  const backup = (client) => outcomeOf(client, 'snapshot', [])

  test('ends with its member, and so does its backup, which outlasts an expiry', async () => {
    using _ = asIfLocal()
    await using three = await cluster()
    const { leader, follower, world } = three
    const client = await (await ownerOfFollower(three))(leader.status().name)
    const backupAround = (event) => {
      leader.service.snapshot = async function* () {
        for (let step = 0; step < 4; step++) {
          await event(step)
          yield Uint8Array.of(step)
        }
      }
      return backup(client)
    }
    expect(await backupAround(() => world.pass(20_000))).toBe('[bytes]')
    expect(await backupAround((step) => step === 1 && leader.admin.removeMember(follower))).toMatch(/no longer belongs/)
  })

  test('of a member that has missed its removal works there, and nowhere else', async () => {
    using _ = asIfLocal()
    await using three = await cluster()
    const { leader, follower } = three
    const client = await (await ownerOfFollower(three))()
    const { token } = client.login
    const atLeader = await three.open({ token: '' }, leader.status().name)
    atLeader.login.token = token
    expect(await backup(atLeader)).toBe('[bytes]')
    three.cut()
    await leader.admin.removeMember(follower)
    expect(await backup(client)).toBe('[bytes]')
    expect(await backup(atLeader)).toMatch(/no longer belongs/)
    expect(await codeOf(atLeader.call('removeMember', { name: 'z', token }))).toBe('InvalidAuthToken')
  })
})
