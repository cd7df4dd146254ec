/**
 * Serves the dashboard's `/v1/endpoints` and `/v1/traffic`: the endpoints and request counts of the services that the
 * user may see.
 */
import { NitroError, asNitroError, isNitroError } from '../../../../base/index.ts'
import type { DashboardTraffic } from '../../../api/index.ts'
import { noService } from '../../service/gateway.ts'
import type { ServiceInfoQuery } from './dashboard/router.ts'
import { isGranted, withLoginHint } from './catalog/callers.ts'
import { isName } from './catalog/namespace.ts'
import type { Namespaces } from './catalog/namespaces.ts'
import { buckets } from './metrics.ts'
import type { GatewayMetrics } from './metrics.ts'
import { callable, mapConcurrently } from './own-paths.ts'

export interface ServiceInfoOptions {
  readonly namespaces: Namespaces
  readonly metrics: GatewayMetrics | undefined
}

export function serviceInfoQuery({ namespaces, metrics }: ServiceInfoOptions): ServiceInfoQuery {
  const endpoints = async (typed: string | undefined, name: string, token: string | undefined): Promise<object> => {
    if (!isName(name))
      throw new NitroError('InvalidArgument', 'name is missing, or no name: ask as in ?name=helloworld')
    const { namespace, service } = await namespaces.locate(typed, name)
    await namespace.callers.mustSee(token, service?.name ?? name)
    if (service?.kind !== 'app') throw noService(name, [])
    const description = await callable(namespace, service.name, token)
    if (description === undefined) throw new NitroError('Unavailable', `${name} does not describe its endpoints`)
    return description
  }
  const traffic = async (typed: string | undefined, token: string | undefined): Promise<DashboardTraffic> => {
    const boundsMs = buckets.map((seconds) => seconds * 1000)
    try {
      const { name: namespace, services, callers } = await namespaces.of(typed)
      const byService = await metrics?.bucketCounts(namespace)
      const called = [...services.keys()].flatMap((name) => {
        const counts = byService?.get(name)
        return counts === undefined ? [] : { name, counts }
      })
      const seen = async (one: (typeof called)[number]): Promise<typeof one | undefined> =>
        (await isGranted(() => callers.mustSee(token, one.name))) ? one : undefined
      return { boundsMs, services: await mapConcurrently(called, seen) }
    } catch (error) {
      if (isNitroError(error, 'ServiceNotFound')) return { boundsMs, services: [] }
      throw error
    }
  }
  return (what, query, token) => {
    const typed = query.get('namespace') ?? undefined
    const answer = what === 'traffic' ? traffic(typed, token) : endpoints(typed, query.get('name') ?? '', token)
    return answer.catch((error: unknown) => Promise.reject(withLoginHint(asNitroError(error))))
  }
}
