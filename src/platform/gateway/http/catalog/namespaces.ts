/**
 * The set of namespaces that the HTTP gateway mirrors. Its own and all registered namespaces are mirrored from the
 * start, so that their services stay callable if the cluster fails. A namespace with only independently started apps is
 * mirrored from its first call, if it has a service.
 */
import { NitroError } from '../../../../../base/index.ts'
import { defaultNamespace, namespacesPrefix, ownNamespace, runsInKey } from '../../../runner/codec.ts'
import { serviceName, servicesPrefix, andThen } from '../../../service/gateway.ts'
import type { MaybePromise } from '../../../service/gateway.ts'
import { atMost, nextTurn } from '../../../../waiting/index.ts'
import { Domains } from './domains.ts'
import { Mirror } from './mirror.ts'
import { Namespace, isName } from './namespace.ts'
import type { GatewayPorts } from './ports.ts'
import { QuorumProbe } from './quorum-probe.ts'
import { isServed } from './service.ts'
import type { KnownService } from './service.ts'

/** How long a request waits for the first answer of the cluster about its namespace. */
const firstMs = 5_000
/**
 * How long a request for an apparently missing service waits for the mirrors to catch up, and how long requests skip
 * that wait after it has failed.
 */
const catchUpTimeoutMs = 300
const catchUpBackoffMs = 3_000
/** The minimum time between two catch-up reads, so that requests for wrong paths cannot overload the cluster. */
const freshMs = 5

export interface NamespacesOptions {
  /** The namespace of requests that name none. */
  readonly home: string
  readonly namespacesMax: number
  /** Host names of the gateway itself. */
  readonly names: ReadonlySet<string>
}

/** Where a request goes. */
export interface ServiceLookup {
  readonly namespace: Namespace
  readonly service: KnownService | undefined
}

export class Namespaces {
  readonly home: Namespace
  readonly domains: Domains
  private readonly ports: GatewayPorts
  private readonly namespacesMax: number
  private readonly stop = new AbortController()
  private readonly followed = new Map<string, Namespace>()
  private readonly probes = new Map<string, Promise<Namespace>>()
  private readonly listed: Mirror<true>
  private readonly quorumProbe: QuorumProbe
  private catchingUp: Promise<void> | undefined
  private nextCatchUpMs = -Infinity

  constructor(ports: GatewayPorts, { home, namespacesMax, names }: NamespacesOptions) {
    this.ports = ports
    this.namespacesMax = namespacesMax
    this.domains = new Domains(names)
    this.quorumProbe = new QuorumProbe(ports, this.stop.signal, () =>
      this.followed.forEach((one) => one.dropStaleInstances()),
    )
    this.home = this.follow(home)
    this.add(defaultNamespace)
    this.listed = new Mirror<true>(ports, {
      prefix: namespacesPrefix,
      signal: this.stop.signal,
      read: () => true,
      changed: (name) => {
        if (this.listed.of(name).size > 0 && isName(name) && name !== ownNamespace) this.add(name)
      },
    })
  }

  /** The namespace of the header `Nitro-Namespace`. Throws `InvalidArgument`, `ServiceNotFound`, `Unavailable`, `Overloaded`. */
  of(typed: string | undefined): MaybePromise<Namespace> {
    const namespace = typed === undefined ? this.home : (this.followed.get(typed) ?? this.other(typed))
    return andThen(namespace, (one) => (one.isKnown ? one : this.untilKnown(one)))
  }

  /**
   * Finds a service by its name as typed. If it seems missing or down, catches up with the cluster first, so that a
   * service that has just started is found.
   */
  locate(typedNamespace: string | undefined, typed: string): MaybePromise<ServiceLookup> {
    return andThen(this.of(typedNamespace), (namespace) => {
      const look = (): ServiceLookup => ({ namespace, service: namespace.named(typed) })
      const located = look()
      return isServed(located.service) ? located : andThen(this.catchUp(), look)
    })
  }

