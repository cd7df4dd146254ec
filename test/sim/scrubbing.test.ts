/** Tests scrubbing, and the repair that follows it, on whole members under virtual time. */
import { describe, expect, test, vi } from 'vitest'
import { latin1, present, utf8 } from '../../base/index.ts'
import { cluster } from '../simulator/cluster/cluster.ts'
import type { Cluster, ClusterOptions } from '../simulator/cluster/cluster.ts'

const valueOf = (name: string): string => `the value of ${name}`.padEnd(2_000, '.')

/** Each member's name is a key, whose value has a block of its own. */
async function formed(size: number, options: Partial<ClusterOptions> = {}) {
  const lines: string[] = []
  const world = cluster(size, { seed: 1, scrubIntervalMs: 2_000, log: (line) => void lines.push(line), ...options })
  world.startAll()
  expect(await world.until(() => world.converged() && world.watched.inForce.whole, 10_000)).toBe(true)
  const { store } = await world.answer(world.client('c1').connect())
  for (const name of world.names) {
    await world.answer(store.put(name, valueOf(name)))
    await world.run(300)
  }
  const logged = (name: string, text: string): boolean =>
    lines.some((one) => one.includes(` ${name} `) && one.includes(text))
  return { world, store, lines, logged }
}

function filesWith(world: Cluster, name: string, text: string): string[] {
  const files = [...world.member(name).disk.image()]
  return files
    .filter(([path, bytes]) => path.includes('/values-') && latin1(bytes).includes(text))
    .map(([path]) => path)
}

function rot(world: Cluster, name: string): void {
  const paths = filesWith(world, name, `the value of ${name}`)
  expect(paths).not.toEqual([])
  for (const path of paths) world.member(name).disk.overwrite(path, utf8(`value of ${name}`), utf8('VALUE'))
}

const isRotten = (world: Cluster, name: string): boolean => filesWith(world, name, 'the VALUE').length > 0
const statusOf = (world: Cluster, name: string) => present(world.node(name), name).status()
const damageOf = (world: Cluster, name: string) => statusOf(world, name).scrub?.damage

/** Writes without a pause until `enough`, or for `limitMs`. Every write must succeed. */
async function write(world: Cluster, store, limitMs: number, enough = () => false): Promise<void> {
  const untilMs = world.time.nowMs + limitMs
  const { scheduler } = world.client(`writer ${untilMs}`).life
  while (!enough() && world.time.nowMs < untilMs) {
    const writes = Array.from({ length: 20 }, async (_, at) => {
      await new Promise((resolve) => scheduler.after(15 * at, () => resolve(undefined)))
      await store.put('written', 'x', { timeoutMs: 3_000 })
    })
    await world.answer(Promise.all(writes))
  }
}

async function expectRepaired(world: Cluster): Promise<void> {
  expect(await world.until(() => world.converged(), 10_000)).toBe(true)
  for (const name of world.names) expect([isRotten(world, name), damageOf(world, name)]).toEqual([false, ''])
  expect(world.violations.found).toEqual([])
}

describe.each([
  ['raft', 3],
  ['bft', 4],
] as const)('on %s', (consensus, size) => {
  test('two members with different damage, one of them the leader, are repaired in turn while a client writes', async () => {
    const { world, store } = await formed(size, { consensus })
    const first = world.leader() ?? 'n1'
    const victims = [first, first === 'n2' ? 'n3' : 'n2']
    for (const name of victims) rot(world, name)
    await write(world, store, 30_000, () => {
      const behind = victims.filter((name) => statusOf(world, name).lagEntries > 5)
      expect(behind.length).toBeLessThan(2)
      return !victims.some((name) => isRotten(world, name))
    })
    await expectRepaired(world)
  })

  test('members that are all damaged serve what is intact, and say what to do', async () => {
    const { world, store, logged } = await formed(size, { consensus })
    for (const name of world.names) rot(world, name)
    for (let round = 0; round < 5; round++) {
      await world.run(6_000)
      await world.answer(store.put('written', 'x', { timeoutMs: 1_000 }))
    }
    for (const name of world.names) {
      const other = name === 'n1' ? 'n2' : 'n1'
      expect((await world.answer(present(world.node(name), name).store.get(other)))?.text()).toBe(valueOf(other))
      expect(damageOf(world, name)).toMatch(/no peer has sent an intact state.*Do not restart it/)
      expect([statusOf(world, name).ready, logged(name, 'is unhealthy')]).toEqual([true, false])
    }
  })
})

test('an intact member ends one pass in each interval, and tells when', async () => {
  const { world } = await formed(1, { scrubIntervalMs: 5_000 })
  const ends = new Set<number | undefined>()
  await world.run(5_000)
  await world.until(() => ends.add(statusOf(world, 'n1').scrub?.lastPassMs) === undefined, 20_000)
  expect(ends.size).toBe(5)
  expect(damageOf(world, 'n1')).toBe('')
})

test('a member of an idle cluster is repaired without leaving service', async () => {
  const { world, logged } = await formed(3)
  rot(world, 'n3')
  await world.run(6_000)
  await expectRepaired(world)
  expect([logged('n3', 'is repaired'), logged('n3', 'is unhealthy')]).toEqual([true, false])
})

