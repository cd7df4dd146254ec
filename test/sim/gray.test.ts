import { expect, test } from 'vitest'
import { lastingFaultKinds } from '../simulator/coverage-table/gray-rows.ts'
import { cluster } from '../simulator/cluster/cluster.ts'
import { simulate } from '../simulator/simulation.ts'
import { grayClimates } from './mutants/gray-climates.ts'

test.each(lastingFaultKinds)('requests end in time under the lasting fault "%s"', { timeout: 60_000 }, async (kind) => {
  const { coverage, violations } = await simulate(1, { knobs: { ...grayClimates.gray, lastingFaults: [kind] } })
  expect(violations).toEqual([])
  expect(coverage[`gray phase: ${kind}`]).toBe(1)
  expect(coverage['gray phase: request ended in time']).toBeGreaterThan(10)
})

test('a name whose look-ups hang cannot be dialed until they are resumed, while its connections go on', async () => {
  const one = cluster(1, { seed: 1 })
  one.startAll()
  await one.until(() => one.converged(), 10_000)
  const early = await one.answer(one.client('early').connect())
  const late = one.client('late')
  one.nameServer.hang('n1')
  await expect(one.answer(late.connect())).rejects.toThrow('its look-up hangs')
  await one.answer(early.store.put('k', 'v'))
  one.nameServer.resume('n1')
  await one.answer(late.connect())
})
