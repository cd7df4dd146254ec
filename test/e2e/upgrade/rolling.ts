/**
 * Performs a rolling upgrade or downgrade for tests: restarts members with another build, one at a time, and records
 * when each was down.
 */
import type { Build } from '../../compat/builds.ts'
import type { Cluster } from '../harness/index.ts'
import { until } from '../harness/index.ts'

/** The build and arguments with which a member is restarted. */
export interface Replacement {
  readonly build: Build
  /** Further arguments of the servers. */
  readonly args: readonly string[]
}

interface Downtime {
  readonly name: string
  readonly fromMs: number
  toMs: number
}

/** Restarts members, and keeps the history of their downtimes. */
export class RollingUpgrade {
  /** The time from SIGTERM to ready, for each replacement. */
  readonly tookMs: number[] = []
  private readonly cluster: Cluster
  /** The argument array that the cluster passes to each server. It is changed in place. */
  private readonly args: string[]
  private readonly absences: Downtime[] = []

  constructor(cluster: Cluster, args: string[]) {
    this.cluster = cluster
    this.args = args
  }

  /** Sets the build and arguments for all later starts. */
  use({ build, args }: Replacement): void {
    this.cluster.main = build.main
    this.args.splice(0, this.args.length, ...args)
  }

  /** Starts the founders with `by`. With `foundingArgs` they found the cluster, and are then restarted without them. */
  async found(by: Replacement, foundingArgs: readonly string[]): Promise<void> {
    const { founders } = this.cluster
    this.use({ build: by.build, args: [...by.args, ...foundingArgs] })
    await Promise.all(founders.map((name) => this.away(name, async () => void this.cluster.start(name))))
    if (foundingArgs.length > 0) for (const name of founders) await this.replace(name, by)
    this.tookMs.length = 0
  }

  /** Stops a member gracefully and restarts it with `by`. Resolves with the time until it was ready. */
  async replace(name: string, by: Replacement): Promise<number> {
    const startedMs = performance.now()
    await this.away(name, async () => {
      await this.cluster.server(name).stop()
      this.use(by)
      this.cluster.start(name)
    })
    const tookMs = performance.now() - startedMs
    this.tookMs.push(tookMs)
    return tookMs
  }

  /** Runs an action that restarts a member, waits until the member serves again, and records the downtime. */
  async away(name: string, run: () => Promise<void>): Promise<void> {
    const absence: Downtime = { name, fromMs: performance.now(), toMs: Infinity }
    this.absences.push(absence)
    await run()
    const { address } = this.cluster.at(name)
    await until(`${name} is ready`, async () => (await fetch(`http://${address}/readyz`)).ok, {
      timeoutMs: 60_000,
      everyMs: 20,
      why: () => this.cluster.server(name).tail(),
    })
    absence.toMs = performance.now()
  }

  /** Whether a member was away at some time between two moments; `graceMs` after its return count as well. */
  wasAway(name: string, fromMs: number, toMs: number, graceMs: number): boolean {
    return this.absences.some((one) => one.name === name && one.fromMs <= toMs && fromMs <= one.toMs + graceMs)
  }
}
