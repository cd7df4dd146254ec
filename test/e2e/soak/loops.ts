/** Runs the request loops of the soak at a steady rate, and keeps their failures and latencies in bounded memory. */
import { messageOf } from '../../../base/index.ts'
import type { Client } from '../../../src/client/index.ts'
import { expect, sleep } from '../harness/index.ts'
import type { Cluster } from '../harness/index.ts'

export interface LoadContext {
  readonly cluster: Cluster
  /** These clients stay open for the whole run. */
  readonly clients: readonly Client[]
  readonly connectClient: () => Promise<Client>
  readonly latencies: Latencies
  /** The share of their full rate at which the loops run. */
  readonly load: number
}

/** A load that lasts for the whole run. */
export interface RunningLoad {
  /** The name of its check. */
  readonly claim: string
  readonly loops: Loops
  /** Checks the result after the loops have stopped, and resolves with a remark. */
  readonly check: () => Promise<string>
}

const failuresMax = 10

export class Loops {
  private readonly failures: string[] = []
  private readonly running: Promise<void>[] = []
  private readonly load: number
  private isStopping = false

  constructor(load = 1) {
    this.load = load
  }

  /** Calls `step` with 1, 2, 3 and so on, one call at a time and at full load on average once in `everyMs`. An error ends the loop. */
  start(everyMs: number, step: (number: number) => Promise<void>): void {
    const loop = async (): Promise<void> => {
      for (let number = 1; !this.isStopping; number++) {
        await Promise.all([step(number), sleep((everyMs / this.load) * (0.5 + Math.random()))])
      }
    }
    this.running.push(loop().catch(this.fail))
  }

  /** Records a failure with its time, so that it can be found in the servers' logs. */
  readonly fail = (error: unknown): void => {
    if (this.failures.length < failuresMax) this.failures.push(`${new Date().toISOString()} ${messageOf(error)}`)
  }

  expectNoFailure(): void {
    expect(this.failures.length === 0, this.failures.join('\n'))
  }

  async stop(): Promise<void> {
    this.isStopping = true
    await Promise.all(this.running)
  }
}

export const inRestart = ' in a restart'

/** The durations of requests in milliseconds, by kind, since they were last taken. */
export class Latencies {
  private durations = new Map<string, number[]>()
  private restartEndMs = -Infinity

  /**
   * Keeps the requests that overlap a restart apart. A failover delays one lock of each client, which is 1 % of a round's locks, so
   * chance would decide whether their 99th percentile is the failover.
   */
  async duringRestart<T>(restart: () => Promise<T>): Promise<T> {
    this.restartEndMs = Infinity
    try {
      return await restart()
    } finally {
      this.restartEndMs = performance.now()
    }
  }

  async time<T>(kind: string, request: () => Promise<T>): Promise<T> {
    const startMs = performance.now()
    const answer = await request()
    this.add(startMs < this.restartEndMs ? `${kind}${inRestart}` : kind, performance.now() - startMs)
    return answer
  }

  add(kind: string, ms: number): void {
    const list = this.durations.get(kind) ?? []
    this.durations.set(kind, list)
    list.push(ms)
  }

  take(): ReadonlyMap<string, readonly number[]> {
    const { durations } = this
    this.durations = new Map()
    return durations
  }
}
