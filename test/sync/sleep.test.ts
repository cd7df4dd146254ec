/** What holders believe after their system has slept, or their wall clock was set. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { connect } from '../../src/client/index.ts'
import { World } from '../node/world.ts'

let world
let node
let client
let sleptMs
let stepMs
beforeEach(async () => {
  world = new World()
  node = (await world.form('a'))[0]
  sleptMs = stepMs = 0
})
afterEach(async () => {
  await client.close()
  await node.close()
  world.stop()
})

const platforms = {
  Linux: { sinceBootMs: () => world.time.monotonicMs() + sleptMs },
  'a browser': { sinceBootMs: () => undefined },
  'a clock written for 0.3.0': {},
}

async function lockOn(platform, options = {}) {
  const { time, clientPorts } = world
  const clock = {
    monotonicMs: () => time.monotonicMs(),
    wallMs: () => time.wallMs() + sleptMs + stepMs,
    ...platforms[platform],
  }
  client = await connect({ endpoints: ['a:1'], ports: { ...clientPorts, clock } })
  return client.sync.lock('x', { ttlMs: 60_000, ...options })
}

test.each([
  [{}, 60_000],
  [{ maxHoldMs: 5_000 }, 5_000],
])('a lock with %o is lost after a sleep of %i ms', async (options, ms) => {
  const lock = await lockOn('Linux', options)
  sleptMs = ms
  expect(() => lock.throwIfLost()).toThrow('no longer held')
  await world.pass(1)
  expect(lock.signal.aborted).toBe(true)
})

test('the signal aborts within a second of waking, although nobody reads the state and the clock was set back', async () => {
  const { signal } = await lockOn('Linux')
  sleptMs = 60_000
  stepMs = -3_600_000
  await world.pass(1_001)
  expect(signal.aborted).toBe(true)
})

test('after a shorter sleep the lock is renewed at once', async () => {
  const lock = await lockOn('Linux')
  sleptMs = 55_000
  expect(lock.state).toBe('uncertain')
  await world.pass(200)
  expect(lock.state).toBe('held')
})

test.each([
  ['Linux', 'held'],
  ['a clock written for 0.3.0', 'held'],
  ['a browser', 'uncertain'],
])('steps of the wall clock lose no lock with %s', async (platform, atFirst) => {
  const lock = await lockOn(platform)
  stepMs = 3_600_000
  expect(lock.state).toBe(atFirst)
  await world.pass(200)
  expect(lock.state).toBe('held')
  stepMs = -3_600_000
  expect(lock.state).toBe('held')
})

test('a browser that wakes asks the cluster at once, and learns of the loss', async () => {
  const lock = await lockOn('a browser')
  await node.leases.revoke(lock.lease)
  sleptMs = 60_000
  expect(lock.state).toBe('uncertain')
  await world.pass(200)
  expect(lock.state).toBe('lost')
})

test('a browser stays uncertain of a lock whose maxHoldMs may have elapsed in a sleep', async () => {
  const lock = await lockOn('a browser', { maxHoldMs: 5_000 })
  sleptMs = 5_000
  await world.pass(1_500)
  expect(lock.state).toBe('uncertain')
})

test('a mirror is stale after a sleep, until it has asked the cluster', async () => {
  await lockOn('Linux')
  const mirror = await client.store.collection('c/').mirror()
  sleptMs = 6_000
  expect(mirror.stale).toBe(true)
  await world.pass(3_000)
  expect(mirror.stale).toBe(false)
})
