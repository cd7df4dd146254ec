/**
 * The HTTP gateway's view of the services in one namespace. It is derived from four mirrored key ranges: desired
 * states, releases, instance reports and the registry.
 */
import { NitroError } from '../../../../../base/index.ts'
import {
  readRelease,
  readReport,
  readWanted,
  releasesPrefix,
  reportedAt,
  reportsPrefix,
  wantedPrefix,
} from '../../../runner/codec.ts'
import type { Release } from '../../../runner/codec.ts'
import {
  Forwarder,
  Targets,
  createApp,
  decodeEntry,
  forwardedCodecs,
  normalizeName,
  servicesPrefix,
  topicsService,
} from '../../../service/gateway.ts'
import type { App, Codec, Instance } from '../../../service/gateway.ts'
import { Callers } from './callers.ts'
import { Descriptions } from './descriptions.ts'
import { CachedDiscovery } from './discovery.ts'
import { Mirror } from './mirror.ts'
import type { GatewayPorts } from './ports.ts'
import type { QuorumProbe } from './quorum-probe.ts'
import type { KnownService, InstanceReport } from './service.ts'

/**
 * How long an instance remains a fallback after its report has expired. By then the planner has started a replacement,
 * unless the runner has returned.
 */
export const lapsedMs = 30_000

const unread = (): never => {
  throw new NitroError('InvalidArgument', 'the gateway reads no messages')
}
/** All other codecs are built into apps. */
const protobuf: readonly Codec[] = forwardedCodecs
  .filter(({ name }) => name === 'protobuf')
  .map((types) => ({ ...types, encode: unread, decode: unread }))

/** Whether a name is that of a service or namespace, in its canonical form. */
export const isName = (text: string): boolean => /^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/.test(text)

export class Namespace {
  readonly name: string
  /** Resolves when `isKnown` has become true. */
  readonly first: Promise<void>
  isKnown = false
  readonly services = new Map<string, KnownService>()
  readonly forwarder: Forwarder
  readonly callers: Callers
  readonly descriptions: Descriptions
  private readonly ports: GatewayPorts
  private readonly quorumProbe: Pick<QuorumProbe, 'isRegistryUnreliable'>
  private readonly app: App
  private readonly changed: (before: KnownService | undefined, now: KnownService | undefined) => void
  private readonly stop = new AbortController()
  private readonly wanted: Mirror<NonNullable<KnownService['wanted']>>
  private readonly kinds: Mirror<Release['kind']>
  private readonly reports: Mirror<InstanceReport>
  private readonly registry: Mirror<Instance>
  private readonly listing: CachedDiscovery
  /** Both are built lazily and discarded on each change. */
  private byPlain: Map<string, KnownService> | undefined
  private found: Targets | undefined

  constructor(
    ports: GatewayPorts,
    name: string,
    quorumProbe: Pick<QuorumProbe, 'isRegistryUnreliable'>,
    changed: Namespace['changed'],
  ) {
    const { client, clock, scheduler, random, logger } = ports
    const common = { signal: this.stop.signal, changed: (service: string) => this.renew(service) }
    this.name = name
    this.ports = ports
    this.quorumProbe = quorumProbe
    this.changed = changed
    this.wanted = new Mirror(ports, {
      ...common,
      prefix: wantedPrefix(name),
      read: ({ value, createRevision }) => ({ ...readWanted(value), revision: createRevision }),
    })
    this.kinds = new Mirror(ports, {
      ...common,
      prefix: releasesPrefix({ namespace: name, name: '' }).slice(0, -1),
      read: ({ value }) => readRelease(value).kind,
    })
    this.reports = new Mirror(ports, {
      ...common,
      prefix: reportsPrefix(name),
      read: (entry) => reportedOf(entry.keyText(), entry.value),
    })
    this.registry = new Mirror(ports, {
      signal: common.signal,
      prefix: servicesPrefix(name),
      read: ({ value }, service, id) => decodeEntry({ service, id }, value),
      changed: (service) => this.relist(service),
    })
    this.listing = new CachedDiscovery((service) => ({
      instances: this.services.get(service)?.instances ?? [],
      revision: this.registry.revision,
    }))
    this.app = createApp({
      cluster: client,
      namespace: name,
      discovery: this.listing,
      codecs: protobuf,
      logger,
      ports: { clock, scheduler, random },
    })
    this.forwarder = new Forwarder(this.app)
    this.callers = new Callers(ports, name)
    this.descriptions = new Descriptions(this.app, () => (this.found = undefined))
    this.first = Promise.all([this.wanted, this.kinds, this.reports, this.registry].map(({ first }) => first)).then(
      () => {
        this.isKnown = true
      },
    )
  }

