import { afterEach, describe, expect, test } from 'vitest'
import { silentLogger, utf8 } from '../../../base/index.ts'
import type { LogFields, Logger } from '../../../base/index.ts'
import { connect } from '../../../src/client/index.ts'
import type { Client } from '../../../src/client/index.ts'
import type { Node } from '../../../src/node/index.ts'
import { clusterDiscovery } from '../../../src/platform/service/discovery/cluster.ts'
import type { ClusterState } from '../../../src/platform/service/discovery/cluster.ts'
import type { InstanceWatch, Instance, Source } from '../../../src/platform/service/discovery/discovery.ts'
import { servicePrefix } from '../../../src/platform/service/discovery/entry.ts'
import { seededRandom } from '../../net/schedulers.ts'
import { World } from '../../node/world.ts'

const greeter: Instance = {
  id: 'i1',
  service: 'greeter',
  address: '127.0.0.1:7000',
  user: 'default/greeter',
  version: '1.2.0',
  metadata: { zone: 'north', ünicode: '' },
}

/** One node in memory, and sources that share it. */
class Registry {
  readonly lines: string[] = []
  private readonly world: World
  private readonly changes = new Set<() => void>()

  constructor(world: World) {
    this.world = world
  }

  source(state: ClusterState, namespace = 'default'): Source {
    const { time } = this.world
    const warn = (fields: LogFields, message: string): void =>
      void this.lines.push(`${message}: ${String(fields['reason'])}`)
    const logger: Logger = { ...silentLogger, warn }
    return clusterDiscovery(state).open({ clock: time, scheduler: time, random: seededRandom(3), logger, namespace })
  }

  follow(source: Source, service = 'greeter'): InstanceWatch {
    return source.follow(service, () => {
      for (const run of this.changes) run()
    })
  }

  /** Resolves when the condition holds, which is looked at after each change. */
  until(holds: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const look = (): void => {
        if (!holds()) return
        this.changes.delete(look)
        resolve()
      }
      this.changes.add(look)
      look()
    })
  }
}

const idsOf = (following: InstanceWatch): string[] => following.now?.instances.map(({ id }) => id) ?? []

