import { describe, expect, it } from 'vitest'
import { withMembers } from '../../../src/client/members.ts'
import type { NodeOptions } from '../../../src/node/index.ts'
import { copyDisk } from '../../support/copy-disk.ts'
import { Replicas, joinSecret } from './world.ts'

const otherSecret = 'another secret of more than thirty-two characters'
const originals = ['a', 'b', 'c']
const copies = ['x', 'y', 'z']
const listOf = (hosts: string) => ({ discover: hosts.split('').map((host) => `${host}:1`), bootstrapExpect: undefined })
const read = async (world: Replicas, host: string) => (await world.at(host).store.get('key'))?.text()
const linksOf = (world: Replicas, host: string) => world.at(host).replica.links.connectedCount
const manual = (name: string): NodeOptions => ({ name, tls: 'on', discover: undefined, joinSecret: undefined })

/** Runs a, b and c, and copies their disks to x, y and z. */
async function cloned(options: NodeOptions = {}) {
  const world = new Replicas(options)
  world.dns = (asker) => (copies.includes(asker) ? copies : originals)
  await world.run(...originals)
  await world.at('a').store.put('key', 'live')
  for (const [at, host] of originals.entries()) world.disks.set(copies[at], await copyDisk(world.disk(host)))
  return world
}

/** Restarts replicas in turn. Each must get all its links back. */
async function roll(world: Replicas, options: NodeOptions, hosts = originals) {
  for (const host of hosts) {
    await world.kill(host)
    await world.start(host, options)
    await world.ready(host)
    await world.pass(4_000)
    expect(linksOf(world, host)).toBe(world.nodes.size - 1)
  }
}

describe('copies of the disks', () => {
  it.each([
    ['list', listOf('abc'), listOf('xyz')],
    ['name', {}, { discover: 'dns:trial:1' }],
    ['secret', {}, { joinSecret: otherSecret }],
  ])('run by themselves with another %s, while an original is down', async (_, live, trial) => {
    const world = await cloned(live)
    await world.kill('a')
    await world.start('x', trial)
    await world.pass(5_000)
    expect(world.at('x').replica.links).toMatchObject({ sentBytes: 0, receivedBytes: 0 })
    expect(world.at('x').status().waiting).toMatch(/it has another (discover|joinSecret).*nitrostate member recover/)
    await world.start('y', trial)
    await world.ready('x', 'y')
    await world.at('x').store.put('key', 'trial')
    await world.run('a')
    await world.pass(5_000)
    for (const host of originals) expect(await read(world, host)).toBe('live')
    expect(await read(world, 'y')).toBe('trial')
    expect(linksOf(world, 'x')).toBe(1)
  })

  it('never teach their clients the address of an original', async () => {
    const world = await cloned(listOf('abc'))
    for (const host of ['x', 'y']) await world.start(host, listOf('xyz'))
    const learned = new Set<string>()
    for (let poll = 0; poll < 200; poll++) {
      await world.pass(50)
      const members = await world.at('x').admin.members()
      for (const address of withMembers(['x:1'], ['x:1'], members, 'x:1')) learned.add(address)
    }
    expect([...learned]).toEqual(['x:1', 'y:1'])
    await world.kill('y')
    await world.pass(500)
    expect(withMembers(['x:1'], [...learned], await world.at('x').admin.members(), 'x:1')).toEqual([...learned])
  })

  it.each([
    ['list', listOf('abc'), listOf('xyz')],
    ['name', {}, { discover: 'dns:trial:1' }],
  ])('name no original as a member or as the leader, with another %s', async (_, live, trial) => {
    const world = await cloned(live)
    const absent = (await world.at('a').admin.members()).find(({ address }) => address === 'c:1')
    const named = new Set<string>()
    for (const host of ['x', 'y']) await world.start(host, trial)
    for (let poll = 0; poll < 500; poll++) {
      for (const node of [world.at('x'), world.at('y')]) {
        named.add(node.service.leaderAddress())
        for (const { address } of await node.admin.members()) named.add(address)
      }
      await world.pass(10)
    }
    expect([...named].filter((one) => /^[abc]:/.test(one))).toEqual([])
    // A member that was seen keeps its address, even when DNS drops it.
    world.dns = (asker) => (asker === 'x' ? ['x'] : originals)
    await world.kill('y')
    await world.pass(5_000)
    const addresses = (await world.at('x').admin.members()).map(({ address }) => address)
    expect(addresses.toSorted()).toEqual([`member-${absent.id}.invalid:1`, 'x:1', 'y:1'])
  })

  it('do not give a lone original a majority', async () => {
    const world = await cloned(listOf('abc'))
    await world.kill('a', 'b')
    for (const host of copies) await world.start(host, listOf('xyz'))
    await world.pass(10_000)
    expect(linksOf(world, 'c')).toBe(0)
    await world.run('a')
    expect(await read(world, 'c')).toBe('live')
  })

  it('stay apart at the address of their original, which outdated DNS still names', async () => {
    const world = await cloned()
    await world.kill('a')
    world.dns = (asker) => (asker === 'a' ? ['a'] : originals)
    await world.start('a', { discover: 'dns:trial:1' }, 'x')
    await world.pass(10_000)
    expect(world.at('a').replica.links).toMatchObject({ sentBytes: 0, receivedBytes: 0 })
  })

  it('stay apart without discover, while their original is down', async () => {
    const world = await cloned(listOf('abc'))
    const { name } = world.at('a').status()
    await world.kill('a')
    await world.start('x', manual(name))
    await world.pass(10_000)
    expect(world.at('x').replica.links).toMatchObject({ sentBytes: 0, receivedBytes: 0 })
  })

  it('leave originals without discover alone', async () => {
    const world = await cloned(listOf('abc'))
    for (const host of originals) await roll(world, manual(world.at(host).status().name), [host])
    await world.kill('a')
    await world.start('x', listOf('xyz'))
    await world.pass(10_000)
    expect(world.at('x').replica.links).toMatchObject({ sentBytes: 0, receivedBytes: 0 })
  })
})

