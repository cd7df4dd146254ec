/** Members of a Raft cluster without `discover` come back at other addresses, and are given the new `peers`. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { MemoryFiles } from '../../../src/disk/index.ts'
import { encrypted } from '../trust/bft-world.ts'
import type { Member } from '../trust/bft-world.ts'
import { MovingWorld, peersAt } from './world.ts'

const old = { a: 'a', b: 'b', c: 'c' }
const moved = { a: 'x', b: 'y', c: 'z' }

let world: MovingWorld
beforeEach(() => {
  world = new MovingWorld()
})
afterEach(() => world[Symbol.asyncDispose]())

const on = (host: string): Member => world.at.get(host) as Member
const expectTable = (table: string, hosts?: string[]): Promise<void> => world.expectTable(table, hosts)

async function found(): Promise<void> {
  await world.serve(old)
  await on('a').store.put('k', 'v')
}

/** Counts the connections to hosts on which no member runs. */
async function watchHosts(...hosts: string[]): Promise<string[]> {
  const dialed: string[] = []
  for (const host of hosts) {
    await world.network.transport(host).listen(`${host}:1`, (link) => {
      dialed.push(host)
      link.close()
    })
  }
  return dialed
}

test.each([
  ['all move', moved, 'a=x b=y c=z'],
  ['all swap their addresses', { a: 'b', b: 'c', c: 'a' }, 'a=b b=c c=a'],
  ['two swap their addresses', { a: 'a', b: 'c', c: 'b' }, 'a=a b=c c=b'],
  ['a majority moves', { a: 'x', b: 'b', c: 'z' }, 'a=x b=b c=z'],
])('when %s, the cluster serves, records the addresses, and needs the list no more', async (_, hosts, table) => {
  await found()
  await world.halt()
  await world.serve(hosts)
  await expectTable(table)
  await world.pass(10_000)
  expect([...world.warnings.values()].flat()).toEqual([])
  await world.halt()
  for (const [name, host] of Object.entries(hosts)) await world.start(name, host)
  await on(hosts.a).ready({ timeoutMs: 5_000 })
  expect((await on(hosts.a).store.get('k'))?.text()).toBe('v')
})

test.each(['a', 'c'])('%s moves alone while the others run with the old list', async (name) => {
  await found()
  await world.halt([name])
  await world.serve({ ...old, [name]: 'x' }, [name])
  await expectTable('a=a b=b c=c'.replace(`=${name}`, '=x'))
})

test('two swap their addresses while the third runs with the old list, and no link is dropped for the wrong member', async () => {
  await found()
  await world.halt(['b', 'c'])
  await world.serve({ a: 'a', b: 'c', c: 'b' }, ['b', 'c'])
  await expectTable('a=a b=c c=b')
  expect([...world.warnings.values()].flat().join()).not.toContain('DuplicateName')
  expect(world.warnings.get('a')?.join()).not.toContain(', not ')
})

test('a cluster moves over TLS, back again, and takes a new member', async () => {
  world.usual = { consensus: 'raft', ...encrypted }
  await found()
  for (const [hosts, table] of [[moved, 'a=x b=y c=z'] as const, [old, 'a=a b=b c=c'] as const]) {
    await world.halt()
    await world.serve(hosts)
    await expectTable(table)
  }
  await world.start('d', 'd', { invite: (await on('a').trust.invite({})).invite })
  await on('d').ready()
  await expectTable('a=a b=b c=c d=d')
})

test('a member that has joined and a learner move like founders', async () => {
  await world.serve({ a: 'a' })
  await (await world.start('b', 'b', { join: ['a:1'] })).ready()
  await (await world.start('c', 'c', { join: ['a:1'], learner: true })).ready()
  await world.pass(2_000)
  await world.halt()
  await world.serve(moved)
  await expectTable('a=x b=y c=z')
  expect((await on('x').admin.members()).map(({ role }) => role)).toEqual(['voter', 'voter', 'learner'])
})

test.each(['a', 'c'])('%s is down during the move, and its old address is never dialed', async (late) => {
  await found()
  await world.halt()
  const dialed = await watchHosts('a', 'b', 'c')
  const early = Object.keys(moved).filter((name) => name !== late)
  for (let start = 0; start < 2; start++) {
    await world.halt()
    await world.serve(moved, early)
    await world.pass(10_000)
  }
  expect(world.warnings.get('y')).toEqual([expect.stringContaining(`not found: ${late} at `)])
  await world.serve(moved, [late])
  await expectTable('a=x b=y c=z')
  expect(dialed).toEqual([])
})