describe('the registry in the cluster', () => {
  let world: World
  let opened: (Node | Client)[] = []
  const begin = async (): Promise<{ node: Node; registry: Registry }> => {
    world = new World()
    const node = await world.open('n1')
    opened = [node]
    await node.ready()
    return { node, registry: new Registry(world) }
  }

  afterEach(async () => {
    for (const one of opened.reverse()) await one.close()
    world.stop()
  })

  test('tells followers of instances as they come and go', async () => {
    const { node, registry } = await begin()
    const [app, caller] = [registry.source(node), registry.source(node)]
    const following = registry.follow(caller)
    expect(following.now).toBeUndefined()
    await following.first
    expect(following.now).toMatchObject({ instances: [], state: 'live', ageMs: 0 })

    const registration = await app.register!([greeter, { ...greeter, id: 'i2' }, { ...greeter, service: 'billing' }])
    await registry.until(() => idsOf(following).length === 2)
    expect(following.now!.instances[0]).toEqual(greeter)
    expect(following.now!.revision).toBeGreaterThan(0)
    expect(await caller.services()).toEqual([
      { name: 'billing', instances: 1, versions: ['1.2.0'] },
      { name: 'greeter', instances: 2, versions: ['1.2.0'] },
    ])
    await registration.close()
    await registry.until(() => idsOf(following).length === 0)
    expect(await caller.services()).toEqual([])
    await Promise.all([app.close(), caller.close()])
  })

  test('keeps namespaces apart', async () => {
    const { node, registry } = await begin()
    await registry.source(node, 'shop').register!([greeter])
    const [same, other] = ['shop', 'sho'].map((namespace) => registry.follow(registry.source(node, namespace)))
    await Promise.all([same!.first, other!.first])
    expect([idsOf(same!), idsOf(other!)]).toEqual([['i1'], []])
  })

  test('skips what later releases add to entries, and ignores damaged ones with one line in the log', async () => {
    const { node, registry } = await begin()
    const following = registry.follow(registry.source(node))
    const put = (id: string, ...bytes: number[]) =>
      node.store.put(`\0ndefault/services/greeter/${id}`, Uint8Array.from(bytes))
    await put('future', 1, 1, 3, ...utf8('a:1'), 99, 2, 7, 7)
    await put('damaged', 1, 1, 200)
    await put('damaged', 1, 1, 201)
    await put('version-2', 2, 0)
    await put('no-address', 1)
    await put('last', 1, 1, 3, ...utf8('a:2'))
    await registry.until(() => idsOf(following).includes('last'))
    expect(following.now!.instances.map(({ address }) => address)).toEqual(['a:1', 'a:2'])
    expect(registry.lines).toHaveLength(3)
  })

  test('gets back what was lost with a session, while the app goes on', async () => {
    const { node, registry } = await begin()
    const following = registry.follow(registry.source(node))
    await registry.source(node).register!([greeter])
    await registry.until(() => idsOf(following).length === 1)
    const [lease] = await node.leases.list()
    await node.leases.revoke(lease!)
    await registry.until(() => idsOf(following).length === 0)
    await registry.until(() => idsOf(following).length === 1)
    expect(await node.leases.list()).not.toContain(lease)
  })

  test('misses no entry when a session is given up that the cluster still knows', async () => {
    const { node, registry } = await begin()
    const losses: AbortController[] = []
    let closed!: () => void
    const isClosed = new Promise<void>((resolve) => (closed = resolve))
    const session: ClusterState['session'] = async (options) => {
      const real = await node.session(options)
      losses.push(new AbortController())
      return { lease: real.lease, signal: losses.at(-1)!.signal, close: () => real.close().then(closed) } as typeof real
    }
    await registry.source({ store: node.store, session }).register!([greeter])
    const entries = async () => (await node.store.range({ prefix: servicePrefix('default', 'greeter') })).entries
    const [before] = await entries()
    losses[0]!.abort()
    await isClosed
    expect(await node.leases.list()).not.toContain(before!.lease)
    expect(await entries()).toMatchObject([{ createRevision: before!.createRevision, version: 2 }])
  })

  test('lets the entries of a dead process go after ten seconds', async () => {
    const { node, registry } = await begin()
    const client = await world.connect('n1')
    const following = registry.follow(registry.source(node))
    await registry.source(client).register!([greeter])
    await registry.until(() => idsOf(following).length === 1)
    const beganMs = world.time.monotonicMs()
    // Closing a client stops the renewal of its sessions, but does not revoke them.
    await client.close()
    await registry.until(() => idsOf(following).length === 0)
    expect(world.time.monotonicMs() - beganMs).toBeGreaterThan(5_000)
    expect(world.time.monotonicMs() - beganMs).toBeLessThan(12_000)
  })

  test('says clearly what a user without rights lacks', async () => {
    const { node, registry } = await begin()
    const { auth } = node
    await auth.userAdd('root', { password: 'r' })
    await auth.userGrantRole('root', 'root')
    await auth.userAdd('ada', { password: 'a' })
    await auth.enable()
    const ports = { clock: world.time, scheduler: world.time, transport: world.network.transport('client') }
    const client = await connect({ endpoints: ['n1:1'], user: 'ada', password: 'a', ports })
    opened.push(client)
    const source = registry.source(client)
    const toSee = 'role grant-permission ROLE read default'
    const remedies = [`${toSee}/greeter --service`, `${toSee} --service`, 'invite --service default/greeter']
    const refused = [registry.follow(source).first, source.services(), source.register!([greeter])]
    for (const [at, result] of (await Promise.allSettled(refused)).entries()) {
      expect(result).toMatchObject({ status: 'rejected', reason: { code: 'PermissionDenied' } })
      expect(String((result as PromiseRejectedResult).reason)).toContain(remedies[at])
    }
  })

  test('says how old its list is while no node answers', async () => {
    const { node, registry } = await begin()
    const client = await world.connect('n1')
    opened.push(client)
    const following = registry.follow(registry.source(client))
    await registry.source(node).register!([greeter])
    await registry.until(() => idsOf(following).length === 1)
    for (const mode of ['cut', 'blackhole'] as const) {
      world.network.partition('client', 'n1', mode)
      await world.pass(8_000)
      expect(following.now).toMatchObject({ state: 'stale', instances: [greeter] })
      expect(following.now!.ageMs).toBeGreaterThan(4_000)
      world.network.heal('client', 'n1')
      await world.pass(10_000)
      expect(following.now).toMatchObject({ state: 'live', ageMs: 0 })
    }
  })
})
