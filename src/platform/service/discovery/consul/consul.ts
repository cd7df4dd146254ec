/**
 * Service discovery through Consul. An app registers its services with an agent, each with a TTL check, and follows
 * others with blocking queries. See https://developer.hashicorp.com/consul/api-docs/features/blocking.
 *
 * Each blocking query holds a connection, and an agent takes only 200 from all programs of a machine. So an app has a
 * few of them, and follows further services by polling the agent's cache.
 */
import { NitroError, isNitroError } from '../../../../../base/index.ts'
import { pause } from '../../../../waiting/index.ts'
import { hostAndPort, wrongAddress } from '../../adapters/address.ts'
import type { AdapterAddress, AdapterContext } from '../../adapters/api.ts'
import { secretOf, tlsOf } from '../../adapters/parameters.ts'
import { requireTlsChoice } from '../../adapters/plain-text.ts'
import type { Discovery, Instance } from '../discovery.ts'
import { systemHttp } from '../registry/http.ts'
import type { Http } from '../registry/http.ts'
import { logIgnored } from '../registry/ignored.ts'
import type { Ignore } from '../registry/ignored.ts'
import { JsonClient } from '../registry/json-client.ts'
import type { JsonAnswer, JsonRequest } from '../registry/json-client.ts'
import type { Registry, RegistryLease } from '../registry/registry.ts'
import { registryDiscovery } from '../registry/source.ts'
import { decodeService, encodeService, isHealthy, namespaceTag } from './entries.ts'
import type { HealthEntry } from './entries.ts'
import { ReadQueue } from './read-queue.ts'

const defaultPort = 8500
const defaultTlsPort = 8501
/** How long a blocking query waits. It bounds the time until a silent agent is noticed. */
const waitSeconds = 10
/** The pause between blocking queries, so that a service that changes all the time causes no busy loop. */
const queryPauseMs = 100
const blockingQueriesMax = 3
const pollMs = 500
const rateAttemptsMax = 10
const connectionAdvice = "raise the agent's limits.http_max_conns_per_client"
/** The least that Consul accepts. */
const deregisterAfter = '1m'
const rights = 'service:write for its own services, service:read for those that it calls, and node:read'

type Health = JsonAnswer<readonly HealthEntry[]>

/** Makes the adapter for a `consul://` address. */
export async function consulDiscovery(
  address: AdapterAddress,
  context: AdapterContext,
  openHttp: () => Http = systemHttp,
): Promise<Discovery> {
  if (address.user !== undefined || address.password !== undefined)
    throw wrongAddress(address, 'Consul has no users; give its token as ?token=... or ?token-file=...')
  if (address.path !== '') throw wrongAddress(address, 'it has a path, which Consul does not use')
  await secretOf(address, 'token', context)
  requireTlsChoice(address)
  const port = (await tlsOf(address, context)) === undefined ? defaultPort : defaultTlsPort
  const hosts = address.hosts.length === 0 ? [`127.0.0.1:${port}`] : address.hosts.map((one) => hostAndPort(one, port))
  return registryDiscovery(({ namespace }) => new ConsulRegistry(address, context, namespace, hosts, openHttp()))
}

class ConsulRegistry implements Registry {
  readonly remark = 'Consul hides the instances from a token that lacks service:read or node:read'
  private readonly address: AdapterAddress
  private readonly context: AdapterContext
  private readonly namespace: string
  private readonly client: JsonClient
  private readonly ignore: Ignore
  private readonly reads = new ReadQueue()
  private blockingQueries = 0

  constructor(address: AdapterAddress, context: AdapterContext, namespace: string, hosts: string[], http: Http) {
    this.address = address
    this.context = context
    this.namespace = namespace
    this.ignore = logIgnored(context.logger)
    this.client = new JsonClient({
      system: 'Consul',
      setting: address.setting,
      hosts,
      http,
      scheduler: context.scheduler,
      tls: () => tlsOf(address, context),
      explain: (status, said) => this.explain(status, said),
      resetAdvice: `if this machine has too many connections to it, ${connectionAdvice}`,
    })
  }

  async *watch(service: string, signal: AbortSignal): AsyncGenerator<readonly Instance[]> {
    let answer = await this.health(service, signal)
    const cache = { index: indexOf(answer) }
    for (let index = 0; ;) {
      const instances = this.instancesIn(service, answer.value)
      if (answer.value.length === 0 && answer.headers['x-consul-results-filtered-by-acls'] === 'true')
        throw this.denied(`it hides the instances of ${service}`)
      const given = indexOf(answer)
      if (Number.isNaN(given)) throw this.client.foreign(answer.host, 'its answer has no X-Consul-Index')
      yield instances
      // An index that goes back, as after a restore, must be reset. An index of 0 would never block.
      index = given < index ? 0 : Math.max(given, 1)
      answer = await (this.blockingQueries < blockingQueriesMax
        ? this.block(service, answer.host, index, signal)
        : this.poll(service, cache, signal))
    }
  }

  async list(signal: AbortSignal): Promise<readonly Instance[]> {
    const { value } = await this.request<Record<string, readonly string[] | null>>(
      { method: 'GET', path: '/v1/catalog/services' },
      signal,
      (found) => typeof found === 'object' && found !== null,
    )
    const instances: Instance[] = []
    for (const [service, tags] of Object.entries(value)) {
      if (!Array.isArray(tags) || !tags.includes(namespaceTag(this.namespace))) continue
      instances.push(...this.instancesIn(service, (await this.healthWithinRate(service, signal)).value))
    }
    return instances
  }

