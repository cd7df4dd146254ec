/** Tests the simulation of verifying clients. `npm run sim -- --receipts` has many more runs. */
import { expect, test } from 'vitest'
import { lies } from '../../simulator/coverage-table/receipt-rows.ts'
import { receiptKnobsOf } from './knobs.ts'
import { simulateReceipts } from './run.ts'

const knobs = { lies, tls: 'on', requiresAfterMs: 0, faultsMs: 3_000, syncClients: 2, syncMs: 3_000 } as const

test('four members with a liar deceive no client, and a seed gives one run', { timeout: 120_000 }, async () => {
  const run = await simulateReceipts(1, { knobs: { ...knobs, nodes: 4 } })
  expect(run.violations).toEqual([])
  for (const row of ['accepted', 'a liar was left for a false one', 'signatures required', 'request ended in time'])
    expect(run.coverage[`receipt: ${row}`], row).toBeGreaterThan(0)
  expect((await simulateReceipts(1, { knobs: { ...knobs, nodes: 4 } })).trace.hash).toBe(run.trace.hash)
})

test('every run has as many liars as its cluster tolerates', () => {
  const all = Array.from({ length: 50 }, (_, seed) => receiptKnobsOf(seed))
  const sizes = all.map(({ liars, nodes }) => `${Object.keys(liars).length} of ${nodes}`)
  expect(new Set(sizes)).toEqual(new Set(['1 of 4', '2 of 7']))
})
