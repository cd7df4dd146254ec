import { describe, expect, test } from 'vitest'
import { NitroError, silentLogger } from '../../../base/index.ts'
import { createApp, registryDiscovery } from '../../../src/platform/service/index.ts'
import { VirtualTime, seededRandom } from '../../net/schedulers.ts'
import { World } from '../../node/world.ts'
import { CallWorld, instance } from '../call/world.ts'
import { MemoryRegistry } from './memory-registry.ts'

const [a, b] = [instance('greeter', 'a:1'), instance('greeter', 'b:1')]

function setUp(time = new VirtualTime()) {
  const registry = new MemoryRegistry(time)
  const warnings = []
  const logger = { ...silentLogger, warn: ({ reason }) => void warnings.push(reason) }
  const open = (changes = {}) =>
    registryDiscovery(() => ({ ...registry.adapter('shop'), ...changes })).open({
      clock: time,
      scheduler: time,
      random: seededRandom(1),
      logger,
      namespace: 'shop',
    })
  const follow = async (source = open()) => {
    const watch = source.follow('greeter', () => {})
    await time.until(watch.first)
    return watch
  }
  return { time, registry, warnings, open, follow }
}

describe('following a service in an external registry', () => {
  test('a registry that comes back empty takes no instance away before its app could register again', async () => {
    const { time, registry, open, follow } = setUp()
    await registry.adapter('shop').register([a], 1e9)
    await open().register([b])
    const watch = await follow()
    registry.stop()
    await time.pass(3_600_000)
    registry.wipe()
    expect(watch.now).toMatchObject({ instances: [a, b], state: 'stale', ageMs: 3_600_000 })
    registry.start()
    for (let second = 0; second < 20; second++) {
      await time.pass(1_000)
      expect(watch.now.instances).toEqual([a, b])
    }
    await time.pass(6_000)
    expect(watch.now).toMatchObject({ instances: [b], state: 'live' })
  })

  test('a registry that comes back with its old list, and then finds the leases expired, does not leave a service empty', async () => {
    const { time, registry, follow } = setUp()
    const lease = await registry.adapter('shop').register([a], 1e9)
    const watch = await follow()
    registry.stop()
    await time.pass(60_000)
    registry.start()
    await time.pass(6_000)
    await lease.revoke()
    await time.pass(5_000)
    expect(watch.now).toMatchObject({ instances: [a], state: 'live' })
    await time.pass(15_000)
    expect(watch.now.instances).toEqual([])
  })

  test('a second outage does not use up the time that missing instances have to return', async () => {
    const { time, registry, follow } = setUp()
    await registry.adapter('shop').register([a], 1e9)
    const watch = await follow()
    for (const outageMs of [1_000, 60_000]) {
      registry.stop()
      await time.pass(outageMs)
      registry.wipe()
      registry.start()
      await time.pass(6_000)
      expect(watch.now).toMatchObject({ instances: [a], state: 'live' })
    }
  })

  test('a missing instance is dropped at once if another has its address, or if apps do not register', async () => {
    const { time, registry, open, follow } = setUp()
    await registry.adapter('shop').register([a, b], 1e9)
    const [watch, unregistered] = [await follow(), await follow(open({ register: undefined }))]
    registry.stop()
    await time.pass(10)
    registry.wipe()
    registry.start()
    const successor = { ...a, id: 'a2' }
    await registry.adapter('shop').register([successor], 1e9)
    await time.pass(1_000)
    expect([watch.now.instances, unregistered.now.instances]).toEqual([[successor, b], [successor]])
  })

  test('a refusal ends a watch before its first list, and is retried afterwards', async () => {
    const { time, registry, follow, warnings } = setUp()
    const watch = await follow()
    registry.stop(new NitroError('PermissionDenied', 'not you'))
    await expect(follow()).rejects.toThrow('not you')
    await time.pass(60_000)
    registry.start()
    await time.pass(5_000)
    expect([watch.now.state, warnings]).toEqual(['live', ['not you']])
  })

  test('a watch that always fails after its list is retried with backoff, and logged once', async () => {
    const { time, open, follow, warnings } = setUp()
    let attempts = 0
    const watch = async function* () {
      attempts++
      yield [a]
    }
    await follow(open({ watch }))
    await time.pass(60_000)
    expect(attempts).toBeLessThan(30)
    expect(warnings).toHaveLength(1)
  })

  test('calls that ask for all services share one request a second', async () => {
    const { time, registry, open } = setUp()
    const source = open()
    await Promise.all([source.services(), source.services()])
    await source.services()
    await time.pass(1_000)
    await source.services()
    expect(registry.requests).toMatchObject({ list: 2 })
  })

  test('a call that waits in vain for the first list says why, and a stale list is never evicted', async () => {
    const world = new CallWorld({ source: async () => source })
    const { registry, open } = setUp(world.time)
    const source = open()
    const call = () => world.until(world.calling.call('greeter', 'hello', {}, {}))
    registry.stop(new Error('wrong port'))
    await expect(call()).rejects.toThrow(/before its deadline: .*wrong port/)
    await expect(world.until(world.calling.instances('greeter'))).rejects.toThrow(/not known: .*wrong port/)
    registry.start()
    await registry.adapter('shop').register([a], 1e9)
    await call()
    registry.stop()
    await world.time.pass(700_000)
    await expect(call()).resolves.toMatchObject({ at: 'a:1' })
  })
})

