/** A virtual cluster with a program whose call takes as long as a test says. */
import { expect } from 'vitest'
import type { Program } from '../../../execution/index.ts'
import { cluster } from '../../simulator/cluster/cluster.ts'

/** `durationMs` says how long `pages.count` takes on each member; it is endless where nothing is said. */
export async function started(consensus: 'raft' | 'bft', size: number, lastFlag?: number) {
  const lines: string[] = []
  const sizes = { logRetainEntries: 8, logSegmentBytes: 4096 }
  const all = cluster(size, { seed: 1, consensus, sizes, log: (line) => lines.push(line) })
  const durationMs: Record<string, number> = {}
  const runs: string[] = []
  for (const name of all.names) {
    const member = all.member(name)
    const pages: Program = {
      name: 'pages',
      version: 1,
      methods: {
        count(tx) {
          runs.push(name)
          tx.put('counted', 'yes')
          member.interrupter.spend(durationMs[name] ?? Infinity)
          return 'counted'
        },
        quick: () => 'done',
      },
      queries: {
        endless() {
          member.interrupter.spend(Infinity)
          return null
        },
      },
    }
    if (lastFlag !== undefined) all.lastFlags.set(name, lastFlag)
    member.callTimeoutMs = 5_000
    all.install(name, [pages])
  }
  all.startAll()
  const node = (name = 'n1') => all.node(name)!
  const call = (method = 'count') =>
    node()
      .programs.call('pages', method, null, { timeoutMs: 50_000 })
      .catch((error) => error)
  const expectConverged = async () => expect(await all.until(() => all.converged(), 60_000)).toBe(true)
  const commandOf = (name: string) => /program skip (\d+) (\d+)/.exec(all.node(name)?.status().waiting ?? '')
  const blockedAt = async (name = 'n1') => {
    await all.until(() => commandOf(name) !== null, 20_000)
    await all.run(2_000)
    return commandOf(name)!.slice(1).map(Number) as [number, number]
  }
  const skip = async () => {
    const place = await blockedAt()
    if (await all.answer(node().admin.skipCall(...place))) return 1
    await all.run(500)
    expect(await all.answer(node('n2').admin.skipCall(...place))).toBe(true)
    return 2
  }
  const choose = async (chosen: string) => {
    for (const name of consensus === 'bft' ? all.names.toReversed() : [chosen])
      await all.answer(node(name).admin.chooseState(chosen))
  }
  const isCounted = async () => (await all.answer(node().store.get('counted'))) !== undefined
  await expectConverged()
  expect(await all.answer(call('quick'))).toBe('done')
  await all.run(1_000)
  return { all, blockedAt, call, choose, durationMs, expectConverged, isCounted, lines, node, runs, skip }
}

export const interrupted = { code: 'CallInterrupted', retryable: false, executed: 'no', details: { method: 'count' } }
