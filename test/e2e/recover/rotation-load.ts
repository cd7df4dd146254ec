/** Load for the rotation of the authority: several kinds of request, each repeated until the load is stopped. */
import { messageOf } from '../../../base/index.ts'
import { expect, sleep, until } from '../harness/index.ts'

export class RepeatedRequests {
  private readonly counts = new Map<string, number>()
  private readonly failures: string[] = []
  private readonly loops: Promise<void>[] = []
  private isStopped = false

  add(name: string, pauseMs: number, request: () => Promise<unknown>): void {
    this.counts.set(name, 0)
    const loop = async (): Promise<void> => {
      while (!this.isStopped) {
        await request().catch((error: unknown) => {
          this.failures.push(`${new Date().toISOString()} ${name}: ${messageOf(error)}`)
        })
        this.counts.set(name, (this.counts.get(name) ?? 0) + 1)
        await sleep(pauseMs)
      }
    }
    this.loops.push(loop())
  }

  /** Waits until every kind of request has begun and ended once more, and fails if any has failed so far. */
  async progress(): Promise<string> {
    const before = new Map(this.counts)
    await until('the load goes on', () =>
      [...this.counts].every(([name, count]) => count > (before.get(name) ?? 0) + 1),
    )
    const { failures } = this
    expect(failures.length === 0, () => `${failures.length} requests failed:\n${failures.slice(0, 8).join('\n')}`)
    return `${[...this.counts.values()].reduce((a, b) => a + b)} requests`
  }

  async stop(): Promise<void> {
    this.isStopped = true
    await Promise.all(this.loops)
  }
}
