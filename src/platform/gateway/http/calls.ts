/**
 * Finds the service endpoint that a request to the HTTP gateway names, and forwards the call to it. Builds the error if
 * the service is missing or down.
 */
import { NitroError, asNitroError, isNativePromise, nearestName } from '../../../../base/index.ts'
import {
  describeEndpoint,
  noHeaders,
  noService,
  replyHeadersOf,
  settle,
  tokenOf,
  andThen,
  firstWordOf,
} from '../../service/gateway.ts'
import type { InboundCall, RequestHeaders, TargetFinder, MaybePromise, Target } from '../../service/gateway.ts'
import { isGranted, withLoginHint } from './catalog/callers.ts'
import type { Namespace } from './catalog/namespace.ts'
import type { ServiceLookup, Namespaces } from './catalog/namespaces.ts'
import type { GatewayPorts } from './catalog/ports.ts'
import { outageOf } from './catalog/service.ts'
import type { GatewayMetrics } from './metrics.ts'
import { forwardedFor } from './sites/headers.ts'
import type { Traffic } from './traffic.ts'

/** The timeout of a call if neither the caller nor the endpoint sets one. */
const defaultTimeoutMs = 10_000

/** Every app has this endpoint, but does not list it. It checks who may call it, as for any other. */
const describing: Target['about'] = {
  name: describeEndpoint,
  doc: undefined,
  timeoutMs: undefined,
  input: {},
  output: {},
  manyInputs: false,
  manyOutputs: false,
  reads: true,
  idempotent: true,
}

export interface CallsOptions extends GatewayPorts {
  readonly namespaces: Namespaces
  readonly traffic: Traffic
  readonly metrics: GatewayMetrics | undefined
  readonly isBehindProxy: boolean
  readonly callsMax: number
}

export class Calls implements TargetFinder {
  private readonly options: CallsOptions

  constructor(options: CallsOptions) {
    this.options = options
  }

  find(path: string, named: string | undefined, asker: RequestHeaders): MaybePromise<Target> {
    const typed = firstWordOf(path, named)
    return andThen(this.options.namespaces.locate(asker.header('nitro-namespace'), typed), (located) => {
      const { namespace, service } = located
      const refuse = async (error?: unknown): Promise<never> => {
        const token = tokenOf(asker.header('authorization'))
        const refusal = withLoginHint(await this.lookupError(located, typed, token, error).catch(asNitroError))
        if (service?.kind === 'app') this.options.metrics?.ended(namespace.name, service.name, refusal)
        throw refusal
      }
      if (typed === '') return namespace.targets.find(path, named)
      if (service?.kind !== 'app' || service.instances.length === 0) return refuse()
      if (named === undefined ? path === `/${typed}/${describeEndpoint}` : named === `${typed}.${describeEndpoint}`)
        return { service: service.name, endpoint: describeEndpoint, about: describing }
      try {
        const found = namespace.targets.find(path, named)
        return isNativePromise(found) ? found.catch(refuse) : found
      } catch (error) {
        return refuse(error)
      }
    })
  }

  /**
   * Builds the error for a failed lookup. Service names, endpoint names and the reason for an outage are revealed only
   * to callers with access to the service.
   */
  private async lookupError(
    { namespace, service }: ServiceLookup,
    typed: string,
    token: string | undefined,
    error: unknown,
  ): Promise<NitroError> {
    const { callers, services } = namespace
    if (service === undefined) {
      const near = typed.length > 63 ? undefined : nearestName(typed.toLowerCase(), services.keys())
      const mayReveal = near !== undefined && (await isGranted(() => callers.mustSee(token, near)).catch(() => false))
      return noService(typed, mayReveal ? [near] : [])
    }
    await callers.mustSee(token, service.name)
    if (service.kind === 'port') {
      return new NitroError(
        'EndpointNotFound',
        `${service.name} is a website: it answers HTTP/1 below /${service.name}/`,
        { details: { service: service.name } },
      )
    }
    if (error === undefined) return outageOf(service, this.options.clock.wallMs())
    return this.outageBehind(namespace, service.name, asNitroError(error)) ?? asNitroError(error)
  }

  /**
   * Returns an outage error if the runners report that the service is down. A killed instance stays in the registry for
   * a few seconds, but its runner already knows.
   */
  private outageBehind(namespace: Namespace, name: string, error: NitroError): NitroError | undefined {
    const service = namespace.services.get(name)
    const isUnreached = error.executed === 'no' && (error.code === 'Unavailable' || error.code === 'ServiceNotFound')
    if (!isUnreached || service?.wanted === undefined) return undefined
    const isReady = service.instances.length > 0 && service.reports.some(({ state }) => state === 'ready')
    return isReady ? undefined : outageOf(service, this.options.clock.wallMs())
  }

  /** Forwards a call whose endpoint has been resolved. */
  readonly take = (arrival: InboundCall): void => {
    const { namespaces, traffic, callsMax } = this.options
    const fail = (error: unknown): void => arrival.fail(asNitroError(error), noHeaders)
    if (traffic.calls >= callsMax)
      return fail(new NitroError('Overloaded', `the gateway already forwards ${callsMax} calls`))
    settle(
      () => namespaces.of(arrival.head.headers.get('nitro-namespace')),
      (namespace) => void this.pass(namespace, arrival),
      fail,
    )
  }

  private async pass(namespace: Namespace, arrival: InboundCall): Promise<void> {
    const { traffic, metrics, isBehindProxy } = this.options
    const { head, credentials: shown } = arrival
    const about =
      head.endpoint === describeEndpoint ? describing : namespace.descriptions.endpoint(head.service, head.endpoint)
    const isLong = about?.manyInputs === true || about?.manyOutputs === true
    let error: NitroError | undefined
    traffic.callBegun()
    try {
      await namespace.forwarder.forward(arrival, {
        onBehalfOf: namespace.callers.anonymousUser,
        idempotent: about?.idempotent === true,
        timeoutMs: about?.timeoutMs,
        unaryTimeoutMs: isLong ? undefined : defaultTimeoutMs,
        from: forwardedFor(shown.remote, head.headers.get('x-forwarded-for'), isBehindProxy),
      })
    } catch (thrown) {
      error = withLoginHint(await this.errorForCaller(namespace, arrival, asNitroError(thrown)))
      arrival.fail(error, replyHeadersOf(thrown))
    } finally {
      metrics?.called(namespace.name, head.service, error?.code ?? 'ok')
      metrics?.ended(namespace.name, head.service, error)
      traffic.callEnded()
    }
  }

  private async errorForCaller(
    namespace: Namespace,
    { head, credentials: shown }: InboundCall,
    error: NitroError,
  ): Promise<NitroError> {
    const outage = this.outageBehind(namespace, head.service, error)
    if (outage === undefined) return error
    return namespace.callers.mustSee(shown.token, head.service).then(() => outage, asNitroError)
  }
}
