/** Restarts of virtual clusters with code that has changed under the same version, and the ways out of a refusal. */
import { describe, expect, test } from 'vitest'
import type { Program } from '../../../execution/index.ts'
import { cluster } from '../../simulator/cluster/cluster.ts'
import { replaysWithChangedCode } from './scenario.ts'

const text = new TextDecoder()

const till = (fee: () => number): Program => ({
  name: 'till',
  version: 1,
  methods: {
    look: () => null,
    charge: (tx) => tx.put('total', String(Number(text.decode(tx.get('total'))) + fee())),
  },
})

/** The same behaviour in other source text. */
const reworded = (program: Program): Program => ({ ...program, methods: { ...program.methods, look: () => undefined } })

describe.each(['raft', 'bft'] as const)('on %s', (consensus) => {
  const several = consensus === 'raft' ? 3 : 4

  /** A cluster that has answered three charges, and flushed none of them. */
  async function charged(size: number, program = () => till(() => 1)) {
    const sizes = { flushIntervalMs: 3_000, logRetainEntries: 1_000, marksEveryMs: 10_000 }
    const world = cluster(size, { seed: 1, consensus, sizes })
    const refusals: string[] = []
    for (const name of world.names) world.install(name, [program()])
    world.member('n1').onReplayRefused = (reason) => void refusals.push(reason)
    world.startAll()
    await world.until(() => world.converged(), 10_000)
    const client = await world.answer(world.client('alice').connect())
    const call = (method: string) => world.answer(client.programs.call('till', method, null))
    for (const method of ['look', 'charge', 'charge', 'charge']) await call(method)
    await world.until(() => world.converged(), 1_000)
    /** Resolves with the total on n1, or with its refusal. */
    const start = async (next: Program) => {
      world.install('n1', [next])
      world.start('n1')
      expect(await world.until(() => world.converged() || refusals.length > 0, 60_000)).toBe(true)
      return refusals.pop() ?? (await world.answer(Promise.resolve(world.node('n1')?.store.get('total'))))?.text()
    }
    return { world, call, start }
  }

  test.each([2, 3])('changed code changes no answer: seed %i', async (seed) => {
    const { violations, refusals } = await replaysWithChangedCode(seed, consensus)
    expect(violations).toEqual([])
    expect(refusals).toBeGreaterThan(0)
  })

  test('each start names the first call that differs, until the earlier code has run once', async () => {
    const { world, start } = await charged(1)
    world.kill('n1')
    const refusal = await start(till(() => 5))
    expect(refusal).toMatch(/till\.charge \(version 1\) in entry \d+ gives another result.*earlier code/)
    expect(await start(till(() => 5))).toBe(refusal)
    expect(await start(till(() => 1))).toBe('3')
    world.stop('n1')
    expect(await start(till(() => 5))).toBe('3')
  })

  test('changed results need to be accepted only once', async () => {
    const { world, start } = await charged(1)
    world.kill('n1')
    world.member('n1').acceptChangedResults = true
    expect(await start(till(() => 5))).toBe('15')
    world.kill('n1')
    world.member('n1').acceptChangedResults = false
    expect(await start(till(() => 5))).toBe('15')
  })

  test('an error with another message and stack is the same outcome', async () => {
    let fee = () => 1
    const { world, call, start } = await charged(1, () => till(() => fee()))
    fee = () => JSON.parse('{')
    await expect(call('charge')).rejects.toMatchObject({ code: 'ProgramError' })
    world.kill('n1')
    let calls = 0
    expect(await start(till(() => (++calls <= 3 ? 1 : JSON.parse('?'))))).toBe('3')
  })

  test('a state that is rebuilt from the log is checked, too', async () => {
    const { world, start } = await charged(1)
    await world.run(4_000)
    world.kill('n1')
    world.damageState('n1', 'empty')
    expect(await start(till(() => 5))).toMatch(/till\.charge/)
    expect(await start(till(() => 1))).toBe('3')
  })

  test('a killed member starts with reworded code, although it has missed calls', async () => {
    const { world, call, start } = await charged(several)
    world.kill('n1')
    await call('charge')
    expect(await start(reworded(till(() => 1)))).toBe('4')
    expect(world.violations.found).toEqual([])
  })

  test('a member whose method counts in a variable comes back with the state of a peer', async () => {
    const counting = (count = 0) => till(() => ++count)
    const { world, start } = await charged(several, counting)
    world.kill('n1')
    expect(await start(counting(7))).toMatch(/move the folder "state"/)
    await world.prepare('n1', (files) => files.remove('data/state'))
    await world.run(4_000)
    expect(await start(counting(7))).toBe('6')
  })
})
