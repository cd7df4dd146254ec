/**
 * The paths that the HTTP gateway serves itself: the list of services, their OpenAPI document, and the health checks.
 */
import { tokenOf } from '../../service/gateway.ts'
import type { RequestHeaders, Description, BuiltInRoute } from '../../service/gateway.ts'
import { isGranted } from './catalog/callers.ts'
import type { Namespace } from './catalog/namespace.ts'
import type { Namespaces } from './catalog/namespaces.ts'
import type { KnownService } from './catalog/service.ts'
import { openApiOf } from './openapi.ts'

/** The most queries to the cluster or to services that one request has in flight. */
const concurrency = 16

export interface OwnPathsOptions {
  readonly namespaces: Namespaces
  readonly version: string
  readonly isDraining: () => boolean
}

export function ownPaths({ namespaces, version, isDraining }: OwnPathsOptions): ReadonlyMap<string, BuiltInRoute> {
  const home: BuiltInRoute = async (asker) => {
    const { namespace, services } = await seenBy(namespaces, asker)
    return [200, { version, namespace: namespace.name, services: services.map(summaryOf) }]
  }
  const openApi: BuiltInRoute = async (asker) => {
    const { namespace, services, token } = await seenBy(namespaces, asker)
    const apps = services.filter(({ kind, instances }) => kind === 'app' && instances.length > 0)
    const descriptions = await mapConcurrently(apps, ({ name }) => callable(namespace, name, token))
    const isNamed = namespace !== namespaces.home
    return [200, openApiOf({ version, namespace: namespace.name, isNamed, descriptions })]
  }
  // A gateway that has lost its cluster stays ready, because it can still forward calls.
  const ready: BuiltInRoute = () => {
    const status = isDraining() ? 'draining' : namespaces.home.isKnown ? 'ok' : 'waiting for the cluster'
    return [status === 'ok' ? 200 : 503, { status }]
  }
  return new Map<string, BuiltInRoute>([
    ['/', home],
    ['/openapi.json', openApi],
    ['/livez', () => [200, { status: 'ok' }]],
    ['/readyz', ready],
  ])
}

/** Returns the services that the caller may see, sorted by name. */
async function seenBy(
  namespaces: Namespaces,
  asker: RequestHeaders,
): Promise<{ namespace: Namespace; token: string | undefined; services: readonly KnownService[] }> {
  const token = tokenOf(asker.header('authorization'))
  const namespace = await namespaces.of(asker.header('nitro-namespace'))
  const all = [...namespace.services.values()].filter(({ kind }) => kind !== 'worker')
  all.sort((one, other) => (one.name < other.name ? -1 : 1))
  const services = await mapConcurrently(all, async (one) =>
    (await isGranted(() => namespace.callers.mustSee(token, one.name))) ? one : undefined,
  )
  return { namespace, token, services }
}

function summaryOf({ name, kind, instances, listening }: KnownService): object {
  return { name, kind, instances: (kind === 'port' ? listening : instances).length }
}

/** The endpoints that a caller may call; undefined if the service does not answer. */
export async function callable(
  { descriptions, callers }: Namespace,
  name: string,
  token: string | undefined,
): Promise<Description | undefined> {
  const description = await Promise.resolve(descriptions.of(name)).catch(() => undefined)
  if (description === undefined) return undefined
  const endpoints = []
  for (const one of description.endpoints) {
    if (await isGranted(() => callers.admit(token, name, one.name))) endpoints.push(one)
  }
  return { ...description, name, endpoints }
}

/** Maps with bounded concurrency, and drops undefined results. */
export async function mapConcurrently<T, U>(list: readonly T[], map: (one: T) => Promise<U | undefined>): Promise<U[]> {
  const results: U[] = []
  for (let at = 0; at < list.length; at += concurrency) {
    for (const one of await Promise.all(list.slice(at, at + concurrency).map(map)))
      if (one !== undefined) results.push(one)
  }
  return results
}