  /** Finds a service by name, ignoring case, dashes and underscores. */
  named(typed: string): KnownService | undefined {
    const exact = this.services.get(typed)
    if (exact !== undefined) return exact
    this.byPlain ??= new Map([...this.services.values()].map((one) => [normalizeName(one.name), one]))
    return this.byPlain.get(normalizeName(typed))
  }

  /** The endpoints of the apps that have instances. */
  get targets(): Targets {
    return (this.found ??= new Targets(
      { services: () => [...this.services.keys()], describe: (service) => this.descriptions.of(service) },
      this.ports.clock,
    ))
  }

  /** Drops the instances that were retained while the registry was unreliable. */
  dropStaleInstances(): void {
    for (const name of [...this.services.keys()]) if (this.registry.of(name).size === 0) this.relist(name)
  }

  private relist(name: string): void {
    this.renew(name)
    this.descriptions.changed(name)
    this.listing.changed(name)
  }

  private renew(name: string): void {
    if (!isName(name) || name === topicsService) return
    const before = this.services.get(name)
    const now = this.serviceOf(name, before)
    if (now === undefined) {
      this.services.delete(name)
      this.descriptions.forget(name)
    } else this.services.set(name, now)
    this.byPlain = undefined
    this.found = undefined
    this.changed(before, now)
  }

  private serviceOf(name: string, before: KnownService | undefined): KnownService | undefined {
    const wanted = this.wanted.of(name).get('')
    const entries = this.registry.of(name)
    const instances =
      entries.size === 0 && this.quorumProbe.isRegistryUnreliable ? (before?.instances ?? []) : [...entries.values()]
    if (wanted === undefined && instances.length === 0) return undefined
    const byKey = this.reports.of(name)
    const reports = [...byKey.values()]
    const kinds = this.kinds.of(name)
    const wantedKind = wanted === undefined ? 'app' : (kinds.get(String(wanted.release)) ?? 'app')
    const listening = reports.filter(
      ({ state, release }) => state === 'ready' && (kinds.get(String(release)) ?? wantedKind) === 'port',
    )
    const nowMs = this.ports.clock.monotonicMs()
    const lapsed = [...(before?.lapsed ?? []), ...(before?.listening ?? []).map((report) => ({ report, atMs: nowMs }))]
      // An instance that stops gracefully reports that first, so it never counts as lapsed.
      .filter(({ report, atMs }) => nowMs - atMs < lapsedMs && !byKey.has(`${report.instance}/${report.host}`))
    // During a release that changes the kind, and after such a release has failed, the running instances decide the
    // kind.
    const isApp = instances.length > 0 && (wantedKind !== 'port' || listening.length === 0)
    const kind = isApp ? 'app' : listening.length > 0 ? 'port' : wantedKind
    return { namespace: this.name, name, kind, wanted, reports, instances, listening, lapsed }
  }

  close(): Promise<void> {
    this.stop.abort()
    for (const service of this.services.values()) this.changed(service, undefined)
    return this.app.close()
  }
}

function reportedOf(key: string, value: Uint8Array): InstanceReport {
  const place = reportedAt(key)
  if (place === undefined) throw new NitroError('InvalidArgument', 'the key names no instance')
  const { state, since, release, pid, address, restarts, adopted, isHung, last } = readReport(value)
  return { ...place, state, since, release, pid, address, restarts, adopted, isHung, last }
}