test('a single node goes on serving, and does not move the damaged block to make room', async () => {
  const { world, store } = await formed(1)
  rot(world, 'n1')
  await world.run(3_000)
  await write(world, store, 4_000)
  expect(damageOf(world, 'n1')).toMatch(/no other member is connected.*restore a backup/)
})

test('a member that is cut off keeps its state, and is repaired when a peer is back', async () => {
  const { world } = await formed(3)
  world.partition('n3', ['n1', 'n2'])
  rot(world, 'n3')
  await world.run(40_000)
  const read = present(world.node('n3'), 'n3').store.get('n1', { consistency: 'committed' })
  expect((await world.answer(read))?.text()).toBe(valueOf('n1'))
  world.heal()
  await world.run(15_000)
  await expectRepaired(world)
})

test('a leader is repaired from its only remaining peer', async () => {
  const { world, store } = await formed(3)
  const leader = present(world.leader(), 'a leader')
  world.crash(leader === 'n1' ? 'n2' : 'n1')
  rot(world, leader)
  await write(world, store, 20_000, () => !isRotten(world, leader))
  expect(isRotten(world, leader)).toBe(false)
})

test('a member that loses its peers in the middle of the repair goes on with its own state', async () => {
  const { world, store, lines, logged } = await formed(3)
  const victim = world.leader() === 'n1' ? 'n2' : 'n1'
  const others = world.names.filter((name) => name !== victim)
  rot(world, victim)
  await write(world, store, 20_000, () => logged(victim, 'is unhealthy'))
  // The chunks of a small state can arrive together, so all but the first are lost with the links.
  const { snapshots } = world.node(victim).replica.group
  const take = snapshots.chunk.bind(snapshots)
  const chunks = vi.spyOn(snapshots, 'chunk').mockReturnValue().mockImplementationOnce(take)
  expect(await world.until(() => lines.filter((one) => one.includes('receiving a snapshot')).length === 2, 5_000)).toBe(
    true,
  )
  world.partition(victim, others)
  chunks.mockRestore()
  await world.run(2_000)
  const read = present(world.node(victim), victim).store.get('n3', { consistency: 'committed' })
  expect((await world.answer(read))?.text()).toBe(valueOf('n3'))
  expect([isRotten(world, victim), logged(victim, 'has recovered')]).toEqual([true, true])
  world.heal()
  await write(world, store, 3_000)
  expect(await world.until(() => world.converged(), 1_000)).toBe(true)
})

test('damage that a backup finds is repaired, even if scrubbing is off', async () => {
  const { world } = await formed(3, { scrubIntervalMs: 0 })
  rot(world, 'n2')
  await world.run(10_000)
  expect(statusOf(world, 'n2').scrub).toBeUndefined()
  const saving = async () => {
    for await (const chunk of present(world.node('n2'), 'n2').admin.snapshot()) expect(chunk.length).toBeGreaterThan(0)
  }
  await expect(world.answer(saving())).rejects.toMatchObject({ code: 'StateDamaged' })
  await world.run(5_000)
  expect([isRotten(world, 'n2'), statusOf(world, 'n2').scrub]).toEqual([false, undefined])
})

test('a leader that finds damage while it sends a snapshot keeps its state', async () => {
  const { world, store, logged } = await formed(3, { scrubIntervalMs: 0 })
  const leader = present(world.leader(), 'a leader')
  const behind = leader === 'n1' ? 'n2' : 'n1'
  world.crash(behind)
  await write(world, store, 2_000)
  rot(world, leader)
  world.start(behind)
  await world.run(30_000)
  expect([logged(leader, 'a snapshot has found damage'), logged(leader, 'state damaged:')]).toEqual([true, false])
  expect([isRotten(world, leader), world.converged()]).toEqual([false, true])
})

test.each(['identity', 'keys', 'membership', 'state/current', 'log/witness', 'shares'])(
  'a damaged file %s is written again, so that the member can start',
  async (file) => {
    const { world, logged } = await formed(3)
    if (file === 'shares') await world.answer(present(world.node('n1'), 'n1').draws.draw('first'))
    await world.run(3_000)
    expect(world.damageFile('n1', 'rot', (path) => path.endsWith(`/${file}`))).toBeDefined()
    await world.run(3_000)
    expect(logged('n1', 'has written it again')).toBe(true)
    world.restart('n1')
    await expectRepaired(world)
    expect(logged('n1', 'is damaged')).toBe(false)
  },
)

test.each([
  ['raft', 3, '/log/wal-0'],
  ['bft', 4, '/votes/'],
] as const)('on %s, damage in a log is reported until its segment is dropped', async (consensus, size, folder) => {
  const { world, store } = await formed(size, { consensus })
  await world.run(2_000)
  const segment = [...world.member('n1').disk.image().keys()]
    .filter((path) => path.includes(folder) && path.includes('wal-0'))
    .toSorted()
    .at(-1)
  world.member('n1').disk.overwrite(present(segment, 'a segment'), utf8('NSRE'), utf8('NSRX'))
  await world.run(3_000)
  expect(damageOf(world, 'n1')).toMatch(/the record at 512 is not what was written.*member replace n1/)
  await write(world, store, 20_000, () => damageOf(world, 'n1') === '')
  expect(damageOf(world, 'n1')).toBe('')
})
