/** An erasure holds on members that were away, on a full disk, in an upgrade and in a stop. */
import { describe, expect, onTestFinished, test } from 'vitest'
import { NitroError } from '../../../base/index.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import { Deployment, updated } from '../upgrade/deployment.ts'
import { World } from '../world.ts'
import { ArchiveWorld } from './archive-world.ts'
import { backupOf, erase, fill, secretsIn, single, small } from './secrets.ts'

describe.each(['raft', 'bft'])('on %s', (consensus) => {
  test.each([
    ['the log', {}],
    ['a snapshot', small],
  ])('it holds on every member, also on one that was down and catches up by %s', async (_, sizes) => {
    const cluster = await Deployment.of(consensus, { ...updated, sizes })
    const [first] = cluster.nodes
    await fill(first, 3)
    await cluster.restart(1, updated, async () => {
      await erase(first)
      for (let at = 0; at < 20; at++) await first.store.put('k', new Uint8Array(2_000))
      await cluster.world.pass(300)
    })
    const secrets = () => Promise.all(cluster.nodes.map(async (node) => secretsIn(await backupOf(node))))
    expect((await secrets()).flat()).toEqual([])
    await fill(first, 0)
    await cluster.world.pass(300)
    await erase(first)
    expect((await secrets()).flat()).toEqual([])
    for (const { store } of cluster.nodes) expect((await store.get('k0')).value).toHaveLength(100_000)
  })

  test('it works in an upgrade, and leaves the new flag off', async () => {
    const cluster = await Deployment.of(consensus)
    await fill(cluster.follower, 0)
    await cluster.restart(0)
    await erase(cluster.nodes[0])
    await cluster.deploy()
    expect([cluster.flags, secretsIn(await backupOf(cluster.follower))]).toEqual(['off', []])
  })
})

test('a member that cannot catch up gives its backup within the timeout of the client', async () => {
  const { world, nodes } = await Deployment.of('raft')
  const leader = nodes.find((node) => node.status().role === 'leader')
  const { name } = leader.status()
  await leader.store.put('k', 'SECRET-value')
  await using client = await world.connect(name)
  for (const other of ['a', 'b', 'c']) if (other !== name) world.network.partition(name, other)
  expect(secretsIn(await backupOf(client, { timeoutMs: 300 }))).toEqual(['value'])
})

test('it works on a cluster that refuses writes for lack of disk', async () => {
  const world = new World(20)
  world.disk('a').capacityBytes = 8 << 20
  const node = await world.open('a')
  onTestFinished(() => node.close().then(() => world.stop()))
  await fill(node, 0)
  const write = async () => {
    for (let at = 0; ; at++) await node.store.put(`k${at}`, new Uint8Array(30_000)).then(() => world.pass(20))
  }
  await expect(write()).rejects.toMatchObject({ code: 'NoSpace' })
  await erase(node)
  expect(secretsIn(await backupOf(node))).toEqual([])
})

test('a worker and a consumer start although their first answers were lost and erased', async () => {
  const { world, node } = await single()
  await using app = createApp({ cluster: node, ports: world.clientPorts })
  await app.queue('q').add('job')
  await app.stream('s').append('event')
  const command = node.engine.command.bind(node.engine)
  const erased = new Set()
  node.engine.command = async (program, method, ...rest) => {
    const answer = await command(program, method, ...rest)
    if (erased.has(program)) return answer
    erased.add(program)
    throw new NitroError('Superseded', '')
  }
  const seen = []
  app.queue('q').work(({ data }) => void seen.push(data))
  app.stream('s').consume('g', ({ value }) => void seen.push(value), { from: 'earliest' })
  await world.pass(5_000)
  expect(erased.size).toBeGreaterThanOrEqual(2)
  expect(seen.sort()).toEqual(['event', 'job'])
})

test("a client's backup outlasts an erasure that takes minutes", async () => {
  const { world, node } = await single({ tickMs: 200 })
  await using client = await world.connect('a')
  await fill(node)
  const slow = { isBehind: true, begin() {}, flushed: () => true, end() {} }
  await (await node.replica.group.flusher.snapshot(slow)).view.close()
  await erase(client)
  const startedMs = world.time.monotonicMs()
  world.time.after(70_000, () => (slow.isBehind = false))
  expect(secretsIn(await backupOf(client))).toEqual([])
  expect(world.time.monotonicMs() - startedMs).toBeGreaterThan(70_000)
})

test.each([0, 600])('a stop %d ms later loses nothing, and the restored cluster finishes erasing', async (ms) => {
  await using world = new ArchiveWorld()
  const node = await world.start('a', {}, { sizes: small })
  world.beforeShipping = () => world.pass(300)
  await fill(node)
  await erase(node)
  await world.pass(ms)
  await node.store.put('last', 'write')
  await node.close()
  await world.merge()
  const restored = await world.restore('b')
  expect((await restored.store.get('last')).text()).toBe('write')
  expect(secretsIn(await backupOf(restored))).toEqual([])
})
