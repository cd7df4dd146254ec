/** Follows one service in an external registry, and keeps its instances while the registry is away. */
import { isDeepStrictEqual } from 'node:util'
import { NitroError } from '../../../../../base/index.ts'
import type { Timer } from '../../../../../base/index.ts'
import { pause } from '../../../../waiting/index.ts'
import type { Instance, InstanceWatch, Instances, SourcePorts } from '../discovery.ts'
import { backgroundBackoff } from '../backoff.ts'
import { registryError } from './failures.ts'
import { ttlMs } from './lease-keeper.ts'
import type { Registry } from './registry.ts'

/**
 * Only a watch that lasts this long ends a series of failures. Otherwise a registry that lists but refuses to watch
 * would be asked without backoff.
 */
const steadyMs = 5_000

interface KnownInstancesPorts extends SourcePorts {
  readonly registry: () => Promise<Registry>
  readonly service: string
  readonly changed: () => void
  /** Called when the watch is closed. */
  readonly ended: () => void
}

export class KnownInstances implements InstanceWatch {
  readonly first: Promise<void>
  failure: NitroError | undefined
  private readonly ports: KnownInstancesPorts
  private readonly stop = new AbortController()
  /** The registry's last list, by id. */
  private listed = new Map<string, Instance>()
  /**
   * Instances that vanished during an outage. The registry may have lost its data or let their leases expire, so they
   * stay in use until their apps have had time to register again.
   */
  private missing: readonly Instance[] = []
  private missingTimer: Timer | undefined
  private instances: readonly Instance[] | undefined
  private revision = 0
  /** When the watch failed, until the registry has answered again. */
  private downMs: number | undefined
  private known: () => void = () => undefined

  constructor(ports: KnownInstancesPorts) {
    this.ports = ports
    this.first = new Promise((resolve, reject) => {
      this.known = resolve
      this.run().catch(reject)
    })
    // Avoid an unhandled rejection. Code that does not await this sees the error at its next call.
    this.first.catch(() => undefined)
  }

  get now(): Instances | undefined {
    const { instances, revision, downMs } = this
    if (instances === undefined) return undefined
    if (downMs === undefined) return { instances, revision, state: 'live', ageMs: 0 }
    return { instances, revision, state: 'stale', ageMs: this.ports.clock.monotonicMs() - downMs }
  }

  /** Runs the watch and restarts it after errors. Throws only for a refusal before the first list. */
  private async run(): Promise<void> {
    const { service, clock, logger } = this.ports
    const { signal } = this.stop
    const backoff = backgroundBackoff(this.ports.random)
    let loggedCode: string | undefined
    while (!signal.aborted) {
      const beganMs = clock.monotonicMs()
      const failure = await this.watch(signal).catch(registryError)
      if (signal.aborted) return
      if (this.instances === undefined && !failure.retryable) throw failure
      if (this.failure === undefined && clock.monotonicMs() - beganMs >= steadyMs) {
        backoff.reset()
        loggedCode = undefined
      }
      if (loggedCode !== failure.code) {
        logger.warn({ service, reason: failure.message }, 'watching the instances of a service failed')
      }
      loggedCode = failure.code
      this.failure = failure
      this.downMs ??= clock.monotonicMs()
      // An instance must not be dropped while the registry can't report that it is back.
      this.missingTimer?.cancel()
      await pause(this.ports.scheduler, backoff.nextMs(), signal)
    }
  }

  private async watch(signal: AbortSignal): Promise<never> {
    const registry = await this.ports.registry()
    signal.throwIfAborted()
    for await (const instances of registry.watch(this.ports.service, signal)) {
      signal.throwIfAborted()
      if (this.downMs !== undefined && registry.register !== undefined) this.keepMissing()
      this.downMs = undefined
      this.failure = undefined
      // An app that has registered again may be listed twice until its first entry expires.
      this.listed = new Map(instances.map((instance) => [instance.id, instance]))
      this.publish()
    }
    throw new NitroError('Unavailable', 'the service registry has ended the watch')
  }

  private keepMissing(): void {
    this.missing = this.instances ?? []
    this.missingTimer = this.ports.scheduler.after(ttlMs, () => {
      this.missing = []
      this.missingTimer = undefined
      this.publish()
    })
  }

  private publish(): void {
    const listed = [...this.listed.values()]
    // After a restart, Consul first lists its old entries, and marks them as expired a moment later.
    if (listed.length === 0 && this.missingTimer !== undefined) this.missing = this.instances ?? []
    // An instance that is back has its old address. Another instance at that address has replaced it.
    const addresses = new Set(listed.map(({ address }) => address))
    this.missing = this.missing.filter(({ id, address }) => !this.listed.has(id) && !addresses.has(address))
    const instances = [...listed, ...this.missing].sort((a, b) => (a.id < b.id ? -1 : 1))
    if (isDeepStrictEqual(instances, this.instances)) return
    this.instances = instances
    this.revision++
    this.known()
    this.ports.changed()
  }

  close(): void {
    if (this.stop.signal.aborted) return
    this.stop.abort(new NitroError('Closed', 'the service is not followed any more'))
    this.missingTimer?.cancel()
    this.ports.ended()
  }
}
