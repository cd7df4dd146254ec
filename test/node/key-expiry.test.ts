/** `store.expire` and `store.timeToLive` on whole nodes and clients. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { createStore } from '../../src/store/index.ts'
import { World } from './world.ts'

const hourMs = 3_600_000
const about = (ms) => expect.toSatisfy((leftMs) => leftMs > ms - 1000 && leftMs <= ms)
let world
let node

async function open(options = {}) {
  world.usual = { consensus: 'raft', ...options }
  ;[node] = await world.form('a')
  await world.pass(500)
  return node
}

/** A store that runs `between` after each read of a key, before it reads that key's lease. */
function interrupted(between) {
  const { engine } = node
  const query = async (program, ...rest) => {
    if (program === 'lease') await between()
    return engine.query(program, ...rest)
  }
  return createStore({ query }, world.clientPorts)
}

beforeEach(() => void (world = new World()))
afterEach(async () => {
  await node.close()
  world.stop()
})

describe('with automatic leases', () => {
  test('a client sets, reads and removes the time of a key, and a missing key gives an answer', async () => {
    const { leases } = await open()
    await using client = await world.connect('a')
    const { store } = client
    expect([await store.expire('k', hourMs), await store.timeToLive('k')]).toEqual([false, undefined])
    await world.pass(100)
    expect([await store.get('k'), await leases.list()]).toEqual([undefined, []])

    await store.put('k', 'v')
    expect(await store.timeToLive('k')).toBe(Infinity)
    expect([await store.expire('k', 2000), await store.timeToLive('k')]).toEqual([true, about(2000)])
    expect([await store.expire('k', Infinity), await store.timeToLive('k')]).toEqual([true, Infinity])
    await world.pass(3000)
    expect((await store.get('k')).text()).toBe('v')
    await store.expire('k', 1000)
    await world.pass(2000)
    expect(await store.timeToLive('k')).toBeUndefined()
  })

  test('expire loses no concurrent write, and brings no deleted key back', async () => {
    const { store } = await open()
    await store.put('n', '0')
    await Promise.all(Array.from({ length: 20 }, (_, n) => (n % 2 ? store.add('n', 1) : store.expire('n', hourMs))))
    expect([(await store.get('n')).text(), await store.timeToLive('n')]).toEqual(['10', about(hourMs)])
    await Promise.all([store.expire('n', hourMs), store.delete('n'), store.expire('n', hourMs)])
    expect(await store.get('n')).toBeUndefined()
  })
})

test('a time that has passed deletes the key, and anything but whole milliseconds is refused', async () => {
  const { store } = await open()
  await store.put('k', 'v')
  for (const ttlMs of [undefined, null, NaN, 1.5, '60', new Date(0), { ttlMs: 1000 }])
    await expect(store.expire('k', ttlMs)).rejects.toMatchObject({ code: 'InvalidArgument' })
  for (const options of [{ nx: true }, { gt: true }])
    await expect(store.expire('k', 1000, options)).rejects.toMatchObject({ code: 'InvalidArgument' })
  expect(await store.timeToLive('k')).toBe(Infinity)
  expect([await store.expire('k', 0), await store.expire('k', -5), await store.get('k')]).toEqual([
    true,
    false,
    undefined,
  ])
})

test('a key leaves the lease of a lock, which keeps its time and its other keys', async () => {
  const { store, sync, session } = await open()
  const own = await session({ ttlMs: 5000 })
  const lock = await sync.lock('l', { session: own })
  for (const name of ['short', 'long', 'other']) await store.put(name, 'v', { lease: lock.lease })
  await store.expire('short', 1000)
  await store.expire('long', hourMs)
  expect(await store.timeToLive('other')).toEqual(about(5000))
  await world.pass(2000)
  const names = async () => (await store.range()).entries.map((entry) => entry.keyText())
  expect([await names(), lock.state]).toEqual([['long', 'other'], 'held'])
  await own.close()
  expect(await names()).toEqual(['long'])
})

test('at a full quota the time of a key can still be changed', async () => {
  const { admin, store } = await open()
  await store.put('k', 'v', { ttlMs: 30_000 })
  await admin.configure({ quotaKeys: 2 })
  expect([await store.expire('k', hourMs), await store.expire('none', hourMs)]).toEqual([true, false])
})

test.each([
  ['expires', () => world.pass(3000), 2000, undefined],
  ['is deleted', () => node.store.delete('k'), hourMs, undefined],
  ['becomes permanent', () => node.store.put('k', 'v'), hourMs, Infinity],
  ['is renewed again and again', () => node.store.expire('k', hourMs), hourMs, hourMs],
])('timeToLive is right for a key that %s while it is read', async (_what, between, ttlMs, expected) => {
  const { store } = await open()
  await store.put('k', 'v', { ttlMs })
  expect(await interrupted(between).timeToLive('k')).toBe(expected)
})