describe('registering in an external registry', () => {
  test('a starting app waits ten seconds for its registry, and does not repeat what was refused', async () => {
    const { time, registry, open } = setUp()
    registry.stop()
    time.after(9_000, () => registry.start())
    await time.until(open().register([a]))
    registry.stop()
    await expect(time.until(open().register([b]))).rejects.toThrow('nobody answers')
    registry.stop(new NitroError('AuthFailed', 'wrong password'))
    const beganMs = time.monotonicMs()
    await expect(time.until(open().register([b]))).rejects.toThrow('wrong password')
    expect(time.monotonicMs()).toBe(beganMs)
  })

  test('a starting app makes three attempts, however slowly they fail', async () => {
    const { time, open } = setUp()
    const register = () => new Promise((_, reject) => time.after(15_000, () => reject(new Error('it is silent'))))
    await expect(time.until(open({ register }).register([a]))).rejects.toThrow('it is silent')
    expect(Math.floor(time.monotonicMs() / 15_000)).toBe(3)
  })

  test('a running app never gives up, even after refusals', async () => {
    const { time, registry, open } = setUp()
    await open().register([a])
    registry.stop(new NitroError('AuthFailed', 'wrong password'))
    await time.pass(600_000)
    expect(registry.instances).toEqual([])
    registry.start()
    await time.pass(5_000)
    expect(registry.instances).toEqual([a])
  })

  test('an app that closes while it registers removes its entries, and leaves no timer', async () => {
    const { time, registry, open } = setUp()
    const register = (...args) => new Promise((resolve) => time.after(500, () => resolve(real.register(...args))))
    const real = registry.adapter('shop')
    const source = open({ register })
    const registering = source.register([a])
    await time.pass(100)
    await time.until(Promise.all([source.close(), registering]))
    expect([registry.requests, registry.instances, time.pending]).toMatchObject([{ register: 1, close: 1 }, [], 0])
  })

  test('a registry that hangs delays closing by two seconds', async () => {
    const { time, open } = setUp()
    const source = open({ register: async () => ({ renew: async () => {}, revoke: () => new Promise(() => {}) }) })
    await source.register([a])
    await time.until(source.close())
    expect(time.monotonicMs()).toBe(2_000)
  })
})

describe('apps with an external registry', () => {
  test('are also in their cluster, which holds the subscriptions that the registry cannot', async () => {
    const world = new World()
    const cluster = await world.open('n1')
    await cluster.ready()
    const registry = new MemoryRegistry(world.time)
    const full = registryDiscovery(({ namespace }) => registry.adapter(namespace))
    const readOnly = registryDiscovery(({ namespace }) => ({ ...registry.adapter(namespace), register: undefined }))
    const ports = { ...world.clientPorts, transport: world.network.transport('127.0.0.1') }
    const apps = []
    const app = (options) => (apps.push(createApp({ ports, logger: silentLogger, ...options })), apps.at(-1))
    const heard = []
    try {
      await app({ name: 'greeter', listen: 1, cluster, discovery: full })
        .handle({ hello: () => 'hi' })
        .start()
      expect(await app({ discovery: full }).call('greeter', 'hello')).toBe('hi')
      expect(await app({ cluster }).call('greeter', 'hello')).toBe('hi')

      const subscriber = (options) =>
        app({ discovery: readOnly, ...options }).subscribe('news', (one) => heard.push(one))
      await subscriber({ listen: 2, cluster }).start()
      expect(await app({ cluster, discovery: readOnly }).broadcast('news', 1)).toEqual({ delivered: 1, failed: 0 })
      await expect(subscriber({ listen: 3 }).start()).rejects.toThrow('give the app a cluster')
      await expect(app({ discovery: readOnly }).broadcast('news', 2)).rejects.toThrow('give the app a cluster')
    } finally {
      for (const one of [...apps, cluster]) await one.close()
      world.stop()
    }
    expect([heard, registry.instances]).toEqual([[1], []])
  })
})
