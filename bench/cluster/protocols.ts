/** Measures the cost of BFT: its speed and memory compared with Raft, and its throughput with one member dead. */
import { bft } from '../budgets/limits.ts'
import { record } from '../harness/budget.ts'
import { markdownTable, significant } from '../harness/markdown.ts'
import { spread } from '../harness/spread.ts'
import { pairsTable, runPairs } from './encrypted.ts'
import type { Clusters, Pairs } from './encrypted.ts'
import type { LoadShape, LoadTimes } from './measure.ts'
import type { NitrostateOptions, NitrostateTarget } from './nitrostate.ts'
import { residentBytes } from './proc.ts'

export interface ProtocolsOptions {
  /** Fills a cluster with keys and warms it up. */
  readonly prepare: (target: NitrostateTarget) => Promise<void>
  readonly start: (name: string, more: Partial<NitrostateOptions>) => Promise<NitrostateTarget>
  readonly shapes: readonly LoadShape[]
  readonly times: LoadTimes
  readonly rounds: number
  /** Whether all clusters use TLS, and so have users. */
  readonly isEncrypted: boolean
  readonly print: (text: string) => void
}

/**
 * Runs the same loads on three Raft members and four BFT members. Then runs the heaviest put load on BFT with and
 * without a dead member.
 */
export async function compareProtocols({
  start,
  prepare,
  shapes,
  times,
  rounds,
  isEncrypted,
  print,
}: ProtocolsOptions): Promise<void> {
  const started: NitrostateTarget[] = []
  const filled = async (name: string, consensus: 'raft' | 'bft'): Promise<NitrostateTarget> => {
    const target = await start(name, { consensus, isEncrypted })
    started.push(target)
    await prepare(target)
    return target
  }
  const ofPairs = `median (lowest-highest) of ${rounds} pairs`
  try {
    const both = [await filled('raft', 'raft'), await filled('bft', 'bft')] as const
    const memory = [memoryRow('before the loads', both)]
    const pairs: Pairs[] = []
    for (const shape of shapes) pairs.push(await runPairs(both, shape, times, rounds))
    memory.push(memoryRow('after the loads', both))
    print(`\n### BFT over Raft, ${isEncrypted ? 'both with TLS, ' : ''}${ofPairs}\n\n${pairsTable(pairs, () => '')}`)
    print(`\n### BFT by itself\n\n${markdownTable(['load', 'requests/s', 'p50 ms', 'goal'], pairs.map(ownRow))}`)
    const heads = ['when', 'Raft MB', 'BFT MB', 'more', 'goal']
    print(`\n### Resident memory of the largest member\n\n${markdownTable(heads, memory)}`)

    const puts = shapes.filter(({ operation }) => operation === 'put')
    const greatest = puts.reduce((most, one) => (one.clients > most.clients ? one : most))
    await both[0].stop()
    await both[1].stop()
    const clusters = [await filled('whole', 'bft'), await withOneDead(await filled('less', 'bft'))] as const
    const table = pairsTable(
      [await runPairs(clusters, greatest, times, rounds)],
      ({ perSecond }) => `requests/s ${record(bft.oneDead, perSecond)}`,
    )
    print(`\n### BFT with one member dead over all four, ${ofPairs}\n\n${table}`)
  } finally {
    await Promise.all(started.map((target) => target.stop()))
  }
}

async function withOneDead(target: NitrostateTarget): Promise<NitrostateTarget> {
  await target.processes.at(-1)?.stop()
  return { ...target, members: target.members.slice(0, -1) }
}

function ownRow({ shape: { operation, clients, connections }, outcomes }: Pairs): string[] {
  const rates = outcomes.map(({ perSecond }) => perSecond)
  const goal = operation === 'put' && clients >= 1000 ? record(bft.rate, rates) : ''
  const figures = [rates, outcomes.map(({ p50Ms }) => p50Ms)]
  return [`${operation}, ${clients}/${connections}`, ...figures.map((values) => spread(values)), goal]
}

function memoryRow(when: string, clusters: Clusters): string[] {
  const [ofRaft = 0, ofBft = 0] = clusters.map(
    ({ members }) => Math.max(...members.map(({ pid }) => residentBytes(pid))) / 1e6,
  )
  const verdict = record(bft.memory, [ofBft - ofRaft], `${significant(ofBft)} to ${significant(ofRaft)} MB`)
  return [when, ...[ofRaft, ofBft, ofBft - ofRaft].map((mb) => significant(mb)), verdict]
}
