/** The way by which `nitrostate call` reaches a service, and the direct one. The other is in `gateway-route.ts`. */
import type { Description, ForwardedAnswer, ForwardedCall } from '../../platform/service/index.ts'
import type { AppScope } from '../app.ts'
import type { SharedOptions } from '../shared-options.ts'

/** A call whose messages are JSON. */
export type JsonCall = Pick<ForwardedCall, 'service' | 'endpoint' | 'body' | 'timeoutMs' | 'signal'>

export interface CallRoute extends Pick<SharedOptions, 'output' | 'timeoutMs'> {
  /** Undefined if calls go through a gateway. */
  readonly cluster: AppScope | undefined
  describe(service: string): Promise<Description>
  call(call: JsonCall): Promise<ForwardedAnswer['body']>
}

/** Finds the instances in the cluster and connects to them, with the command's credentials. */
export function directRoute(cluster: AppScope): CallRoute {
  const { app, client, output, timeoutMs } = cluster
  return {
    cluster,
    output,
    timeoutMs,
    describe: (service) => {
      const headers = client.token === undefined ? {} : { authorization: `Bearer ${client.token}` }
      return app.call(service, 'nitro.describe', undefined, { idempotent: true, headers })
    },
    call: async (call) => (await app.forward({ ...call, contentType: 'application/json', token: client.token })).body,
  }
}
