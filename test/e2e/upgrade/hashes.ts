/**
 * Polls all members for their state hashes during a rolling upgrade, and compares hashes that belong to the same log
 * index.
 */
import type { Cluster } from '../harness/index.ts'
import { expect, sleep } from '../harness/index.ts'

const everyMs = 50

/** Collects and compares the hashes that members report. */
export class HashMonitor {
  /** How often two members reported the same index. */
  compared = 0
  private readonly wrongs: string[] = []
  private readonly at = new Map<number, { readonly name: string; readonly hash: string }>()
  private readonly looks: readonly Promise<void>[]
  private isStopping = false

  constructor(cluster: Cluster, names: readonly string[]) {
    this.looks = names.map((name) => this.look(cluster, name))
  }

  /** Stops polling. Fails if hashes differed, or if there was nothing to compare. */
  async stop(): Promise<string> {
    this.isStopping = true
    await Promise.all(this.looks)
    expect(this.wrongs.length === 0, () => this.wrongs.slice(0, 10).join('\n'))
    expect(this.compared > 0, 'no two members were seen at one index')
    return `compared ${this.compared} times`
  }

  private async look(cluster: Cluster, name: string): Promise<void> {
    while (!this.isStopping) {
      try {
        const client = await cluster.only(name)
        const { index, hash } = await client.admin.hash({ timeoutMs: 1_000 })
        const before = this.at.get(index)
        if (before === undefined) this.at.set(index, { name, hash })
        else if (before.name !== name) {
          this.compared++
          if (before.hash !== hash) this.wrongs.push(`index ${index}: ${before.name} ${before.hash}, ${name} ${hash}`)
        }
      } catch {
        // The member is down.
      }
      await sleep(everyMs)
    }
  }
}
