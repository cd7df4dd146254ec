import { promisify } from 'node:util'
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { decodeValue, encodeValue, systemClock } from '../../base/index.ts'
import { connect } from '../../src/client/index.ts'
import { keyvStore, sessionStore } from '../../src/integrations/index.ts'
import { SharedLeases } from '../../src/integrations/shared-leases.ts'
import { createStore } from '../../src/store/index.ts'
import { UsersWorld } from '../node/auth/users.ts'
import { World } from '../node/world.ts'
import { captureWarnings } from '../support/warnings.ts'
import { begin, passWallTime } from './world.ts'

const lasting = { maxBytes: Infinity }
const hour = 3_600_000
const call = (target, method, ...args) => promisify(target[method])(...args)
const write = (leases, key, ttlMs = hour) => leases.write({ key, text: '', ttlMs })

let monotonicMs = 0
beforeEach(() => {
  const spy = vi.spyOn(systemClock, 'monotonicMs').mockImplementation(() => monotonicMs)
  return () => spy.mockRestore()
})

/** How many keys each lease has. */
async function sizes(store) {
  const ids = (await store.range()).entries.map(({ lease }) => lease)
  return [...new Set(ids)].map((id) => ids.filter((other) => other === id).length)
}

async function remainingMs({ world, store, answer }, key) {
  return (await answer(world.node('n1').leases.timeToLive((await store.get(key)).lease))).remainingMs
}

// kubernetes/kubernetes#96836
test('a burst shares leases of a bounded size, with one command for each write', async () => {
  const { store, calls } = await begin()
  const leases = new SharedLeases(store, 3)
  await Promise.all(Array.from('abcdefgh', (key) => write(leases, key)))
  expect([calls.length, await sizes(store)]).toEqual([8, [3, 3, 2]])
})

test('a lease ends after the deadline of each key, by a tenth of its time to live at most', async () => {
  const cluster = await begin()
  const leases = new SharedLeases(cluster.store)
  for (let at = 0; at < 100; at++) {
    const ttlMs = hour + ((at * 37) % 100) * 30_000
    await write(leases, `k${at}`, ttlMs)
    const share = (await remainingMs(cluster, `k${at}`)) / ttlMs
    expect(share).toBeGreaterThanOrEqual(1)
    expect(share).toBeLessThanOrEqual(1.1)
  }
  expect((await sizes(cluster.store)).length).toBeLessThan(25)
})

test('a wall clock that is set back shortens no lease', async () => {
  const cluster = await begin()
  const leases = new SharedLeases(cluster.store)
  await write(leases, 'a', 10_000)
  monotonicMs += 5_000
  await cluster.world.clock.advance(5_000)
  await write(leases, 'b', 10_000)
  expect(await remainingMs(cluster, 'b')).toBeGreaterThan(10_000)
})

test('only the newest leases are remembered', async () => {
  const { store } = await begin()
  const leases = new SharedLeases(store, 5, 2)
  for (const [at, hours] of [1, 2, 3, 3, 1].entries()) await write(leases, `k${at}`, hours * hour)
  expect(await sizes(store)).toEqual([1, 1, 2, 1])
})

test('a lease that ended because an older release rewrote its keys is replaced', async () => {
  const { store, world } = await begin()
  const leases = new SharedLeases(store)
  await write(leases, 'a')
  await store.put('a', '', { ttlMs: hour })
  await world.clock.advance(11_000)
  await Promise.all(Array.from('bcd', (key) => write(leases, key)))
  expect(await sizes(store)).toEqual([1, 3])
})

test('no key stays on a lease whose id was given out again after the cluster was set back', async () => {
  const [before, after] = [await begin(), await begin()]
  const store = { put: before.store.put, txn: before.store.txn }
  const leases = new SharedLeases(store)
  for (const key of 'ab') await write(leases, key)
  await after.answer(after.world.node('n1').leases.grant({ id: (await before.store.get('a')).lease, ttlMs: 1_000 }))
  Object.assign(store, { put: after.store.put, txn: after.store.txn })
  for (const key of 'cd') await write(leases, key)
  await after.pass(3_000)
  expect(await after.keyCount()).toBe(2)
})

test('a first write that is refused, or whose condition fails, does not affect those that wait for it', async () => {
  const { store } = await begin()
  for (const [prefix, first] of Object.entries({ a: {}, b: { text: 'x'.repeat(2 << 20) } })) {
    const sessions = sessionStore(store, { prefix })
    await call(sessions, 'destroy', '1')
    await Promise.allSettled([first, {}, {}].map((one, at) => call(sessions, 'set', `${at + 1}`, one)))
  }
  expect(await sizes(store)).toEqual([1, 2, 1, 2])
})

test('in an outage a burst fails after one timeout, and a later write has its own', async () => {
  const { world, store, calls } = await begin(3)
  for (const name of ['n2', 'n3']) world.crash(name)
  const leases = new SharedLeases(store)
  const burst = Array.from('abc', (key) => write(leases, key))
  monotonicMs += 9_000
  const results = await Promise.allSettled([...burst, write(leases, 'd')])
  expect([results.map(({ status }) => status), calls.length]).toEqual([Array(4).fill('rejected'), 2])
})

