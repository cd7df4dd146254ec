/** Tests encrypted virtual clusters: clients and nodes join by invites, and a man in the middle is detected. */
import { expect, test } from 'vitest'
import { present } from '../../base/index.ts'
import { cluster } from '../simulator/cluster/cluster.ts'
import type { Cluster } from '../simulator/cluster/cluster.ts'
import { Intruder } from '../simulator/faults/intruder.ts'

async function formed(seed: number): Promise<Cluster> {
  const world = cluster(3, { seed, tls: 'on' })
  world.startAll()
  expect(await world.until(() => world.converged() && world.watched.inForce.whole, 10_000)).toBe(true)
  return world
}

/** An invite for a machine, which first asks n1. */
async function invite(world: Cluster): Promise<string> {
  const { trust } = present(world.node('n1'), 'n1')
  return (await world.answer(trust.invite({}))).invite
}

test('clients and machines come in by invites, and members are linked encrypted', async () => {
  const world = await formed(1)
  const ada = await world.answer(world.client('ada').connect())
  await world.answer(ada.store.put('a', 'b'))
  expect((await world.answer(ada.store.get('a')))?.text()).toBe('b')
  const status = await world.answer(ada.trust.status())
  expect(status).toMatchObject({ isRequired: true, plainConnections: 0 })
  expect(status.members.map(({ isPlain }) => isPlain)).toEqual([false, false, false])
  world.add('n4', await invite(world))
  world.start('n4')
  expect(await world.until(() => world.converged(), 20_000)).toBe(true)
  expect(world.violations.found).toEqual([])
})

test('a founder that lost power before the others formed the cluster still gets in', async () => {
  let formedWithoutIt = 0
  for (const seed of [1, 2, 3, 4]) {
    const world = cluster(3, { seed, tls: 'on' })
    world.crashAtPoint('n1', 1, 'bootstrap:before-form')
    world.startAll()
    // The others form only if the founder's agreement has reached them before it lost power.
    const areFormed = (): boolean => ['n2', 'n3'].every((name) => world.node(name)?.status().ready === true)
    if (await world.until(areFormed, 10_000)) formedWithoutIt++
    expect(world.isRunning('n1')).toBe(false)
    world.start('n1')
    expect(await world.until(() => world.converged(), 10_000)).toBe(true)
    expect(world.violations.found).toEqual([])
  }
  expect(formedWithoutIt).toBeGreaterThan(0)
})

test('nobody who is no member gets the secret of an invite for a machine, and the machine asks the next member', async () => {
  const world = await formed(3)
  const intruder = new Intruder(world)
  let leaves = 0
  intruder.intercept('n4', 'n1', () => leaves++)
  expect(await world.until(() => leaves === 1, 5_000)).toBe(true)
  world.add('n4', await invite(world))
  world.start('n4')
  expect(await world.until(() => world.converged(), 20_000)).toBe(true)
  expect(world.violations.found).toEqual([])
})
