import { expect, test } from 'vitest'
import { simulateReplicas } from './run.ts'

const timeout = 120_000

test.each([
  'scaling',
  'lost disk',
  'new addresses',
  'lost quorum',
  'clusters meet',
  'cloned environment',
  'orderly stops',
  'majority replaced',
] as const)('replicas are one whole cluster after the episode "%s"', { timeout }, async (episode) => {
  const { violations, situations } = await simulateReplicas(1, { episode })
  expect(violations).toEqual([])
  expect(situations).toContain(`episode: ${episode}`)
})

test(
  'under reset, a survivor that restarts does not make the others wait for another minute',
  { timeout },
  async () => {
    const { violations, situations } = await simulateReplicas(94)
    expect(violations).toEqual([])
    expect(situations).toEqual(expect.arrayContaining(['lost quorum: reset', 'replicas: 10']))
  },
)

test('the same seed gives the same run', { timeout }, async () => {
  const run = await simulateReplicas(2)
  expect(run.violations).toEqual([])
  expect(await simulateReplicas(2)).toEqual(run)
})