  private other(typed: string): MaybePromise<Namespace> {
    const name = namespaceName(typed, 'Nitro-Namespace')
    const known = this.followed.get(name) ?? this.probes.get(name)
    if (known !== undefined) return known
    // The runners' endpoints must not be exposed to the web.
    if (name === ownNamespace) throw noNamespace(name)
    if (this.probes.size >= this.namespacesMax) throw new NitroError('Overloaded', 'too many namespaces are asked for')
    const probe = this.probe(name).finally(() => this.probes.delete(name))
    this.probes.set(name, probe)
    return probe
  }

  private async probe(name: string): Promise<Namespace> {
    const range = {
      prefix: servicesPrefix(name),
      countOnly: true,
      consistency: 'committed',
      timeoutMs: firstMs,
    } as const
    const { count } = await this.ports.client.store.range(range).catch((cause: unknown) => {
      throw unavailable(name, cause)
    })
    const namespace = count === 0 ? this.followed.get(name) : this.add(name)
    if (namespace !== undefined) return namespace
    if (count === 0) throw noNamespace(name)
    throw new NitroError('LimitExceeded', `a gateway serves at most ${this.namespacesMax} namespaces`)
  }

  /** Returns undefined if the limit on namespaces is reached. */
  private add(name: string): Namespace | undefined {
    const known = this.followed.get(name)
    if (known !== undefined || this.stop.signal.aborted) return known
    if (this.followed.size >= this.namespacesMax) this.dropEmpty()
    if (this.followed.size < this.namespacesMax) return this.follow(name)
    this.ports.logger.warn({ namespace: name }, `a gateway serves at most ${this.namespacesMax} namespaces`)
    return undefined
  }

  private dropEmpty(): void {
    for (const [name, one] of this.followed) {
      const isKept = one === this.home || name === defaultNamespace || this.listed.of(name).size > 0
      if (isKept || !one.isKnown || one.services.size > 0) continue
      this.followed.delete(name)
      void one.close()
    }
  }

  private follow(name: string): Namespace {
    const namespace = new Namespace(this.ports, name, this.quorumProbe, (before, now) =>
      this.domains.changed(before, now),
    )
    this.followed.set(name, namespace)
    return namespace
  }

  private async untilKnown(namespace: Namespace): Promise<Namespace> {
    if (await atMost(this.ports.scheduler, firstMs, namespace.first)) return namespace
    throw unavailable(namespace.name)
  }

  /**
   * Brings the mirrors up to date: the response to a linearizable read arrives after the watch events of all earlier
   * writes.
   */
  private catchUp(): MaybePromise<void> {
    const { client, clock, scheduler } = this.ports
    if (clock.monotonicMs() < this.nextCatchUpMs) return undefined
    return (this.catchingUp ??= atMost(
      scheduler,
      catchUpTimeoutMs,
      client.store.get(runsInKey, { timeoutMs: catchUpTimeoutMs }),
    ).then(async (isAnswered) => {
      await nextTurn(scheduler)
      this.nextCatchUpMs = clock.monotonicMs() + (isAnswered ? freshMs : catchUpBackoffMs)
      this.catchingUp = undefined
    }))
  }

  async close(): Promise<void> {
    this.stop.abort()
    await Promise.all([...this.followed.values()].map((one) => one.close()))
  }
}

/** The canonical form. Throws `InvalidArgument`, which says where the name was given. */
export function namespaceName(typed: string, where: string): string {
  try {
    return serviceName(typed)
  } catch {
    throw new NitroError(
      'InvalidArgument',
      `${where} has up to 63 letters, digits and dashes, and begins with a letter`,
    )
  }
}

function noNamespace(name: string): NitroError {
  return new NitroError('ServiceNotFound', `the namespace ${name} has no services here`, { retryable: false })
}

function unavailable(name: string, cause?: unknown): NitroError {
  const message = `this gateway could not load the namespace ${name}`
  return new NitroError('Unavailable', message, { executed: 'no', cause })
}
