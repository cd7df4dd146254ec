import { expect, test } from 'vitest'
import { differingPrograms } from './scenario.ts'
import { DifferingWorld } from './world.ts'

async function differ(world: DifferingWorld) {
  await world.outcomeOf(world.node('n1').programs.call('shop', 'key', null))
  await world.supervise(3_000)
}

async function started(variants: readonly number[], options = {}) {
  const world = new DifferingWorld(variants, { seed: 1, ...options })
  await world.start()
  return world
}

test.each([
  ['three states', 0, 'raft'],
  ['two states while the third member is down', 2, 'raft'],
  ['three states beside a liar', 1, 'bft'],
])('%s raise the alarm, and a choice ends it', async (_, seed, consensus) => {
  expect(await differingPrograms(seed, consensus)).toEqual([])
})

test('a leader in the minority stops once, cannot be chosen, and sends its clients to the majority', async () => {
  const world = await started([1, 0, 0])
  const { cluster } = world
  await cluster.answer(world.node('n1').admin.transferLeadership('n1'))
  await differ(world)
  expect(world.stops).toEqual(['n1 StateDiverged'])
  for (const name of ['a', 'b', 'c', 'd']) {
    const { store } = await cluster.answer(cluster.client(name, [], false).connect())
    expect((await cluster.answer(store.get('key'))).value).toEqual(Uint8Array.of(0x30))
  }
  await expect(world.node('n2').admin.chooseState('n1')).rejects.toThrow('n2, n3 agree and serve clients')
})

test('a member that a snapshot has mended does not stop again when it differs again', async () => {
  const world = await started([0, 0, 1])
  const { cluster } = world
  await differ(world)
  cluster.crash('n3')
  for (let count = 0; count < 100; count++) await cluster.answer(world.node('n1').store.put('other', 'x'))
  cluster.start('n3')
  expect(await cluster.until(() => cluster.converged(), 10_000)).toBe(true)
  await differ(world)
  expect(world.node('n3').status().divergence).toMatchObject({ isOutvoted: true })
  expect(world.stops).toEqual(['n3 StateDiverged'])
})

test('a choice needs an alarm and a connected member, and does not decide the next difference', async () => {
  const world = await started([0, 1, 2])
  const { cluster } = world
  const { admin } = world.node('n1')
  await expect(admin.chooseState('n1')).rejects.toThrow('no connected member reports')
  await differ(world)
  cluster.crash('n3')
  await cluster.run(5_000)
  await expect(admin.chooseState('n9')).rejects.toMatchObject({ code: 'MemberUnknown' })
  await expect(admin.chooseState('n3')).rejects.toThrow('n3 is not connected')
  await cluster.answer(admin.chooseState('n2'))
  await cluster.run(5_000)
  cluster.start('n3')
  expect(await cluster.until(() => cluster.converged(), 10_000)).toBe(true)
  await differ(world)
  expect(cluster.names.map((name) => world.node(name).status().divergence?.chosen)).toEqual(['', '', ''])
})

test('another member can be chosen when the chosen one fails', async () => {
  const world = await started([0, 1, 2])
  const { cluster } = world
  await differ(world)
  cluster.pause('n3')
  await cluster.answer(world.node('n1').admin.chooseState('n3'))
  await cluster.run(5_000)
  await cluster.answer(world.node('n1').admin.chooseState('n2'))
  await cluster.run(5_000)
  cluster.resume('n3')
  expect(await cluster.until(() => cluster.converged(), 20_000)).toBe(true)
  expect((await cluster.answer(world.node('n3').store.get('key'))).value).toEqual(Uint8Array.of(0x31))
})

test('an open watch ends with the alarm', async () => {
  const world = await started([0, 1])
  const watch = world.node('n2').store.watch({ key: 'other' })
  const ended = watch[Symbol.asyncIterator]()
    .next()
    .catch((error) => error)
  await differ(world)
  expect(await world.cluster.answer(ended)).toMatchObject({ code: 'StateDiverged', details: { method: 'key' } })
})

test('users can log in during an alarm, only root may choose, and the choice is audited', async () => {
  const lines = []
  const world = await started([0, 1, 2], { log: (line) => lines.push(line) })
  const { cluster } = world
  const { auth } = world.node('n1')
  for (const user of ['root', 'ann']) await cluster.answer(auth.userAdd(user, { password: user }))
  await cluster.answer(auth.userGrantRole('root', 'root'))
  await cluster.answer(auth.enable())
  await differ(world)
  for (const name of cluster.names) await world.restart(name)
  await cluster.run(3_000)
  for (const [user, outcome] of Object.entries({ ann: 'PermissionDenied', root: 'ok' })) {
    const { admin } = await cluster.answer(cluster.client(user).connect({ user, password: user }))
    expect(await world.outcomeOf(admin.chooseState('n3'))).toBe(outcome)
  }
  expect(await cluster.until(() => cluster.converged(), 10_000)).toBe(true)
  expect(lines.filter((line) => line.includes('chooseState'))).toHaveLength(2)
})

test('an encrypted cluster that restarts during an alarm takes a choice', async () => {
  const world = await started([0, 1, 2], { tls: 'on' })
  const { cluster } = world
  const { admin } = await cluster.answer(cluster.client('operator').connect())
  await differ(world)
  for (const name of cluster.names) await world.restart(name)
  await cluster.run(5_000)
  await cluster.answer(admin.chooseState('n2'))
  expect(await cluster.until(() => cluster.converged(), 10_000)).toBe(true)
})

test('on BFT a client cannot choose without a signature', async () => {
  const world = await started([0, 0, 1, 1], { consensus: 'bft' })
  await differ(world)
  const { admin } = await world.cluster.answer(world.cluster.client('client').connect())
  expect(await world.outcomeOf(admin.chooseState('n1'))).toBe('PermissionDenied')
})
