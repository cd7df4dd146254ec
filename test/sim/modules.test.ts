import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { cluster } from '../simulator/cluster/cluster.ts'
import { firstDifference } from '../../src/testing/runtime/trace.ts'
import { knobsOf, simulate } from '../simulator/simulation.ts'
import { editionOf, probe } from '../simulator/workloads/modules/probe.ts'
import { wat } from '../support/wasm.ts'
import { climates } from './mutants/climates.ts'

test('the bytes of the probe are those of its text', () => {
  const bytes = wat(readFileSync(new URL('probe.wat', import.meta.url), 'utf8'))
  expect(Buffer.from(probe(0)).toString('base64')).toBe(Buffer.from(bytes).toString('base64'))
  expect(editionOf(probe(70_000))).toBe(70_000)
})

test('few seeds have modules', () => {
  const seeds = Array.from({ length: 32 }, (_, seed) => seed)
  expect(seeds.filter((seed) => knobsOf(seed, { sessions: 10_000 }).moduleCallers > 0)).toEqual([11, 12, 27, 28])
})

test('a member whose engine fails halts, and answers as the others once its engine works', async () => {
  const three = cluster(3, { seed: 1 })
  three.startAll()
  await three.until(() => three.converged(), 10_000)
  await three.run(1_000)
  const { admin, programs } = three.node(three.leader()!)!
  const failing = three.member(three.names.find((name) => name !== three.leader())!)
  failing.engineFaults = { late: 0, failing: 1 }
  await three.answer(admin.deployProgram('probe', probe(7)))
  await three.answer(programs.call('probe', 'add', { id: 1 }))
  expect(failing.lives).toBeGreaterThan(1)
  failing.engineFaults = undefined
  expect(await three.until(() => three.converged(), 10_000)).toBe(true)
  expect(await three.answer(failing.node!.programs.query('probe', 'read', {}))).toMatchObject({ edition: 7, count: 1 })
  expect(three.violations.found).toEqual([])
})

test('one seed gives one run, also with engines that are late and fail', { timeout: 120_000 }, async () => {
  const knobs = { ...climates.modules, nodes: 3, faultsMs: 6_000, engineFaults: { late: 0.4, failing: 0.25 } }
  const [one, two] = [await simulate(3, { knobs }), await simulate(3, { knobs })]
  expect(one.violations).toEqual([])
  expect(firstDifference(one.trace, two.trace)).toBeUndefined()
  const rows = ['call answered', 'member late for a switch', 'member halted by its engine']
  expect(Object.keys(one.coverage)).toEqual(expect.arrayContaining(rows.map((row) => `module: ${row}`)))
})
