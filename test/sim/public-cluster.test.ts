/** The virtual cluster that users get, without what the simulator adds to it. */
import { expect, test } from 'vitest'
import * as testing from '../../src/testing/index.ts'
import { cluster as simulatorCluster } from '../simulator/cluster/cluster.ts'

const { checkHistory, cluster, recordStore } = testing

async function failOver(world: testing.Cluster): Promise<string> {
  world.startAll()
  await world.until(() => world.converged(), 10_000)
  const store = recordStore(world, 'alice', (await world.answer(world.client('alice').connect())).store)
  await world.answer(store.put('colour', 'blue'))
  world.restart(world.leader() ?? 'n1')
  await world.answer(store.put('colour', 'green', { timeoutMs: 20_000 }))
  expect(await checkHistory(world)).toEqual([])
  return world.trace.hash
}

test.each([
  { consensus: 'raft', size: 3 },
  { consensus: 'bft', size: 4 },
] as const)('on $consensus, a seed gives users the same run as it gives the simulator', async ({ consensus, size }) => {
  const options = { seed: 7, consensus }
  expect(await failOver(cluster(size, options))).toBe(await failOver(simulatorCluster(size, options)))
})

test('a read of a value that the recorded history does not explain is reported', async () => {
  const one = cluster(1, { seed: 1 })
  one.startAll()
  const { store } = await one.answer(one.client('alice').connect())
  await one.answer(recordStore(one, 'alice', store).put('colour', 'blue'))
  await one.answer(store.put('colour', 'green'))
  expect(await checkHistory(one)).toContainEqual(expect.stringMatching(/^linearizable: /))
})

test('a cluster with Byzantine members is refused, since it would be honest', () => {
  const options = { seed: 1, consensus: 'bft', liars: { n4: 'silent' } } as const
  expect(() => cluster(4, options)).toThrow(/liars.*npm run sim/)
})
