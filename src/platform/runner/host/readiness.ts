/**
 * The runner's readiness checks. An app is ready when it has registered; a `port` service when its port accepts
 * connections or its health and liveness paths respond with 2xx; a worker when it has run for 3 s.
 */
import { isRunning } from './process-group.ts'
import { startupMsMax } from './liveness.ts'
import type { ProcessGroup } from './process-group.ts'
import type { HostPorts, InstanceRecord } from './ports.ts'
import type { AppWatch } from './registry.ts'

const workerMs = 3_000

/** `address` has the same meaning as in {@link Report}. */
export type ReadinessState =
  | { readonly state: 'waiting' | 'starting' }
  | { readonly state: 'ready'; readonly address: string }

export class Readiness {
  private readonly ports: HostPorts
  private readonly record: InstanceRecord
  private readonly group: ProcessGroup
  private readonly app: AppWatch | undefined
  /** The path that was asked last, if any. */
  private path: string | undefined
  /** Since when the command runs; undefined while it waits for its lock. */
  private runsSinceMs: number | undefined

  constructor(ports: HostPorts, record: InstanceRecord, group: ProcessGroup, app: AppWatch | undefined) {
    this.ports = ports
    this.record = record
    this.group = group
    this.app = app
  }

  async check(): Promise<ReadinessState> {
    const { machine, clock } = this.ports
    const { isUnderLock, pid } = this.group
    if (this.runsSinceMs === undefined && isUnderLock && !machine.processes.holdsLock(pid)) return { state: 'waiting' }
    this.runsSinceMs ??= clock.monotonicMs()
    const address = await this.address(clock.monotonicMs() - this.runsSinceMs)
    return address === undefined ? { state: 'starting' } : { state: 'ready', address }
  }

  private async address(livedMs: number): Promise<string | undefined> {
    const { release } = this.record
    if (release.kind === 'port') return this.answering()
    if (release.kind === 'app') return this.app?.entries()?.[0]?.address
    // Check the process itself: a runner that was suspended gets here before it receives the exit event.
    return livedMs >= workerMs && isRunning(this.ports.machine.processes, this.record.mark) ? '' : undefined
  }

  /** Asks the liveness path too, so that a misspelt one fails the release before it replaces anything. */
  private async answering(): Promise<string | undefined> {
    const { release, port } = this.record
    let address: string | undefined
    for (const path of new Set([release.health, release.liveness ?? release.health])) {
      this.path = path
      address = await this.ports.machine.probes.answering(port, path)
      if (address === undefined) break
    }
    return address
  }

  /** Whether a process with a liveness path has been starting for so long that it counts as hung. */
  get isOverdue(): boolean {
    if (this.record.release.liveness === undefined || this.runsSinceMs === undefined) return false
    return this.ports.clock.monotonicMs() - this.runsSinceMs >= startupMsMax
  }

  /** Explains what a slow start is still waiting for, for the instance's log. */
  awaited(): string {
    const { release, port } = this.record
    const otherwise = 'a program that nobody calls needs --kind worker'
    if (release.kind !== 'port')
      return `not ready: no app has registered; one that listens on PORT needs --kind port, ${otherwise}`
    if (this.path !== undefined) return `not ready: ${this.path} does not answer 2xx on PORT, which is ${port}`
    return `not ready: nothing listens on the port of the variable PORT, which is ${port}; ${otherwise}`
  }
}
