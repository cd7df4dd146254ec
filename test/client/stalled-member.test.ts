/** A client leaves a member that makes no progress for it, and stays with one that is merely slow. */
import { describe, expect, test } from 'vitest'
import { connect } from '../../src/client/index.ts'
import { hedgedCall } from '../../src/client/login/hedged-call.ts'
import { nodePlatform } from '../../src/client/node-client.ts'
import { defaultSizes } from '../../src/replica/ports/ports.ts'
import { checkHistory, recordStore } from '../../src/testing/index.ts'
import { cluster } from '../simulator/cluster/cluster.ts'

/** A cluster with the client alice. `own` is her member, and `dials` has the addresses that she dials from now on. */
async function connected(consensus, clusterOptions = {}, clientOptions = {}) {
  const world = cluster(consensus === 'bft' ? 4 : 3, { seed: 1, consensus, ...clusterOptions })
  world.startAll()
  expect(await world.until(() => world.converged(), 120_000)).toBe(true)
  const members = await world.answer(world.node(world.names[0]).admin.members())
  const endpoints = members.map(({ address }) => address)
  const { ports: plain } = world.client('alice')
  const dials = []
  const links = []
  const dial = async (address, options) => {
    dials.push(address)
    const link = await plain.transport.dial(address, options)
    links.push(link)
    return link
  }
  const ports = { ...plain, transport: { ...plain.transport, dial } }
  const alice = await world.answer(connect({ endpoints, ports, ...clientOptions }))
  await world.answer(alice.store.put('first', '', { timeoutMs: 60_000 }))
  await world.clock.advance(1_000)
  const own = members.find(({ address }) => address === alice.endpoint).name
  const others = world.names.filter((name) => name !== own)
  dials.length = 0
  return { world, alice, own, others, dials, link: links.at(-1), endpoints, ports }
}

async function timeOf(world, work) {
  const fromMs = world.clock.nowMs()
  await world.answer(work)
  return world.clock.nowMs() - fromMs
}

const cutOff = ({ world, own, others }) => world.partition(own, others, 'blackhole')

const faults = {
  'is cut off from the other members': cutOff,
  'is not heard by the other members': ({ world, own, others }) => {
    for (const other of others) world.network.block(own, other, 'blackhole')
  },
  'does not hear the other members': ({ world, own, others }) => {
    for (const other of others) world.network.block(other, own, 'blackhole')
  },
  'does not hear the client': ({ world, own }) => world.network.block('alice', own, 'blackhole'),
  'is not heard by the client': ({ world, own }) => world.network.block(own, 'alice', 'blackhole'),
  'has a disk that hangs': ({ world, own }) => world.hangDisk(own),
  'is frozen': ({ world, own }) => world.pause(own),
}

