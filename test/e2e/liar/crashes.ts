/**
 * Injects crashes into a BFT cluster with a Byzantine member: kills the honest members in rotation, and sometimes all
 * members at once.
 */
import { mainPath, sleep, until } from '../harness/index.ts'
import type { Cluster } from '../harness/index.ts'

const killEveryMs = 5_000

export class CrashInjector {
  private readonly cluster: Cluster
  private readonly honest: readonly string[]
  private readonly liar: string
  private liarsMain = mainPath
  private kills = 0
  private nextKillMs = performance.now() + killEveryMs

  constructor(cluster: Cluster, honest: readonly string[], liar: string) {
    this.cluster = cluster
    this.honest = honest
    this.liar = liar
  }

  /** Starts members, and waits until they serve. */
  async start(names: readonly string[]): Promise<void> {
    const { cluster } = this
    for (const name of names) {
      cluster.main = name === this.liar ? this.liarsMain : mainPath
      cluster.start(name)
    }
    const serve = async (): Promise<boolean> => {
      const all = await Promise.all(names.map((name) => cluster.status(name)))
      return all.every((status) => status?.ready === true)
    }
    await until(`${names.join(', ')} serve`, serve, { timeoutMs: 60_000, why: () => cluster.tails(names) })
  }

  private kill(names: readonly string[]): Promise<unknown> {
    return Promise.all(names.map((name) => this.cluster.server(name).kill()))
  }

  /** Restarts the Byzantine member with this executable, or stops it if `main` is undefined. */
  async change(main: string | undefined): Promise<void> {
    if (this.cluster.running.includes(this.liar)) await this.kill([this.liar])
    if (main === undefined) return
    this.liarsMain = main
    await this.start([this.liar])
  }

  /** Kills an honest member every five seconds, for `ms`. */
  async go(ms: number): Promise<void> {
    const endMs = performance.now() + ms
    while (performance.now() < endMs) {
      await sleep(Math.max(0, Math.min(endMs, this.nextKillMs) - performance.now()))
      if (performance.now() < this.nextKillMs) continue
      this.nextKillMs = performance.now() + killEveryMs
      const name = this.honest[this.kills++ % this.honest.length] as string
      await this.kill([name])
      await this.start([name])
    }
  }

  /** Kills all members at once. */
  async blackout(): Promise<void> {
    const { running } = this.cluster
    await this.kill(running)
    await this.start(running)
  }
}