test.each(['unknown', 'gone'])('a write whose lease is %s does not undo a later call', async (state) => {
  const { store, world, answer } = await begin()
  const cache = keyvStore(store, lasting)
  if (state === 'gone') {
    await cache.set('a', 'old', hour)
    await answer(world.node('n1').leases.revoke((await store.get('cache/=/=a')).lease))
  }
  const fill = (ttl) => Array.from('abcd', (key) => cache.set(key, 'old', ttl))
  await Promise.all([
    ...fill(hour),
    cache.delete('b'),
    cache.set('c', 'new'),
    cache.delete('d'),
    cache.set('d', 'new', 1),
  ])
  expect(await cache.getMany(['a', 'b', 'c', 'd'])).toEqual(['old', undefined, 'new', 'new'])
  await Promise.all([...fill(2 * hour), cache.clear()])
  expect(await sizes(store)).toEqual([])
})

test('a clear deletes the writes before it and none after it', async () => {
  const cache = keyvStore((await begin()).store, lasting)
  const set = (key) => cache.set(key, key, hour)
  await Promise.all([set('a'), cache.clear(), set('b'), cache.clear(), set('c'), cache.set('d', 'd')])
  expect(await cache.getMany(['a', 'b', 'c', 'd'])).toEqual([undefined, undefined, 'c', 'd'])
})

test.each([
  ['does not renew', 0, [3]],
  ['does not renew', 6, [1, 1, 1]],
  ['renews', 4, [3]],
])(
  'on a server that %s keys at a quota of %i, leases have %j keys, and all can be renewed',
  async (renewal, quotaKeys, shared) => {
    using _ = vi.spyOn(systemClock, 'wallMs').mockReturnValue(1_800_000_000_000)
    const world = new World()
    const [node] = await world.form('a')
    onTestFinished(() => node.close().then(() => world.stop()))
    await world.pass(2_000)
    await node.admin.configure({ quotaKeys: quotaKeys && 100 })
    const { engine } = node
    const query = async (program, method, ...rest) => {
      const payload = await engine.query(program, method, ...rest)
      if (renewal === 'renews' || method !== 'settings') return payload
      const { renewsAtQuota: _renews, ...settings } = decodeValue(payload)
      return encodeValue(settings)
    }
    const cache = keyvStore(createStore({ ...engine, query }, world.clientPorts), lasting)
    for (const key of 'abc') await cache.set(key, '', hour)
    expect(await sizes(node.store)).toEqual(shared)
    await node.admin.configure({ quotaKeys })
    for (const key of 'abc') expect(await cache.set(key, '', 2 * hour)).toBe(true)
  },
)

test('a session whose key outlasts it is neither visible nor revived, unless another request has renewed it', async () => {
  const { store } = await begin()
  const sessions = sessionStore(store, { ttlMs: hour })
  const held = { a: {}, b: {} }
  for (const id of 'ab') await call(sessions, 'set', id, held[id])
  expect(await sizes(store)).toEqual([2])
  passWallTime(hour / 2)
  await call(sessions, 'touch', 'b', {})
  passWallTime(hour / 2)
  for (const id of 'ab') await call(sessions, 'set', id, Object.assign(held[id], { late: true }))
  await call(sessions, 'touch', 'a', {})
  await expect(call(sessions, 'compareAndSet', 'a', 'a', {})).rejects.toMatchObject({ code: 'ENOENT' })
  expect([await call(sessions, 'get', 'a'), await call(sessions, 'all')]).toEqual([null, { b: { late: true } }])
})

test('a session that lasts for centuries can be replaced', async () => {
  const sessions = sessionStore((await begin()).store, { ttlMs: 1e13 })
  await call(sessions, 'set', 'a', {})
  await call(sessions, 'compareAndSet', 'a', 'a', { user: 'ann' })
  expect(await call(sessions, 'get', 'a')).toEqual({ user: 'ann' })
})

describe('with permissions', () => {
  const users = new UsersWorld()

  test('a client shares leases, leaves one that has a foreign key, and can fill a cache that it may not read', async () => {
    captureWarnings()
    using _ = vi.spyOn(systemClock, 'wallMs').mockReturnValue(1_800_000_000_000)
    const [node] = await users.cluster('a')
    await node.auth.roleGrantPermission('app', { access: 'write', key: 'unread/', rangeEnd: 'unread0' })
    const { time, network } = users.world
    const ports = { clock: time, scheduler: time, transport: network.transport('client') }
    await using client = await connect({ endpoints: ['a:1'], ports, user: 'ada', password: 'lovelace' })
    const [cache, unread, denied] = ['app', 'unread', 'denied'].map((prefix) =>
      keyvStore(client.store, { prefix, ...lasting }),
    )
    for (const key of 'ab') await cache.set(key, '', hour)
    await node.store.put('foreign', '', { lease: (await node.store.get('app/=/=a')).lease })
    for (const one of [cache, unread]) for (const key of 'cd') await one.set(key, '', hour)
    await expect(denied.set('a', '', hour)).rejects.toMatchObject({ code: 'PermissionDenied' })
    expect(await sizes(node.store)).toEqual([3, 2, 1, 1])
  })
})

test('logouts take no more of a quota than their sessions did', async () => {
  const { store, world, answer } = await begin()
  await answer(world.node('n1').admin.configure({ quotaKeys: 100 }))
  const sessions = sessionStore(store)
  const ids = Array.from({ length: 60 }, (_, at) => `s${at}`)
  for (const id of ids) await call(sessions, 'set', id, { cookie: {} })
  await Promise.all(ids.map((id) => call(sessions, 'destroy', id)))
  await call(sessions, 'set', 'next', { cookie: {} })
  await call(sessions, 'set', 's0', { cookie: {} })
  expect(Object.keys(await call(sessions, 'all'))).toEqual(['next'])
})