describe.each(['raft', 'bft'])('on %s', (consensus) => {
  // On BFT the faulty member's turn may come next, which the others give up after a second.
  const limitMs = consensus === 'bft' ? 2_500 : 2_000

  test.each(Object.keys(faults))('requests go on soon, once and in order, if the member %s', async (fault) => {
    const scene = await connected(consensus)
    const { world, alice } = scene
    const store = recordStore(world, 'alice', alice.store)
    const session = await world.answer(alice.session({ ttlMs: 4_000 }))
    const watch = alice.store.watch({ key: 'k' })
    const heard = []
    const listening = (async () => {
      for await (const { events } of watch) heard.push(events[0].entry.text())
    })()
    await world.answer(watch.opened)
    await world.answer(Promise.all(['1', '2', '3'].map((value) => store.put('k', value))))

    faults[fault](scene)
    const requests = [...['4', '5', '6'].map((value) => store.put('k', value)), store.get('k')]

    expect(await timeOf(world, Promise.all(requests))).toBeLessThan(limitMs)
    await world.clock.advance(5_000)
    expect([heard.length, session.signal.aborted]).toEqual([6, false])
    world.healAll()
    expect(await world.until(() => world.converged(), 20_000)).toBe(true)
    watch.close()
    await listening
    expect(heard).toEqual(['1', '2', '3', '4', '5', '6'])
    expect(await checkHistory(world)).toEqual([])
  })

  // CockroachDB #121209: reads that still succeed must not hide writes that hang.
  test('committed reads do not keep a client at a member that is cut off', async () => {
    const scene = await connected(consensus)
    const { world, alice } = scene
    cutOff(scene)
    const fromMs = world.clock.nowMs()
    const answers = []
    void alice.store.put('k', 'v').then((answer) => answers.push(answer))
    while (world.clock.nowMs() - fromMs < 2_000) await world.answer(alice.store.get('k', { consistency: 'committed' }))
    expect(answers).toHaveLength(1)
  })

  // CockroachDB #118943 and etcd #8660: each request gives up before anything has noticed the stall.
  test('requests with short deadlines make the client leave too, and it does not go back', async () => {
    const scene = await connected(consensus)
    const { world, alice, dials } = scene
    cutOff(scene)
    const read = () => alice.store.get('first', { timeoutMs: 100 })
    for (let round = 0; round < 20; round++) await world.answer(read().catch(() => undefined))
    await world.clock.advance(500)
    dials.length = 0
    for (let round = 0; round < 10; round++) {
      await world.answer(read())
      await world.clock.advance(1_000)
    }
    expect(dials).toEqual([])
  })

  test('a client that only watches leaves a member that is cut off', async () => {
    const scene = await connected(consensus)
    const { world, alice, own, others } = scene
    const watch = alice.store.watch({ key: 'k' })
    await world.answer(watch.opened)
    world.partition(own, others, 'cut')
    await world.answer(world.node(others[0]).store.put('k', 'v'))
    expect(await timeOf(world, watch[Symbol.asyncIterator]().next())).toBeLessThan(2_000)
  })

  test('a long outage costs one connection per member, and the client finds the quorum that forms', async () => {
    const { world, alice, others, dials } = await connected(consensus)
    for (const [at, name] of world.names.entries()) world.partition(name, world.names.slice(at + 1))
    const put = alice.store.put('k', 'v', { timeoutMs: 60_000 })
    await world.clock.advance(40_000)
    expect(dials).toHaveLength(others.length)
    world.heal(others, others)
    expect(await timeOf(world, put)).toBeLessThan(6_000)
  })

  test('syncs of a second cause no move, and few dials once the client has seen them', async () => {
    const disk = { plainMs: [0.01, 0.1], syncMs: [0.2, 2], stallRate: 0, stallMs: 0 }
    const { world, alice, dials } = await connected(consensus, { disk, sizes: defaultSizes })
    const { endpoint } = alice
    disk.syncMs = [900, 1_100]
    for (let round = 0; round < 5; round++) await world.answer(alice.store.put('k', 'v'))
    dials.length = 0
    for (let round = 0; round < 15; round++) await world.answer(alice.store.put('k', 'v'))
    expect(alice.endpoint).toBe(endpoint)
    expect(dials.length).toBeLessThan(8)
  })
})

test('a long poll causes no dial', async () => {
  const { world, alice, dials } = await connected('raft')
  expect(await timeOf(world, alice.streams.read('shop/orders', { from: 1, waitMs: 8_000 }))).toBeGreaterThan(7_900)
  expect(dials).toEqual([])
})

test('a round trip of a second causes no move, and few dials', async () => {
  const { world, alice, dials } = await connected('raft')
  const { endpoint } = alice
  for (const name of world.names) world.network.delay(name, 'alice', 900, 1_300)
  for (let round = 0; round < 30; round++) await world.answer(alice.store.put('k', 'v'))
  expect(alice.endpoint).toBe(endpoint)
  expect(dials.length).toBeLessThan(4)
})

