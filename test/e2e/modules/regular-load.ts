/**
 * Measures the well-behaved clients that share a cluster with a hostile WebAssembly module: writers of keys, and
 * callers of a counter.
 */
import { hostileModule } from '../../../bench/budgets/limits.ts'
import type { Client } from '../../../src/client/index.ts'
import { expect, recordFigure, sleep } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { founders, metric } from './setup.ts'

/** Puts per second, of one writer and of many. */
type Rates = Readonly<Record<'one' | 'many', number>>
/** The rates around an attack. */
export type AttackRates = Readonly<Record<'before' | 'during' | 'after', Rates>>

export function times<T>(count: number, make: (at: number) => T): T[] {
  return Array.from({ length: count }, (_, at) => make(at))
}

/**
 * Alternates between kinds of request, so that all see the same background load. Returns the rate of each, per second.
 */
async function measureInterleaved(
  ms: number,
  kinds: readonly (readonly [callers: number, request: (at: number) => Promise<unknown>])[],
): Promise<number[]> {
  const sums = kinds.map(([callers, request]) => ({ callers, request, count: 0, ms: 0 }))
  for (const endMs = performance.now() + ms; performance.now() < endMs;) {
    for (const sum of sums) {
      const startedMs = performance.now()
      const caller = async (at: number): Promise<void> => {
        for (; performance.now() < startedMs + 250; sum.count++) await sum.request(at)
      }
      await Promise.all(times(sum.callers, caller))
      sum.ms += performance.now() - startedMs
    }
  }
  return sums.map((sum) => (1000 * sum.count) / sum.ms)
}

/** Measures the put rates for `ms`. */
export async function rates({ store }: Client, ms: number): Promise<Rates> {
  const put = (at: number): Promise<unknown> => store.put(`others/${at}`, 'value')
  const [one = 0, many = 0] = await measureInterleaved(ms, [
    [1, put],
    [64, put],
  ])
  return { one, many }
}

/**
 * Computes the fraction of their throughput that both kinds of writer retained under attack. Returns the smaller one,
 * and a description of both.
 */
export function retainedThroughput(stretches: readonly AttackRates[]): {
  readonly part: number
  readonly told: string
} {
  const found = (['one', 'many'] as const).map((kind) => {
    const mean = (when: keyof AttackRates): number =>
      stretches.reduce((sum, one) => sum + one[when][kind], 0) / stretches.length
    const calm = (mean('before') + mean('after')) / 2
    const part = mean('during') / calm
    return { part, told: `${kind}: ${Math.round(100 * part)} % of ${Math.round(calm)} a second` }
  })
  return { part: Math.min(...found.map(({ part }) => part)), told: found.map(({ told }) => told).join(', ') }
}

/** Records the smaller fraction for its budget, and returns a description of both. */
export function recordThroughput(stretches: readonly AttackRates[]): string {
  const { part, told } = retainedThroughput(stretches)
  recordFigure(hostileModule.puts, 100 * part, told)
  return told
}

/** Calls the counter ten times a second, until it is stopped. */
export class Counter {
  private isOver = false
  private readonly ended: Promise<string>

  constructor(client: Client) {
    this.ended = this.count(client)
    this.ended.catch(() => undefined)
  }

  private async count({ programs }: Client): Promise<string> {
    let [calls, slowestMs] = [0, 0]
    for (; !this.isOver; await sleep(100)) {
      const startedMs = performance.now()
      const count = await programs.call('counter', 'add', { key: 'slow', by: 1 }, { timeoutMs: 60_000 })
      expect(count === ++calls, `call ${calls} has counted ${JSON.stringify(count)}`)
      slowestMs = Math.max(slowestMs, performance.now() - startedMs)
    }
    return `${calls} calls, the slowest in ${recordFigure(hostileModule.otherProgram, slowestMs)}`
  }

  /** Rejects if a call has failed. */
  stop(): Promise<string> {
    this.isOver = true
    return this.ended
  }
}

/** Puts are interleaved, so deployed programs get the smaller share of time. */
export async function fullSpeed(report: Report, cluster: Cluster, { programs, store }: Client): Promise<void> {
  await report.check('a counter is called at full speed', async () => {
    const add = (): Promise<unknown> => programs.call('counter', 'add', { key: 'visits', by: 1 })
    // Calls run one at a time until a member has measured their cost.
    await add()
    const [calls = 0, puts = 0] = await measureInterleaved(1500, [
      [500, add],
      [500, () => store.put('visits', '1')],
    ])
    const waits = await Promise.all(
      founders.map((name) => metric(cluster, name, 'nitrostate_program_waits_total{program="counter"')),
    )
    const waited = recordFigure(hostileModule.waits, Math.max(...waits))
    return `${Math.round(calls)} calls and ${Math.round(puts)} puts a second; calls have waited ${waited}`
  })
}