test('a member that stays, but is down while the others move, finds them with its old list', async () => {
  await found()
  await world.halt()
  await world.serve({ a: 'a', b: 'y', c: 'z' }, ['b', 'c'])
  await expectTable('a=a! b=y c=z')
  await world.serve(old, ['a'])
  await expectTable('a=a b=y c=z')
})

test.each([100, 900, 1_100, 1_300, 1_500])('a power cut %i ms into the move only delays it', async (ms) => {
  await found()
  await world.halt()
  await world.startAll(moved)
  await world.pass(ms)
  for (const [name, host] of Object.entries(moved)) {
    world.network.killHost(host)
    world.diskOf(name).crash()
  }
  await world.halt()
  await world.serve(moved)
  await expectTable('a=x b=y c=z')
})

test('without a majority the log names whom it misses, and no command that needs a majority', async () => {
  await found()
  await world.halt()
  await world.startAll(moved, ['a'])
  await world.pass(60_000)
  expect(world.warnings.get('x')).toEqual([expect.stringContaining('not found: b at y:1, c at z:1. Start each')])
})

test('a member that advertises another address than its entry of the list is told so', async () => {
  await found()
  await world.halt()
  await world.start('a', 'x', { peers: peersAt(moved), advertise: '0.0.0.0:1' })
  await world.pass(10_000)
  expect(world.warnings.get('x')).toEqual([expect.stringContaining('start it with --advertise x:1')])
})

test.each([
  ['the founding list', old],
  ['the list of an earlier move', moved],
])('%s does not undo an update', async (_, hosts) => {
  await found()
  await world.halt()
  await world.serve(hosts)
  const others = `a=${hosts.a} b=${hosts.b}`
  await expectTable(`${others} c=${hosts.c}`)
  await on(hosts.a).admin.updateMember('c', 'w:1')
  await world.pass(1_000)
  await world.halt()
  await world.startAll(hosts)
  await world.pass(10_000)
  expect(await world.table(hosts.a)).toBe(`${others} c=w!`)
  expect(world.warnings.get(hosts.c)).toEqual([expect.stringContaining('start it with --listen w:1')])
  await world.halt([hosts.c])
  await world.start('c', 'w', { peers: peersAt(hosts) })
  await expectTable(`${others} c=w`)
})

test('the founding list does not undo a replacement', async () => {
  await found()
  await world.halt(['c'])
  await on('a').admin.replaceMember('c', 'w:1')
  world.wipe('c')
  await (await world.start('c', 'w', { join: ['a:1'] })).ready()
  await world.pass(2_000)
  await world.halt()
  const dialed = await watchHosts('c')
  await world.serve(old, ['a', 'b'])
  await world.start('c', 'w', { peers: peersAt(old) })
  await expectTable('a=a b=b c=w')
  expect(dialed).toEqual([])
})

test('a damaged record of moves is ignored', async () => {
  await found()
  await world.halt()
  await world.serve(moved)
  await expectTable('a=x b=y c=z')
  await world.halt()
  world.diskOf('a').damage('data/moves', (bytes) => (bytes[10] = (bytes[10] as number) ^ 1))
  await world.serve(moved)
  expect(world.warnings.get('x')).toEqual([expect.stringContaining('moves cannot be read')])
})

test('another cluster at a new address is refused, and neither table changes', async () => {
  await found()
  await world.halt(['a', 'c'])
  await world.start('other', 'z', { name: 'c' })
  await world.serve({ a: 'x', b: 'b', c: 'z' }, ['a'])
  await expectTable('a=x b=b c=c!', ['x', 'b'])
  expect(world.warnings.get('x')?.join()).toContain('belongs to another cluster')
  expect(await world.table('z')).toBe('c=z')
})

test.each(['a', 'c'])('a copy of the directory of %s does not displace the running member', async (name) => {
  await found()
  const files = [...world.diskOf(name).image()].filter(([path]) => !/^data\/(?:state|lock)/.test(path))
  await world.start(name, 'x', { peers: peersAt({ ...old, [name]: 'x' }) }, new MemoryFiles({ image: new Map(files) }))
  await world.pass(10_000)
  await expectTable('a=a b=b c=c', ['a', 'b', 'c'])
  expect(world.warnings.get('x')?.join()).toContain(`${name} already runs at ${name}:1`)
})