test('a connection that is held up, as by a large answer, is kept while its member serves', async () => {
  const { world, alice, link, dials } = await connected('raft')
  const { endpoint } = alice
  const answers = []
  link.pause()
  const read = alice.store.get('first').then((answer) => answers.push(answer))
  await world.clock.advance(6_000)
  expect([answers, alice.endpoint]).toEqual([[], endpoint])
  link.resume()
  await world.answer(read)
  expect(dials.length).toBeLessThan(8)
})

test('a client with followLeader false stays at a member that is cut off', async () => {
  const scene = await connected('raft', {}, { followLeader: false })
  cutOff(scene)
  await expect(scene.world.answer(scene.alice.store.put('k', 'v'))).rejects.toMatchObject({ code: 'Timeout' })
  expect(scene.dials).toEqual([])
})

test('commands that a follower has forwarded to a frozen leader go on at the next one', async () => {
  const { world, own, others } = await connected('raft')
  const { store } = world.node(others[0])
  await world.answer(store.put('k', '1'))
  world.pause(own)
  expect(await timeOf(world, store.put('k', '2'))).toBeLessThan(2_000)
})

test('a login that hangs at a member that is cut off is made at another', async () => {
  const scene = await connected('raft')
  const { world, alice, endpoints, ports, dials } = scene
  const { endpoint } = alice
  await world.answer(alice.auth.userAdd('root', { password: 'secret' }))
  await world.answer(alice.auth.userGrantRole('root', 'root'))
  await world.answer(alice.auth.enable())
  await world.answer(alice.close())
  cutOff(scene)
  const firstDialed = []
  for (let round = 0; round < 8; round++) {
    dials.length = 0
    const client = await world.answer(connect({ endpoints, ports, user: 'root', password: 'secret' }))
    await world.answer(client.store.put('k', 'v'))
    await world.answer(client.close())
    firstDialed.push(dials[0])
  }
  expect(firstDialed).toContain(endpoint)
})

test('a hedged call is not repeated at the member that holds it up, although the client has moved on', async () => {
  const { world, alice, endpoints, ports } = await connected('raft')
  const leader = alice.endpoint
  const follower = endpoints.find((one) => one !== leader)
  let held = 0
  // A new client reaches the follower first, which never gets the call, and then follows its hint to the leader.
  const dial = async (address, options) => {
    if (address === leader) await new Promise((resolve) => ports.scheduler.after(400, resolve))
    const link = await ports.transport.dial(address, options)
    for (const method of address === follower ? ['sendParts', 'sendCopy'] : []) {
      const send = link[method].bind(link)
      link[method] = (parts) => (Buffer.concat(parts).includes('roleList') ? ++held > 0 : send(parts))
    }
    return link
  }
  const options = { endpoints: [follower, leader], ports: { ...ports, transport: { ...ports.transport, dial } } }
  expect(await world.answer(hedgedCall(nodePlatform, options, 'auth.roleList', {}))).toEqual([])
  expect(held).toBe(1)
})

test.each([
  [['holds', 'closes'], 3_500],
  [['holds', 'closes', 'closes'], 3_500],
  [['holds', 'closes', 'holds'], 6_000],
])('a hedged call reaches the next member after these: %j', async (failures, boundMs) => {
  const { world, endpoints, ports } = await connected('bft')
  const asked = []
  const dial = async (address, options) => {
    const link = await ports.transport.dial(address, options)
    for (const method of ['sendParts', 'sendCopy']) {
      const send = link[method].bind(link)
      link[method] = (parts) => {
        const failure = Buffer.concat(parts).includes('roleList') ? failures[asked.push(address) - 1] : undefined
        if (failure === 'closes') ports.scheduler.after(0, () => link.close())
        return failure !== undefined || send(parts)
      }
    }
    return link
  }
  const options = { endpoints, ports: { ...ports, transport: { ...ports.transport, dial } } }
  expect(await timeOf(world, hedgedCall(nodePlatform, options, 'auth.roleList', {}))).toBeLessThan(boundMs)
  await world.clock.advance(20_000)
  expect([asked.length, new Set(asked).size]).toEqual([failures.length + 1, failures.length + 1])
})
