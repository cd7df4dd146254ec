/** One replica of an application in the simulator. It owns items of a group and takes permits, on a system that sleeps. */
import { isNitroError } from '../../../../base/index.ts'
import type { Assignment, Lock } from '../../../../src/api/index.ts'
import type { Client } from '../../../../src/client/index.ts'
import type { ClientProcess } from '../../../../src/testing/cluster/client-process.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'

/** The settings that a deploy changes. */
export interface Version {
  readonly items: readonly string[]
  readonly permits: number
}

export const ttlMs = 3_000
const name = 'deployed'

export class Replica {
  readonly process: ClientProcess
  /** The version that runs, or will run once the old one has stopped. */
  version: Version
  /** Whether this version has had a permit. */
  hadPermit = false
  maySleep = true
  isEnded = false
  private readonly cluster: Cluster
  private readonly random: SeededRandom
  private member: Assignment | undefined
  private stopping = new AbortController()
  private isLastVersion = false
  private acquisitions = 0

  constructor(cluster: Cluster, process: ClientProcess, version: Version) {
    this.cluster = cluster
    this.process = process
    this.version = version
    this.random = cluster.random.split(`work of ${process.name}`)
  }

  get isRunning(): boolean {
    return this.member !== undefined && !this.stopping.signal.aborted
  }

  /** A replica that sleeps is not asked, because no code of it can run. */
  get owned(): readonly string[] {
    return this.process.paused ? [] : (this.member?.owned ?? [])
  }

  /** Stops in order, and then starts this version, if there is one. */
  deploy(version: Version | undefined): void {
    this.process.life.enter('deploy', 0, () => {
      this.version = version ?? this.version
      this.isLastVersion = version === undefined
      this.stopping.abort()
    })
  }

  async run(): Promise<void> {
    while (!this.isLastVersion) {
      const client = await this.process.connect().catch(unlessBug)
      if (client === undefined) await this.wait(200)
      else await this.serve(client)
      await client?.close()
    }
    this.isEnded = true
  }

  private async serve(client: Client): Promise<void> {
    if (this.isLastVersion) return
    const { items, permits } = this.version
    this.stopping = new AbortController()
    this.hadPermit = false
    const { signal } = this.stopping
    const onError = (error: unknown): void => {
      if (!isNitroError(error)) this.cluster.violations.add('run', `an assignment failed with ${String(error)}`)
    }
    this.member = client.sync.assign({ group: name, items, ttlMs, onError }, () => undefined)
    while (!signal.aborted) {
      await this.takePermit(client, permits, signal)
      await this.wait(this.random.between(100, 800))
    }
    // Some applications only close their client, which leaves their items to expire.
    if (this.random.chance(0.8)) await this.member.leave()
    this.member = undefined
  }

  private async takePermit({ sync }: Client, permits: number, signal: AbortSignal): Promise<void> {
    const label = `${this.process.name}/${++this.acquisitions}`
    const maxHoldMs = this.random.pick([undefined, 800])
    try {
      const permit = await sync.semaphore(name, { permits, ttlMs, maxHoldMs, label, signal })
      this.hadPermit = true
      await this.hold(permit, label)
      await permit.unlock()
    } catch (error) {
      if (isNitroError(error, 'CapacityMismatch')) this.cluster.coverage.hit('deploy: other permits refused')
      else if (error !== signal.reason) unlessBug(error)
    }
  }

  private async hold(permit: Lock, label: string): Promise<void> {
    const { cluster, process, random } = this
    const step = { kind: 'holder step', client: process.name, label, resource: `semaphore ${name}` } as const
    for (let i = 0; i < 4; i++) {
      const { token, state, signal } = permit
      cluster.checkers.told({ ...step, token, state, signalled: signal.aborted })
      if (random.chance(0.1)) this.stepWallClock(permit)
      if (i === 0 && this.maySleep && random.chance(0.25)) {
        cluster.coverage.hit('deploy: holder slept')
        process.sleepFor(random.between(0.1, 2) * ttlMs)
      }
      await this.wait(random.between(2, 100))
    }
  }

  /** The step is undone at once, because it would end the replica's certificate. */
  private stepWallClock(permit: Lock): void {
    const before = permit.state
    const stepMs = this.random.pick([-3_600_000, 3_600_000])
    for (const byMs of [stepMs, -stepMs]) {
      this.process.setWallClock(byMs)
      if (permit.state === before) continue
      const what = `token ${permit.token} was ${before}, and is ${permit.state} after a step of ${byMs} ms`
      this.cluster.violations.add('wall clock ends no grant', what)
    }
  }

  private wait(ms: number): Promise<void> {
    return new Promise((resolve) => void this.process.life.scheduler.after(ms, resolve))
  }
}

function unlessBug(error: unknown): undefined {
  if (!isNitroError(error)) throw error
}
