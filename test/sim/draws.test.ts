import { expect, onTestFinished, test, vi } from 'vitest'
import { hex } from '../../base/index.ts'
import { DrawsRuntime } from '../../src/replica/draws/index.ts'
import { simulatedSharing } from '../../src/testing/ports/secret-sharing.ts'
import { cluster } from '../simulator/cluster/cluster.ts'
import { knobsOf, simulate } from '../simulator/simulation.ts'
import { frameKinds } from '../../src/wire/index.ts'
import { testSharing } from '../compliance/sharing.ts'
import { climates } from './mutants/climates.ts'

testSharing('simulated', () => simulatedSharing())

test('nodes and clients of a virtual cluster draw the same value, also after all have lost power', async () => {
  const three = cluster(3, { seed: 1 })
  three.startAll()
  const client = await three.answer(three.client('alice').connect())
  const first = await three.answer(client.draws.draw('lottery/7'))
  expect(hex(first.proof.subarray(48))).toBe(await three.answer(client.draws.key()))
  for (const name of three.names) three.restart(name)
  await three.until(() => three.converged(), 10_000)
  for (const name of three.names) {
    const { draws } = three.node(name)!
    expect(await three.answer(draws.draw('lottery/7'))).toEqual(first)
    expect((await three.answer(draws.draw(name))).value).not.toEqual(first.value)
  }
  expect(three.violations.found).toEqual([])
})

test('until somebody draws, a cluster runs no code of draws and has no timer, frame or file of them', async () => {
  const three = cluster(3, { seed: 2 })
  const seen = new Set<string>()
  const tick = vi.spyOn(DrawsRuntime.prototype, 'tick')
  onTestFinished(() => tick.mockRestore())
  const add = three.trace.add.bind(three.trace)
  three.trace.add = (atMs, who, kind, bytes, note) => {
    if (kind === 'frame' && bytes?.[1] === frameKinds.draws) seen.add('frame')
    add(atMs, who, kind, bytes, note)
  }
  for (const { process } of three.names.map((name) => three.member(name))) {
    const begin = process.begin.bind(process)
    vi.spyOn(process, 'begin').mockImplementation(() => {
      const life = begin()
      const after: typeof life.scheduler.after = (delayMs, run) => {
        if (new Error().stack?.includes('replica/draws/') === true) seen.add('timer')
        return life.scheduler.after(delayMs, run)
      }
      return { ...life, scheduler: { ...life.scheduler, after } }
    })
  }
  const signs = (): string[] => {
    if (tick.mock.calls.length > 0) seen.add('code')
    const paths = three.names.flatMap((name) => [...three.member(name).disk.image().keys()])
    return [...seen, ...(paths.some((path) => path.includes('shares')) ? ['file'] : [])].toSorted()
  }
  three.startAll()
  const { admin, draws, store } = await three.answer(three.client('alice').connect())
  await three.answer(store.put('colour', 'blue'))
  three.restart('n1')
  await three.until(() => three.converged(), 10_000)
  three.release('n3')
  await three.answer(admin.removeMember('n3'))
  await three.run(3_000)
  expect(signs()).toEqual([])
  await three.answer(draws.draw('lottery/7'))
  expect(signs()).toEqual(['code', 'file', 'frame', 'timer'])
})

test('few seeds draw, and all in which a member forges draws', () => {
  const drawing = Array.from({ length: 30 }, (_, seed) => seed).filter(
    (seed) => knobsOf(seed, { sessions: 10_000 }).drawers > 0,
  )
  expect(drawing).toEqual([1, 14, 27])
  expect(knobsOf(2, { consensus: 'bft', liars: { n1: 'draw forger' }, sessions: 10_000 }).drawers).toBe(2)
})

test('a run with a member that cheats in all ways keeps every promise', async () => {
  const habits = ['false dealer', 'false accuser', 'false parts', 'curious member'] as const
  const knobs = { ...climates.draws, nodes: 3, damage: 'none', faultsMs: 3_000, habits } as const
  const { coverage, violations } = await simulate(2, { knobs })
  expect(violations).toEqual([])
  expect(Object.keys(coverage)).toEqual(expect.arrayContaining(habits.map((habit) => `draw: ${habit}`)))
})
