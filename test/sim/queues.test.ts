import { expect, test } from 'vitest'
import { knobsOf } from '../simulator/simulation.ts'
import type { Knobs } from '../simulator/knobs.ts'
import { climates } from './mutants/climates.ts'

const withQueue = (given: Partial<Knobs>, seeds = 300) =>
  [...Array(seeds).keys()].filter((seed) => (knobsOf(seed, given).queueApps ?? 0) > 0)

test.each(['raft', 'bft'] as const)('about one ordinary seed in nine has a queue on %s', (consensus) => {
  const { length } = withQueue({ consensus })
  expect(length).toBeGreaterThan(20)
  expect(length).toBeLessThan(50)
})

test('no other climate has a queue, and simpler knobs add none', () => {
  const withKnobs = Object.entries(climates).filter(([, knobs]) => Object.keys(knobs).length > 0)
  expect(withKnobs.filter(([, knobs]) => withQueue(knobs, 30).length > 0).map(([name]) => name)).toEqual(['queues'])
  expect(withQueue({ skew: 0 })).toEqual(withQueue({}))
})
