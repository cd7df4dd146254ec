/** Replaces members by those of another release, one at a time, and remembers when each was away. */
import type { Build } from '../../compat/builds.ts'
import type { Cluster } from '../harness/index.ts'
import { until } from '../harness/index.ts'

/** What members are replaced by. */
export interface Replacement {
  readonly build: Build
  /** Further arguments of the servers. */
  readonly args: readonly string[]
}

interface Absence {
  readonly name: string
  /** Whether the old release ran before it, in it or after it. */
  readonly isOld: boolean
  readonly fromMs: number
  toMs: number
}

/** Members that come and go. */
export class Rolling {
  /** From SIGTERM to ready, of all replacements. */
  readonly tookMs: number[] = []
  private readonly cluster: Cluster
  /** The list that the cluster gives to each server it starts. */
  private readonly args: string[]
  private readonly old: Build
  private readonly absences: Absence[] = []
  /** What members were replaced by. */
  private readonly running = new Map<string, Build>()

  constructor(cluster: Cluster, args: string[], old: Build) {
    this.cluster = cluster
    this.args = args
    this.old = old
  }

  /** What members are started with from now on. */
  use({ build, args }: Replacement): void {
    this.cluster.main = build.main
    this.args.splice(0, this.args.length, ...args)
  }

  /** Stops a member in order and starts it as it is to be; resolves with the time that this took until it was ready. */
  async replace(name: string, by: Replacement): Promise<number> {
    const startedMs = performance.now()
    const isOld = [this.running.get(name) ?? this.old, by.build].includes(this.old)
    this.running.set(name, by.build)
    await this.away(name, isOld, async () => {
      await this.cluster.server(name).stop()
      this.use(by)
      this.cluster.start(name)
    })
    const tookMs = performance.now() - startedMs
    this.tookMs.push(tookMs)
    return tookMs
  }

  /** Does something to a member after which it serves again, and waits until it does. */
  async away(name: string, isOld: boolean, run: () => Promise<void>): Promise<void> {
    const absence: Absence = { name, isOld, fromMs: performance.now(), toMs: Infinity }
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

  /** Whether the old release had a part in the last absence of a member. */
  wasOld(name: string): boolean {
    return this.absences.findLast((one) => one.name === name)?.isOld ?? true
  }
}
