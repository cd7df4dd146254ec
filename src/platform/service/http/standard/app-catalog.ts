/** Tells gRPC's standard services about the services of one app. */
import type { Authorizer } from '../../auth/authorizer.ts'
import type { CodecTable } from '../../codecs/table.ts'
import type { Dispatcher } from '../../serve/dispatcher.ts'
import { normalizeName } from '../targets.ts'
import { callableProtos, withoutPackage } from './catalog.ts'
import type { GrpcCatalog } from './catalog.ts'

/** `own` is the app's own service, whose groups are called like services. */
export function appCatalog(
  own: string,
  dispatcher: Dispatcher,
  authorizer: Authorizer,
  codecs: CodecTable,
): GrpcCatalog {
  const has = (service: string): boolean => {
    const wanted = normalizeName(withoutPackage(service))
    if (dispatcher.services.some((name) => normalizeName(name) === wanted)) return true
    return dispatcher.describe(own)?.endpoints.some(({ name }) => name.startsWith(`${wanted}.`)) === true
  }
  const hasMessages = (service: string): boolean =>
    codecs.protobuf === undefined
      ? codecs.ofType('application/proto') !== undefined
      : [...codecs.protobuf.rpcs.keys()].some((key) => key.startsWith(`${normalizeName(withoutPackage(service))}.`))
  return {
    overrides: (service) => hasMessages(service) && has(service),
    health: (service) => (service === '' || has(service) ? 'SERVING' : 'SERVICE_UNKNOWN'),
    async protos({ credentials }) {
      const lists = dispatcher.services.map((service) =>
        callableProtos(dispatcher.protos(service), service === own, (endpoint) =>
          authorizer.admit(credentials, service, endpoint),
        ),
      )
      return (await Promise.all(lists)).flat()
    },
  }
}
