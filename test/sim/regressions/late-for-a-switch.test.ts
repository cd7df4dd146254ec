import { expect, test } from 'vitest'
import { cluster } from '../../simulator/cluster/cluster.ts'
import { probe } from '../../simulator/workloads/modules/probe.ts'

test('a member that waits for a module amid a hand-out keeps the entries that its core looks at before an election', async () => {
  const sizes = { logRetainEntries: 8, flushIntervalMs: 200 }
  const three = cluster(3, { seed: 1, sizes, tickMs: 50, electionTimeoutMs: 300 })
  three.startAll()
  await three.until(() => three.converged(), 10_000)
  await three.run(1_000)
  const { admin, store } = three.node(three.leader()!)!
  const late = three.names.find((name) => name !== three.leader())!
  const indexOfLate = (): number => three.node(late)!.status().appliedIndex
  const before = indexOfLate()
  three.member(late).engineFaults = { late: 1, failing: 0 }
  three.isolate(late, 'cut')
  await three.answer(admin.deployProgram('probe', probe(1)))
  // It gets the deploy and the entry of the switch together, and stops between them.
  three.rejoin(late)
  expect(await three.until(() => indexOfLate() > before, 10_000)).toBe(true)
  for (let i = 0; i < 15; i++) await three.answer(store.put('key', `${i}`))
  three.isolate(late, 'cut')
  await three.run(900)
  three.rejoin(late)
  await three.until(() => three.converged(), 10_000)
  expect(three.violations.found).toEqual([])
  expect(three.converged()).toBe(true)
})
