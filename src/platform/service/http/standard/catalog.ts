/** What gRPC's standard services, health and reflection, need to know about an app or a gateway. */
import { isNitroError } from '../../../../../base/index.ts'
import type { ProtoDescription } from '../../definition/describe.ts'
import type { InboundCall } from '../../wire/inbound-call.ts'
import type { MaybePromise } from '../maybe-promise.ts'
import type { RequestHeaders } from '../targets.ts'

export type HealthStatus = 'SERVING' | 'NOT_SERVING' | 'SERVICE_UNKNOWN'

export interface GrpcCatalog {
  /** Whether a user's service answers in place of the standard one with this full name. */
  overrides(service: string, request: RequestHeaders): MaybePromise<boolean>
  /** The status of a service, named with or without its package, apart from draining. The empty name is the server. */
  health(service: string, call: InboundCall): MaybePromise<HealthStatus>
  /** The `.proto` files, each with the methods that the caller may call here. */
  protos(call: InboundCall): Promise<readonly ProtoDescription[]>
}

/** `Stock` for `shop.v1.Stock`. */
export function withoutPackage(name: string): string {
  return name.slice(name.lastIndexOf('.') + 1)
}

/**
 * Keeps the methods that pass `admit`, and the files that have such a method. Rejects if `admit` fails for another
 * reason than a missing permission. `withGroups` says whether gRPC's paths reach the endpoints in groups.
 */
export async function callableProtos(
  protos: readonly ProtoDescription[],
  withGroups: boolean,
  admit: (endpoint: string) => unknown,
): Promise<ProtoDescription[]> {
  const callable: ProtoDescription[] = []
  for (const proto of protos) {
    const methods = []
    for (const method of proto.methods.filter(({ endpoint }) => withGroups || !endpoint.includes('.'))) {
      try {
        await admit(method.endpoint)
        methods.push(method)
      } catch (error) {
        if (!isNitroError(error, 'PermissionDenied') && !isNitroError(error, 'UserEmpty')) throw error
      }
    }
    if (methods.length > 0) callable.push({ files: proto.files, methods })
  }
  return callable
}
