/** Tells gRPC's health check and reflection about the services behind the gateway, as far as a caller may see them. */
import { isBytes, text, utf8 } from '../../../../base/index.ts'
import { andThen, callableProtos, describeEndpoint, withoutPackage } from '../../service/gateway.ts'
import type {
  Description,
  GrpcCatalog,
  HealthStatus,
  InboundCall,
  MaybePromise,
  ProtoDescription,
  RequestHeaders,
} from '../../service/gateway.ts'
import { isGranted } from './catalog/callers.ts'
import type { Namespace } from './catalog/namespace.ts'
import type { Namespaces } from './catalog/namespaces.ts'
import { isServed } from './catalog/service.ts'
import { mapConcurrently } from './own-paths.ts'

const describeTimeoutMs = 3_000

export class GatewayGrpcCatalog implements GrpcCatalog {
  private readonly namespaces: Namespaces
  /** A service gets a new description when its instances change, and its files are then fetched again. */
  private readonly cache = new WeakMap<Description, Promise<readonly ProtoDescription[]>>()

  constructor(namespaces: Namespaces) {
    this.namespaces = namespaces
  }

  overrides(service: string, request: RequestHeaders): MaybePromise<boolean> {
    const typed = request.header('nitro-namespace')
    // A probe must not wait for the cluster.
    const namespace = typed === undefined ? this.namespaces.home : this.namespaces.of(typed)
    return andThen(namespace, (one) => one.named(withoutPackage(service))?.kind === 'app')
  }

  async health(name: string, { head, credentials }: InboundCall): Promise<HealthStatus> {
    if (name === '') return this.namespaces.home.isKnown ? 'SERVING' : 'NOT_SERVING'
    const namespace = await this.namespaces.of(head.headers.get('nitro-namespace'))
    const service = namespace.named(withoutPackage(name))
    const isVisible =
      service !== undefined && (await isGranted(() => namespace.callers.mustSee(credentials.token, service.name)))
    if (!isVisible) return 'SERVICE_UNKNOWN'
    return isServed(service) ? 'SERVING' : 'NOT_SERVING'
  }

  async protos({ head, credentials: { token } }: InboundCall): Promise<readonly ProtoDescription[]> {
    const namespace = await this.namespaces.of(head.headers.get('nitro-namespace'))
    const { callers, services } = namespace
    const apps = [...services.values()].filter((service) => service.kind === 'app' && isServed(service))
    const lists = await mapConcurrently(apps, async ({ name }) => {
      if (!(await isGranted(() => callers.mustSee(token, name)))) return undefined
      // One service that does not answer must not hide the others.
      const protos = await this.protosOf(namespace, name).catch(() => [])
      return callableProtos(protos, false, (endpoint) => callers.admit(token, name, endpoint))
    })
    return lists.flat()
  }

  private async protosOf(namespace: Namespace, service: string): Promise<readonly ProtoDescription[]> {
    const description = await namespace.descriptions.of(service)
    let protos = this.cache.get(description)
    if (protos === undefined) {
      protos = fetchProtos(namespace, service)
      this.cache.set(description, protos)
      protos.catch(() => this.cache.delete(description))
    }
    return protos
  }
}

async function fetchProtos({ forwarder }: Namespace, service: string): Promise<readonly ProtoDescription[]> {
  const { body } = await forwarder.app.forward({
    service,
    endpoint: describeEndpoint,
    contentType: 'application/json',
    body: utf8('{"protos":true}'),
    idempotent: true,
    timeoutMs: describeTimeoutMs,
  })
  return isBytes(body) ? (JSON.parse(text(body)) as { protos: ProtoDescription[] }).protos : []
}
