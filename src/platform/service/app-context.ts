/**
 * Sets up the context that all parts of an app share: its cluster connection, identity, name, namespace, discovery
 * source and transports.
 */
import { resolve } from 'node:path'
import { isLoopback, parseAddress, socketTransport } from '../../../net/node.ts'
import type { Encryption, LinkLimits, Transport } from '../../../net/index.ts'
import type { ClientIdentity } from '../../client/index.ts'
import { namespaceOfUser } from '../../messages/codec.ts'
import type { Adapters } from './adapters/adapters.ts'
import type { ServicePorts } from './api.ts'
import { clusterDiscovery } from './discovery/cluster.ts'
import type { Source } from './discovery/discovery.ts'
import { serviceName } from './definition/names.ts'
import type { Environment } from './host.ts'
import type { AppSettings } from './options.ts'
import { createTlsPolicy } from './auth/tls-policy.ts'
import type { TlsPolicy } from './auth/tls-policy.ts'
import { hasCluster, openState } from './state.ts'
import type { State } from './state.ts'

export type AppPorts = Pick<ServicePorts, 'clock' | 'scheduler' | 'random'> & Pick<Partial<ServicePorts>, 'transport'>

export interface AppContext {
  /** The name of the app's own service: from the options, else from the identity, else `app`. */
  readonly name: string
  readonly namespace: string
  readonly identity: ClientIdentity | undefined
  /** The user of the identity. */
  readonly user: string | undefined
  /** Undefined for an app without a cluster. */
  readonly state: State | undefined
  /** Undefined if the app can only find its own services. */
  readonly source: Source | undefined
  readonly tls: TlsPolicy
}

/** Connects to the cluster, if there is one. */
export async function openAppContext(
  settings: AppSettings,
  environment: Environment,
  ports: AppPorts,
  adapters: Adapters,
): Promise<AppContext> {
  const chosen = await adapters.get(settings.discovery)
  const state = hasCluster(settings, environment) ? await openState(settings, environment) : undefined
  const identity = identityOf(state?.value)
  const user = identity?.user
  const namespace = namespaceOf(settings, state?.value)
  const cluster = state && clusterDiscovery(state.value, settings.startId === undefined ? undefined : settings.drainMs)
  return {
    name: serviceName(settings.name ?? user?.split('/')[1] ?? 'app'),
    namespace,
    identity,
    user,
    state,
    source: (chosen ?? cluster)?.open({ ...ports, logger: settings.logger, namespace, cluster }),
    tls: createTlsPolicy({ identity, namespace }),
  }
}

function identityOf(state: State['value'] | undefined): ClientIdentity | undefined {
  return state !== undefined && 'identity' in state ? state.identity : undefined
}

/** The namespace from the options, else that of the service's identity, else `default`. */
export function namespaceOf(settings: AppSettings, state: State['value'] | undefined): string {
  return settings.namespace ?? namespaceOfUser(identityOf(state)?.user)
}

/** Caches the transports for outgoing calls, one per encryption configuration. */
export class TransportCache {
  private readonly ports: AppPorts
  private readonly limits: LinkLimits
  private readonly made = new Map<Encryption | undefined, Transport>()

  constructor(ports: AppPorts, limits: LinkLimits) {
    this.ports = ports
    this.limits = limits
  }

  by(encryption: Encryption | undefined): Transport {
    let transport = this.made.get(encryption)
    if (transport === undefined) {
      transport =
        injectedTransport(this.ports, encryption) ?? socketTransport({ ...this.ports, ...this.limits, encryption })
      this.made.set(encryption, transport)
    }
    return transport
  }
}

/** Returns the injected transport, configured for this encryption, or undefined if none was injected. */
export function injectedTransport({ transport }: AppPorts, encryption: Encryption | undefined): Transport | undefined {
  return encryption === undefined ? transport : (transport?.encrypted?.(encryption) ?? transport)
}

/** Makes the path of a Unix socket absolute, so that processes in other directories can use it. */
export function absoluteAddress(address: string): string {
  return address.startsWith('unix:') ? `unix:${resolve(address.slice('unix:'.length))}` : address
}

/** Whether this is a wildcard address, which can't be advertised to callers. */
export function isWildcardAddress(address: string): boolean {
  if (address.startsWith('unix:')) return false
  const { host } = parseAddress(address.replace(/^tcp:/, ''))
  return !isLoopback(host) && /^(0\.0\.0\.0|::)$/.test(host)
}