describe('the replicas of one environment', () => {
  it('move one by one to a list that shares no address with the first', async () => {
    const world = await cloned(listOf('abc'))
    for (const [from, to, list] of [
      ['a', 'd', 'bcd'],
      ['b', 'e', 'cde'],
      ['c', 'f', 'def'],
    ]) {
      await world.kill(from)
      await world.start(to, listOf(list), from)
      await world.ready(to)
      await world.pass(4_000)
      expect(linksOf(world, to)).toBe(2)
    }
    expect(await read(world, 'f')).toBe('live')
  })

  it('move all at once to another list and another secret', async () => {
    const world = await cloned(listOf('abc'))
    await world.kill(...originals)
    for (const host of copies) await world.start(host, { ...listOf('xyz'), joinSecret: otherSecret })
    await world.ready(...copies)
    expect(await read(world, 'z')).toBe('live')
  })

  it('link unlisted learners, also while the list changes', async () => {
    const world = await cloned(listOf('abc'))
    await world.run('d')
    await world.start('e', listOf('abe'))
    await world.ready('e')
    await roll(world, listOf('abe'), ['e', 'd', 'c', 'a'])
    expect(await read(world, 'd')).toBe('live')
  })

  it('change from a list to a name, to another name, and back', async () => {
    const world = await cloned(listOf('abc'))
    for (const options of [{ discover: 'dns:one:1' }, { discover: 'dns:two:1' }, {}]) await roll(world, options)
    expect(await read(world, 'c')).toBe('live')
  })

  it('change their secret in two deploys', async () => {
    const world = await cloned()
    await roll(world, { joinSecret: [joinSecret, otherSecret] })
    await roll(world, { joinSecret: otherSecret })
    expect(await read(world, 'c')).toBe('live')
  })

  it.each([[[]], [['b']]])('restart and move while DNS answers %j', async (answer) => {
    const world = await cloned()
    world.dns = () => answer
    await world.kill('c')
    await world.start('d', {}, 'c')
    await world.ready('d')
    await roll(world, {}, ['a', 'b'])
    expect(await read(world, 'd')).toBe('live')
  })

  it('take a refused member back unchanged once its setting is right', async () => {
    const world = await cloned(listOf('abc'))
    const { name } = world.at('a').status()
    await world.kill('a')
    await world.start('a', { joinSecret: otherSecret, onQuorumLoss: 'reset' })
    await expect(world.at('a').ready({ timeoutMs: 70_000 })).rejects.toThrow('a joinSecret in common')
    await roll(world, {}, ['a'])
    expect(world.at('a').status().name).toBe(name)
  })

  it.each(['0', 'd'])('link with the unlisted member %s without discover, whatever it advertises', async (host) => {
    const world = await cloned(listOf('abc'))
    const [{ replica }] = await world.run(host)
    await world.kill(host)
    // By then, nobody dials an absent learner.
    await world.pass(20_000)
    await world.start(host, { ...manual(replica.options.name), advertise: 'behind-a-proxy:1' })
    await world.pass(10_000)
    expect(linksOf(world, host)).toBe(3)
  })
})
