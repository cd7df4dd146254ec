/**
 * The planner's in-memory view of the deployment keys, from which it builds each {@link PlanInput}. A malformed value
 * is treated as missing, except a malformed desired state, which is reported as a failure.
 */
import { isServiceName, messageOf } from '../../../../base/index.ts'
import type { Entry } from '../../../api/index.ts'
import * as keys from '../state/keys.ts'
import type { InstanceId, Report, ServiceId } from '../state/model.ts'
import { readHost, readPlaced, readProgress, readReport, readWanted } from '../state/values.ts'
import { stateOf } from './model.ts'
import type { KnownHost, KnownInstance, KnownService, KnownDesiredState, PlanInput } from './model.ts'

type Mutable<T> = { -readonly [Name in keyof T]: T[Name] }

interface Service extends Mutable<Omit<KnownService, 'instances'>> {
  readonly instances: Map<string, Mutable<KnownInstance>>
}

/** The host names that are valid in a placement's key. */
const hostName = /^[^/\uFFFD]{1,255}$/

export class ClusterView {
  readonly namespaces = new Set([keys.defaultNamespace])
  /** The text of {@link keys.runsInKey}. */
  runsIn: string | undefined
  /** Counts the updates of that key: each change, and each full reload. */
  runsInUpdates = 0
  /** The keys of malformed placements. No host runs them, so they are deleted. */
  readonly junk = new Set<string>()
  private readonly hosts = new Map<string, Mutable<KnownHost>>()
  private readonly services = new Map<string, Service>()

  /** The planner's own host is expected, so that the first plan does not find the cluster without hosts. */
  constructor(host: string, nowMs: number) {
    this.host(host, nowMs)
  }

  /** Records a key's entry, or its deletion. */
  set(key: string, entry: Entry | undefined, nowMs: number): void {
    const namespace = key.slice(2, key.indexOf('/'))
    if (namespace === keys.ownNamespace) return this.setOwn(key, entry, nowMs)
    const place = keys.reportedAt(key)
    if (place !== undefined) return this.setReport(place, readable(readReport, entry), nowMs)
    const isWanted = key.startsWith(keys.wantedPrefix(namespace))
    const name = after(isWanted ? keys.wantedPrefix(namespace) : keys.progressPrefix(namespace), key)
    if (name === undefined || !isServiceName(`${namespace}/${name}`)) return
    const service = this.service({ namespace, name })
    if (isWanted) service.wanted = entry && wantedOf(entry)
    else {
      const progress = readable(readProgress, entry)
      if (progress?.good !== service.progress?.good) service.goodSinceMs = nowMs
      service.progress = progress
    }
  }

  /** Builds the input of a plan. Also drops services and hosts that have no keys left. */
  planInput(clusterId: string, ownHost: string): PlanInput {
    const services: KnownService[] = []
    const used = new Set([ownHost])
    for (const [id, service] of this.services) {
      const instances = [...service.instances.values()]
      for (const { host, placed } of instances) if (placed !== undefined) used.add(host)
      if (instances.length > 0 || service.wanted || service.progress) services.push({ ...service, instances })
      else this.services.delete(id)
    }
    for (const { name, host, drained } of this.hosts.values()) {
      if (host === undefined && !drained && !used.has(name)) this.hosts.delete(name)
    }
    return { hosts: [...this.hosts.values()], services, isHeld: !keys.mayRunIn(clusterId, this.runsIn) }
  }

  private setOwn(key: string, entry: Entry | undefined, nowMs: number): void {
    const place = keys.placedAt(key)
    if (place !== undefined) return this.setPlaced(key, place, entry, nowMs)
    if (key === keys.runsInKey) {
      this.runsIn = entry?.text()
      this.runsInUpdates++
      // Restart the hosts' timeouts: the runners of a restored cluster may only be starting now.
      for (const host of this.hosts.values()) host.sinceMs = nowMs
    }
    const namespace = after(keys.namespacesPrefix, key) ?? ''
    if (isServiceName(`${namespace}/a`) && namespace !== keys.ownNamespace && namespace !== keys.defaultNamespace) {
      if (entry === undefined) this.namespaces.delete(namespace)
      else this.namespaces.add(namespace)
    }
    const name = after(keys.hostsPrefix, key) ?? after(keys.drainedPrefix, key) ?? ''
    if (!hostName.test(name)) return
    const known = this.host(name, nowMs)
    if (key.startsWith(keys.drainedPrefix)) known.drained = entry !== undefined
    else {
      const host = readable(readHost, entry)
      if ((host === undefined) !== (known.host === undefined)) known.sinceMs = nowMs
      known.host = host
    }
  }

  private setPlaced(key: string, place: InstanceId, entry: Entry | undefined, nowMs: number): void {
    const placed = readable(readPlaced, entry)
    if (entry !== undefined && placed === undefined) this.junk.add(key)
    else this.junk.delete(key)
    if (placed !== undefined) this.host(place.host, nowMs)
    this.change(place, nowMs, (known) => {
      // Reset the timers only for a real change. A reload after a compaction delivers every key again.
      if (known.revision !== (entry?.modRevision ?? 0)) Object.assign(known, { sinceMs: nowMs, startedMs: undefined })
      Object.assign(known, { placed, revision: entry?.modRevision ?? 0 })
    })
  }

  private setReport(place: InstanceId, report: Report | undefined, nowMs: number): void {
    this.change(place, nowMs, (known) => {
      if (known.placed !== undefined && (report === undefined || known.report?.state === 'ready')) {
        Object.assign(known, { sinceMs: nowMs, startedMs: undefined })
      }
      known.report = report
    })
  }

  private change(place: InstanceId, nowMs: number, edit: (known: Mutable<KnownInstance>) => void): void {
    const { instances } = this.service(place)
    const { instance, host } = place
    const id = `${instance}/${host}`
    const known = instances.get(id) ?? {
      instance,
      host,
      placed: undefined,
      revision: 0,
      report: undefined,
      sinceMs: nowMs,
      startedMs: undefined,
    }
    edit(known)
    const { placed, report } = known
    const state = stateOf(known)
    // An app that seems to hang may be busy with one long computation, so the time limit of a start does not apply.
    if ((state === 'starting' && report?.isHung !== true) || state === 'crashing') known.startedMs ??= nowMs
    if (placed === undefined && report === undefined) instances.delete(id)
    else instances.set(id, known)
  }

  private service({ namespace, name }: ServiceId): Service {
    const id = `${namespace}/${name}`
    const known = this.services.get(id)
    const service = known ?? {
      namespace,
      name,
      wanted: undefined,
      progress: undefined,
      goodSinceMs: 0,
      instances: new Map(),
    }
    if (known === undefined) this.services.set(id, service)
    return service
  }

  private host(name: string, nowMs: number): Mutable<KnownHost> {
    const known = this.hosts.get(name) ?? { name, host: undefined, drained: false, sinceMs: nowMs }
    this.hosts.set(name, known)
    return known
  }
}

function after(prefix: string, key: string): string | undefined {
  return key.startsWith(prefix) ? key.slice(prefix.length) : undefined
}

function readable<T>(read: (bytes: Uint8Array) => T, entry: Entry | undefined): T | undefined {
  try {
    return entry && read(entry.value)
  } catch {
    return undefined
  }
}

function wantedOf({ value, modRevision: revision, createRevision }: Entry): KnownDesiredState {
  try {
    return { value: readWanted(value), revision, createRevision }
  } catch (error) {
    return { value: messageOf(error), revision, createRevision }
  }
}
