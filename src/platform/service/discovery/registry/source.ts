/**
 * Service discovery through an external registry. An app that has a cluster registers there too, because runners,
 * gateways and the command line look only in the cluster.
 */
import { NitroError } from '../../../../../base/index.ts'
import { wrongOption } from '../../../../messages/codec.ts'
import { topicsService } from '../../broadcast/topic.ts'
import type {
  Discovery,
  Instance,
  InstanceWatch,
  Registration,
  ServiceSummary,
  Source,
  SourcePorts,
} from '../discovery.ts'
import { summaryOf } from '../summary.ts'
import { registryError } from './failures.ts'
import { KnownInstances } from './known-instances.ts'
import { LeaseKeeper } from './lease-keeper.ts'
import type { OpenRegistry, Registry } from './registry.ts'

/** Each call of a missing service asks for all services to suggest a name, so the answer is reused for this long. */
const summaryMs = 1_000

/**
 * Makes the value of the option `discovery` from an adapter for a service registry. Each app calls `open` when it first
 * needs the registry. Throws `InvalidArgument`.
 */
export function registryDiscovery(open: OpenRegistry): Discovery {
  if (typeof open !== 'function') throw wrongOption('open', open, 'a function that returns a registry')
  return { open: (ports) => new RegistrySource(open, ports) }
}

class RegistrySource implements Source {
  remark: string | undefined
  private readonly open: OpenRegistry
  private readonly ports: SourcePorts
  private readonly cluster: Source | undefined
  private readonly closing = new AbortController()
  private readonly followed = new Set<KnownInstances>()
  private readonly keepers = new Set<LeaseKeeper>()
  private opened: Promise<Registry> | undefined
  private summary: { readonly services: Promise<readonly ServiceSummary[]>; untilMs: number } | undefined

  constructor(open: OpenRegistry, ports: SourcePorts) {
    this.open = open
    this.ports = ports
    this.cluster = ports.cluster?.open(ports)
  }

  private async registry(): Promise<Registry> {
    this.closing.signal.throwIfAborted()
    this.opened ??= (async () => this.open(this.ports))().catch((error: unknown) => {
      this.opened = undefined
      throw error
    })
    const registry = await this.opened
    this.remark = registry.remark
    return registry
  }

  follow(service: string, changed: () => void): InstanceWatch {
    // The cluster has all subscribers, also where the registry can't hold subscriptions.
    if (service === topicsService && this.cluster !== undefined) return this.cluster.follow(service, changed)
    const registry = async (): Promise<Registry> => {
      const found = await this.registry()
      if (service === topicsService && found.register === undefined) throw noSubscriptions()
      return found
    }
    const ended = (): void => void this.followed.delete(known)
    const known = new KnownInstances({ ...this.ports, registry, service, changed, ended })
    this.followed.add(known)
    return known
  }

  services(): Promise<readonly ServiceSummary[]> {
    const { clock } = this.ports
    if (this.summary === undefined || clock.monotonicMs() >= this.summary.untilMs) {
      const services = this.list().finally(() => (summary.untilMs = clock.monotonicMs() + summaryMs))
      const summary = { services, untilMs: Infinity }
      this.summary = summary
    }
    return this.summary.services
  }

  private async list(): Promise<readonly ServiceSummary[]> {
    try {
      const instances = await (await this.registry()).list(this.closing.signal)
      return summaryOf(new Map(instances.map((one) => [`${one.service} ${one.id}`, one])).values())
    } catch (error) {
      throw registryError(error)
    }
  }

  async register(instances: readonly Instance[]): Promise<Registration> {
    const external = await this.registerExternally(instances)
    try {
      const internal = await this.cluster?.register?.(instances)
      return { close: async () => void (await Promise.all([external?.close(), internal?.close()])) }
    } catch (error) {
      await external?.close()
      throw error
    }
  }

  private async registerExternally(instances: readonly Instance[]): Promise<Registration | undefined> {
    const adapter = await this.registry()
    this.closing.signal.throwIfAborted()
    if (adapter.register === undefined) {
      if (this.cluster === undefined && instances.some(isSubscriber)) throw noSubscriptions()
      return undefined
    }
    const keeper = new LeaseKeeper(this.ports, adapter.register.bind(adapter), instances)
    this.keepers.add(keeper)
    await keeper.begin()
    return keeper
  }

  async close(): Promise<void> {
    this.closing.abort(new NitroError('Closed', 'the app was closed'))
    for (const known of this.followed) known.close()
    await Promise.all([...[...this.keepers].map((keeper) => keeper.close()), this.cluster?.close()])
    await (await this.opened?.catch(() => undefined))?.close?.()
  }
}

function isSubscriber({ service, metadata }: Instance): boolean {
  return service === topicsService && Object.keys(metadata).length > 0
}

function noSubscriptions(): NitroError {
  const message =
    'broadcasts need a list of subscribers, which this service registry cannot hold: ' +
    'give the app a cluster, or a broker in the option broadcasts'
  return new NitroError('InvalidArgument', message)
}
