/** Members of a BFT cluster serve at new addresses at once, and the operator's signature makes these last. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { capabilities } from '../../../base/index.ts'
import { connectSession } from '../../../net/index.ts'
import type { Hello } from '../../../net/index.ts'
import { signChange } from '../../../src/replica/index.ts'
import { change, key, operator, restoreWithoutOperator } from '../signed-members.ts'
import { encrypted } from '../trust/bft-world.ts'
import type { Member } from '../trust/bft-world.ts'
import { MovingWorld, peersAt } from './world.ts'
import type { Hosts } from './world.ts'

const old = { a: 'a', b: 'b', c: 'c', d: 'd' }
const moved = { a: 'b', b: 'a', c: 'y', d: 'z' }

let world: MovingWorld
beforeEach(() => {
  world = new MovingWorld()
  world.usual = { consensus: 'bft', operator }
})
afterEach(() => world[Symbol.asyncDispose]())

const on = (host: string): Member => world.at.get(host) as Member
const expectTable = (table: string, hosts?: string[]): Promise<void> => world.expectTable(table, hosts)

async function sign(at: Member, hosts: Hosts): Promise<void> {
  const { clusterId, epoch } = await at.admin.card()
  const moving = Object.entries(hosts).map(([name, host]) => ({ name, address: `${host}:1` }))
  const signed = signChange({ clusterId, epoch, leaving: [], joining: [], moving }, (text) => key.sign(text))
  await at.admin.changeMembers(signed)
}

async function found(): Promise<void> {
  await world.serve(old)
  // The flags come on meanwhile.
  await world.pass(2_000)
}

async function move(hosts: Hosts): Promise<void> {
  await found()
  await on('a').store.put('k', 'v')
  await world.halt()
  await world.serve(hosts)
}

test.each([
  ['in plain text', {}],
  ['over TLS', encrypted],
])('all move %s, and the command of the log makes the addresses last', async (_, options) => {
  world.usual = { ...world.usual, ...options }
  await move(moved)
  await on('z').store.put('moved', 'yes')
  await world.pass(7_000)
  expect(world.warnings.get('z')).toEqual([
    expect.stringContaining('"nitrostate member update a b:1 b a:1 c y:1 d z:1 --endpoints z:1 --operator-key FILE"'),
  ])
  await sign(on('z'), moved)
  await expectTable('a=b b=a c=y d=z')
  await world.halt()
  for (const [name, host] of Object.entries(moved)) await world.start(name, host)
  await on('y').ready({ timeoutMs: 10_000 })
  expect((await on('y').store.get('moved'))?.text()).toBe('yes')
})

test('a member that stays, and is down until the addresses are signed, catches up with its old list', async () => {
  const hosts = { a: 'a', b: 'x', c: 'y', d: 'z' }
  await found()
  await world.halt()
  await world.serve(hosts, ['b', 'c', 'd'])
  await sign(on('x'), { b: 'x', c: 'y', d: 'z' })
  await expectTable('a=a! b=x c=y d=z')
  await world.serve(old, ['a'])
  await expectTable('a=a b=x c=y d=z')
})

test('a new member joins before the addresses are signed, and another one after', async () => {
  await move(moved)
  for (const name of ['e', 'f']) {
    await change(on('z'), { joining: [await world.start(name, name, { join: ['y:1'] })] })
    await on(name).ready({ timeoutMs: 20_000 })
    if (name === 'e') await sign(on('z'), moved)
  }
  await expectTable('a=b b=a c=y d=z e=e f=f')
})

test('a cluster without an operator serves for as long as it is given the list', async () => {
  await restoreWithoutOperator(world, Object.keys(old), (name) => world.diskOf(name))
  await move(moved)
  await world.halt()
  await world.serve(moved)
  await world.pass(7_000)
  expect(world.warnings.get('z')).toEqual([expect.stringContaining('always start its members with the new --peers')])
})

test('a signed move is refused if an address is taken, or a name is unknown', async () => {
  await found()
  await expect(sign(on('a'), { a: 'b' })).rejects.toThrow('b has the address b:1')
  await expect(sign(on('a'), { e: 'x' })).rejects.toMatchObject({ code: 'MemberUnknown' })
  await expectTable('a=a b=b c=c d=d')
})

test('while a member holds the baseline back, the others take no signed move', async () => {
  await world.startAll(old, ['a', 'b', 'c'])
  await world.start('d', 'd', { peers: peersAt(old), flagsUpTo: 11 })
  await world.pass(5_000)
  await expect(sign(on('a'), { d: 'z' })).rejects.toThrow('held back by d')
})

/** Sends a hello that announces its address to `a`. */
async function probeA(given: Hello): Promise<void> {
  const hello = { ...given, channel: 'client' as const }
  expect(hello.capabilities).toContain(capabilities.announcesAddress)
  const link = await world.network.transport('c').dial('a:1', { timeoutMs: 1_000 })
  const session = await connectSession(link, hello, {
    scheduler: world.time,
    timeoutMs: 1_000,
    verify: () => undefined,
  })
  await world.pass(100)
  session.close()
}

test('a member cannot announce an address in the name of another', async () => {
  await found()
  const real = on('d').replica.handshakes.helloTo('a', 'control', undefined)
  await world.halt(['d'])
  await probeA({ ...real, address: 'elsewhere:1' })
  expect(on('a').replica.group?.peers.addressOf(4)).toBe('d:1')
})

test.each(['0.0.0.0:1', 'nowhere', 'x; echo:1'])(
  'a member that announces the address %s is not followed',
  async (advertise) => {
    await found()
    const { replica } = on('d')
    await world.halt(['d'])
    Object.defineProperty(replica, 'address', { value: advertise })
    await probeA(replica.handshakes.helloTo('a', 'control', undefined))
    expect(on('a').replica.group?.peers.addressOf(4)).toBe('d:1')
  },
)
