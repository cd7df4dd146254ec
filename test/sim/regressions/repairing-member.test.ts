/**
 * Tests that a member that is repairing its state still enforces the encryption requirement and the revocations of its
 * last state.
 */
import { expect, test } from 'vitest'
import { present } from '../../../base/index.ts'
import { cluster } from '../../simulator/cluster/cluster.ts'
import type { Cluster } from '../../simulator/cluster/cluster.ts'
import { Intruder } from '../../simulator/faults/intruder.ts'
import type { Node } from '../../../src/node/index.ts'

const waiting = 'waiting for a peer to send its state'

async function formed(): Promise<{ readonly world: Cluster; readonly first: Node }> {
  const world = cluster(3, { seed: 1, tls: 'both' })
  world.startAll()
  expect(await world.until(() => world.converged() && world.watched.inForce.whole, 10_000)).toBe(true)
  const first = present(world.node('n1'), 'n1')
  await world.answer(first.trust.invite({}))
  return { world, first }
}

/** Lets n3 find its state damaged while no other member can send it one. */
async function damaged(world: Cluster, { store }: Node): Promise<Node> {
  await world.answer(store.put('long', 'x'.repeat(50_000)))
  await world.run(2_000)
  // After a start the value is on the disk alone.
  world.restart('n3')
  expect(await world.until(() => world.converged(), 10_000)).toBe(true)
  const last = present(world.node('n3'), 'n3')
  world.partition('n3', ['n1', 'n2'])
  world.rotState('n3')
  const read = last.store.get('long', { consistency: 'committed', timeoutMs: 1_000 })
  await expect(world.answer(read)).rejects.toThrow('repairing its state')
  return last
}

async function healed(world: Cluster): Promise<void> {
  world.healAll()
  expect(await world.until(() => world.converged(), 10_000)).toBe(true)
  expect(world.violations.found).toEqual([])
}

test('a member that repairs its state goes on refusing plain text', async () => {
  const { world, first } = await formed()
  await world.answer(first.trust.require(true))
  const last = await damaged(world, first)
  new Intruder(world).enter('n3', 'plain text')
  await world.run(3_000)
  expect(last.status().waiting).toBe(waiting)
  await healed(world)
})

test('a member that repairs its state knows whose certificates were revoked, and whose were not', async () => {
  const { world, first } = await formed()
  const [ada, eve] = [
    await world.answer(world.client('ada').connect()),
    await world.answer(world.client('eve').connect()),
  ]
  await world.answer(first.trust.revoke('eve'))
  const last = await damaged(world, first)
  for (const name of ['ada', 'eve']) world.partition(name, ['n1', 'n2'])
  await expect(world.answer(eve.store.get('k'))).rejects.toThrow('the certificate of eve was revoked')
  await expect(world.answer(ada.store.get('k', { timeoutMs: 2_000 }))).rejects.toThrow('no answer')
  expect(last.status().waiting).toBe(waiting)
  world.heal('n3', ['n1', 'n2'])
  expect((await world.answer(ada.store.get('long')))?.text()).toHaveLength(50_000)
  await healed(world)
})
