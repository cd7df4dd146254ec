/** Tests virtual BFT clusters with Byzantine members. `npm run sim -- --consensus bft` has many more runs. */
import { expect, test } from 'vitest'
import { flagNumbers } from '../../base/index.ts'
import { cluster } from '../simulator/cluster/cluster.ts'
import { knobsOf, simulate } from '../simulator/simulation.ts'
import { standardPrograms } from '../simulator/workloads/store/standard.ts'

test('programs come into force although the first member tells nobody of commands', async () => {
  const four = cluster(4, { seed: 1, consensus: 'bft', liars: { n1: 'silent' }, programs: standardPrograms })
  four.startAll()
  expect(await four.until(() => four.watched.inForce.whole, 10_000)).toBe(true)
  expect(four.violations.found).toEqual([])
})

test('liars are drawn from the members that a run is given', () => {
  const all = Array.from({ length: 50 }, (_, seed) => knobsOf(seed, { consensus: 'bft', nodes: 4 }).liars)
  expect(new Set(all.map((liars) => Object.keys(liars).join()))).toEqual(new Set(['', 'n1', 'n2', 'n3', 'n4']))
})

test('one member of four may sign two blocks in each of its views', { timeout: 60_000 }, async () => {
  const liars = { n2: 'twins' } as const
  const { coverage, violations } = await simulate(3, {
    knobs: { consensus: 'bft', nodes: 4, liars, faultsMs: 5_000, operations: 30, everyMs: 150, syncClients: 0 },
  })
  expect(violations).toEqual([])
  expect(coverage['liar: twins']).toBeGreaterThan(0)
})

test(
  'a flag stays off until the last member is upgraded, although a liar activates it',
  { timeout: 60_000 },
  async () => {
    const four = cluster(4, { seed: 1, consensus: 'bft', liars: { n4: 'activator' }, programs: standardPrograms })
    const flags = new Set<number>()
    four.checkers.add({
      applied: (_node, _entry, machine) => machine.activation.active.flags.forEach((flag) => flags.add(flag)),
    })
    four.adversary.holdBackFlag()
    four.startAll()
    await four.run(2_000)
    await four.answer(four.node('n1').store.put('k', 'v'))
    await four.run(2_000)
    expect(four.coverage.list()['liar: activator']).toBeGreaterThan(0)
    expect(flags).not.toContain(flagNumbers.safeDefaults)
    four.adversary.begin(0)
    // The liar acts only when it sees a vote.
    for (let round = 0; round < 8; round++) {
      await four.run(1_000)
      await four.answer(four.node('n1').store.put('k', 'v'))
    }
    expect(await four.until(() => flags.has(flagNumbers.safeDefaults) && four.converged(), 15_000)).toBe(true)
    expect(four.violations.found).toEqual([])
  },
)