  async register(instances: readonly Instance[], ttlMs: number, signal: AbortSignal): Promise<RegistryLease> {
    const services = instances.map((instance) => ({
      ...encodeService(instance),
      ID: `${this.namespace}.${instance.service}.${instance.id}`,
      Name: instance.service,
      Tags: [namespaceTag(this.namespace)],
      Check: { TTL: `${ttlMs}ms`, Status: 'passing', DeregisterCriticalServiceAfter: deregisterAfter },
    }))
    // Only the agent that has a service knows its check.
    let host: string | undefined
    const ids: string[] = []
    const forEach = async (path: string, stop: AbortSignal): Promise<void> => {
      for (const id of ids) await this.request({ method: 'PUT', path: `${path}${encodeURIComponent(id)}`, host }, stop)
    }
    const lease: RegistryLease = {
      renew: (stop) => forEach('/v1/agent/check/pass/service:', stop),
      revoke: (stop) => forEach('/v1/agent/service/deregister/', stop),
    }
    try {
      for (const body of services) {
        const request = { method: 'PUT', path: '/v1/agent/service/register', body, host } as const
        host = (await this.request(request, signal, (value) => value === undefined)).host
        ids.push(body.ID)
      }
    } catch (error) {
      if (isNitroError(error) && !error.retryable) await lease.revoke(signal).catch(() => undefined)
      throw error
    }
    return lease
  }

  close(): void {
    this.client.close()
  }

  private async block(service: string, host: string, index: number, signal: AbortSignal): Promise<Health> {
    this.blockingQueries++
    try {
      await pause(this.context.scheduler, queryPauseMs, signal)
      const path = `${this.healthPath(service)}&index=${index}&wait=${waitSeconds}s`
      return await this.request({ method: 'GET', path, host, waitMs: waitSeconds * 1000 }, signal, Array.isArray)
    } finally {
      this.blockingQueries--
    }
  }

  /**
   * Answers when a blocking query would. Reading the cache costs the servers nothing, and does not count against the
   * agent's rate limit. It may be out of date, so it only tells when to ask the servers.
   */
  private async poll(service: string, cache: { index: number }, signal: AbortSignal): Promise<Health> {
    const { clock, scheduler } = this.context
    const [before, untilMs] = [cache.index, clock.monotonicMs() + waitSeconds * 1000]
    while (Object.is(cache.index, before) && clock.monotonicMs() < untilMs) {
      await pause(scheduler, pollMs, signal)
      cache.index = indexOf(await this.health(service, signal, '&cached'))
    }
    return this.health(service, signal)
  }

  /** A list with more services than the agent allows in a burst would otherwise fail every time. */
  private async healthWithinRate(service: string, signal: AbortSignal): Promise<Health> {
    for (let attempts = 1; ; attempts++) {
      try {
        return await this.health(service, signal)
      } catch (error) {
        if (!isNitroError(error) || error.details['name'] !== 'rate' || attempts === rateAttemptsMax) throw error
        await pause(this.context.scheduler, pollMs, signal)
      }
    }
  }

  private health(service: string, signal: AbortSignal, query = ''): Promise<Health> {
    const path = this.healthPath(service) + query
    return this.reads.add(signal, () => this.request({ method: 'GET', path }, signal, Array.isArray))
  }

  private healthPath(service: string): string {
    return `/v1/health/service/${encodeURIComponent(service)}?tag=${namespaceTag(this.namespace)}`
  }

  private instancesIn(service: string, entries: readonly HealthEntry[]): readonly Instance[] {
    return entries.filter(isHealthy).flatMap((entry) => {
      const instance = decodeService(service, entry)
      if (instance === undefined) this.ignore(service, entry.Service.ID, 'it has no port, or its Meta is damaged')
      return instance ?? []
    })
  }

  private async request<T>(
    request: JsonRequest,
    signal: AbortSignal,
    isExpected?: (value: unknown) => boolean,
  ): Promise<JsonAnswer<T>> {
    const token = await secretOf(this.address, 'token', this.context)
    const credential = token === undefined ? undefined : (['x-consul-token', token] as const)
    return this.client.request({ ...request, credential }, signal, isExpected)
  }

  private explain(status: number, said: string): NitroError | undefined {
    // Depending on its version, an agent that has lost a check answers with 404 or 500.
    if (/unknown check|does not have associated TTL/i.test(said))
      return new NitroError('Unavailable', `Consul has lost a service of this app (${said})`)
    if (/too many concurrent connections/i.test(said))
      return new NitroError('Unavailable', `Consul takes no more connections (${said}): ${connectionAdvice}`)
    // An agent gives no reason with this status.
    if (status === 429 || /rate limit exceeded/i.test(said)) {
      const advice = "raise the agent's limits.rpc_rate, or the servers' limits.request_limits"
      const message = `Consul takes no more requests (${said || `status ${status}`}): ${advice}`
      return new NitroError('Unavailable', message, { details: { name: 'rate' } })
    }
    if (status !== 401 && status !== 403) return undefined
    if (!said.includes('ACL not found')) return this.denied(said)
    const message = `Consul does not know the token: correct token or token-file in ${this.address.setting}`
    return new NitroError('AuthFailed', message)
  }

  private denied(said: string): NitroError {
    const message = `Consul refuses this app (${said}): give it a token with ${rights}, as token or token-file in ${this.address.setting}`
    return new NitroError('PermissionDenied', message)
  }
}

function indexOf({ headers }: Health): number {
  return Number(headers['x-consul-index'])
}
