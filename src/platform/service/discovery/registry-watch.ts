/** Watches the registry entries of one service in the cluster, and maintains its instance list. */
import { NitroError, isNitroError, messageOf } from '../../../../base/index.ts'
import type { Entry, Store } from '../../../api/index.ts'
import { type MapUpdate, followMap } from '../../../store/index.ts'
import { pause } from '../../../waiting/index.ts'
import type { InstanceWatch, Instance, Instances, SourcePorts } from './discovery.ts'
import { decodeEntry, parseEntryKey, servicePrefix, servicesPrefix } from './entry.ts'
import { backgroundBackoff } from './backoff.ts'
import { explainRegistryError, grantReadCommand } from './errors.ts'
import type { ClusterProbe } from './cluster-probe.ts'

interface RegistryWatchPorts extends SourcePorts {
  readonly store: Store
  readonly probe: ClusterProbe
  readonly service: string
  readonly changed: () => void
  /** Called when the watch is closed. */
  readonly ended: () => void
}

export class RegistryWatch implements InstanceWatch {
  readonly first: Promise<void>
  private readonly ports: RegistryWatchPorts
  private readonly prefix: string
  private readonly stop = new AbortController()
  private readonly byKey = new Map<string, Instance>()
  /** Malformed entries that have already been logged. */
  private readonly damaged = new Set<string>()
  private list: readonly Instance[] | undefined
  private revision = 0
  /** When the watch ended, until it is open again. */
  private downMs: number | undefined
  private known: () => void = () => undefined

  constructor(ports: RegistryWatchPorts) {
    this.ports = ports
    this.prefix = servicePrefix(ports.namespace, ports.service)
    this.first = new Promise((resolve, reject) => {
      this.known = resolve
      this.run().catch(reject)
    })
    // Avoid an unhandled rejection. Code that does not await this sees the error at its next call.
    this.first.catch(() => undefined)
  }

  get now(): Instances | undefined {
    const { list, revision, downMs } = this
    if (list === undefined) return undefined
    const silentMs = this.ports.probe.silentMs
    const sinceMs = downMs === undefined ? undefined : this.ports.clock.monotonicMs() - downMs
    const ageMs = Math.max(silentMs ?? 0, sinceMs ?? 0)
    const state = silentMs === undefined && sinceMs === undefined ? 'live' : 'stale'
    return { instances: list, revision, state, ageMs }
  }

  /** Runs the watch and restarts it after errors. Throws only for a non-retryable error before the first list. */
  private async run(): Promise<void> {
    const { store, service, namespace, clock, logger } = this.ports
    const { signal } = this.stop
    const backoff = backgroundBackoff(this.ports.random)
    while (!signal.aborted) {
      try {
        for await (const update of followMap(store, { prefix: this.prefix }, { signal })) {
          this.take(update)
          backoff.reset()
        }
        // The node or client was closed. Keep using the last list.
        this.downMs ??= clock.monotonicMs()
        if (this.list === undefined) throw new NitroError('Closed', 'the node or client of this app was closed')
        return
      } catch (error) {
        if (signal.aborted) return
        const what = `see the instances of ${service} in the namespace ${namespace}`
        const reason = explainRegistryError(error, what, grantReadCommand(`${namespace}/${service}`))
        if (this.list === undefined && !(isNitroError(reason) && reason.retryable)) throw reason
        this.downMs ??= clock.monotonicMs()
        logger.warn({ service, reason: messageOf(reason) }, 'watching the instances of a service failed')
      }
      await pause(this.ports.scheduler, backoff.nextMs(), signal)
    }
  }

  private take({ changes, isAll, revision }: MapUpdate): void {
    if (isAll) this.byKey.clear()
    for (const [key, entry] of changes) this.set(key, entry)
    this.revision = revision
    this.downMs = undefined
    this.list = [...this.byKey.values()]
    this.ports.probe.answered()
    this.known()
    this.ports.changed()
  }

  private set(key: string, entry: Entry | undefined): void {
    this.byKey.delete(key)
    if (entry === undefined) return
    const place = parseEntryKey(servicesPrefix(this.ports.namespace), key)
    try {
      if (place === undefined) throw new NitroError('MalformedFrame', 'the key names no instance')
      this.byKey.set(key, decodeEntry(place, entry.value))
      this.damaged.delete(key)
    } catch (error) {
      if (this.damaged.has(key)) return
      this.damaged.add(key)
      const { logger, service } = this.ports
      logger.warn({ service, instance: place?.id, reason: messageOf(error) }, 'an entry of the registry is ignored')
    }
  }

  close(): void {
    if (this.stop.signal.aborted) return
    this.stop.abort(new NitroError('Closed', 'the service is not followed any more'))
    this.ports.ended()
  }
}
