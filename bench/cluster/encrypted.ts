/**
 * Measures the cost of TLS: runs the same loads alternately on a plain and an encrypted cluster, and compares the
 * memory of idle connections.
 */
import { encryption } from '../budgets/limits.ts'
import { record } from '../harness/budget.ts'
import { markdownTable, significant } from '../harness/markdown.ts'
import { median, spread } from '../harness/spread.ts'
import { runLoad } from './measure.ts'
import type { LoadOutcome, LoadShape, LoadTimes } from './measure.ts'
import { openClients } from './nitrostate.ts'
import type { NitrostateTarget } from './nitrostate.ts'
import { residentBytes } from './proc.ts'

/** The plain cluster, then the encrypted one. */
export type Clusters = readonly [NitrostateTarget, NitrostateTarget]

/** Ratios of pairs, encrypted over plain. */
export interface Pairs {
  readonly shape: LoadShape
  readonly perSecond: readonly number[]
  readonly p50: readonly number[]
  readonly cpu: readonly number[]
  /** The second cluster's result in each pair. */
  readonly outcomes: readonly LoadOutcome[]
}

/** Runs a load on both clusters for `rounds` pairs, alternating which cluster goes first. */
export async function runPairs(clusters: Clusters, shape: LoadShape, times: LoadTimes, rounds: number): Promise<Pairs> {
  const pairs: { perSecond: number; p50: number; cpu: number }[] = []
  const ofSecond: LoadOutcome[] = []
  for (let round = 0; round < rounds; round++) {
    const outcomes: LoadOutcome[] = []
    for (const at of round % 2 === 0 ? [0, 1] : [1, 0]) {
      outcomes[at] = await runLoad(clusters[at] as NitrostateTarget, shape, times)
    }
    const [plain, encrypted] = outcomes as [LoadOutcome, LoadOutcome]
    ofSecond.push(encrypted)
    pairs.push({
      perSecond: encrypted.perSecond / plain.perSecond,
      p50: encrypted.p50Ms / plain.p50Ms,
      cpu: cpuOf(encrypted) / cpuOf(plain),
    })
  }
  const all = (of: keyof (typeof pairs)[number]): number[] => pairs.map((pair) => pair[of])
  return { shape, perSecond: all('perSecond'), p50: all('p50'), cpu: all('cpu'), outcomes: ofSecond }
}

function cpuOf({ members }: LoadOutcome): number {
  return members.reduce((sum, { cpuUs }) => sum + cpuUs, 0)
}

/** Renders one row per load. `goalOf` describes the load's budget and whether it is met, or returns an empty string. */
export function pairsTable(all: readonly Pairs[], goalOf: (pairs: Pairs) => string): string {
  const rows = all.map((pairs) => {
    const { shape, perSecond, p50, cpu } = pairs
    const ratios = [perSecond, p50, cpu].map((values) => spread(values, 'x'))
    return [`${shape.operation}, ${shape.clients}/${shape.connections}`, ...ratios, goalOf(pairs)]
  })
  return markdownTable(['load', 'requests/s', 'p50', "servers' CPU per request", 'goal'], rows)
}

/** Records and describes the budget of an encrypted cluster for this load, relative to a plain one. */
export function encryptionGoal({ shape: { operation, clients }, perSecond, p50 }: Pairs): string {
  if (operation !== 'put') return ''
  if (clients >= 1000) return `requests/s ${record(encryption.rate, perSecond)}`
  return clients === 1 ? `p50 ${record(encryption.median, p50)}` : ''
}

/** Measures the server memory per idle connection for each cluster, in KiB, and returns a table. */
export async function measureIdle(clusters: Clusters, connections: number, rounds: number): Promise<string> {
  const kib: [number[], number[]] = [[], []]
  for (let round = 0; round < rounds; round++) {
    for (const at of [0, 1] as const) kib[at].push(await idleKib(clusters[at], connections))
  }
  const more = median(kib[1]) - median(kib[0])
  const rows = [
    [
      ...kib.map((values) => spread(values)),
      significant(more),
      record(
        encryption.connection,
        [more],
        `${kib.map((values) => significant(median(values))).join(' plain, ')} encrypted`,
      ),
    ],
  ]
  return markdownTable(['plain KiB', 'encrypted KiB', 'more', 'goal'], rows)
}

async function idleKib({ addresses, login, members }: NitrostateTarget, connections: number): Promise<number> {
  const resident = (): number => members.reduce((sum, { pid }) => sum + residentBytes(pid), 0)
  const before = resident()
  const clients = await openClients(addresses, connections, login)
  const after = resident()
  await Promise.all(clients.map((client) => client.close()))
  return (after - before) / connections / 1024
}
