/** Builds the typed client of `app.client()`: one function for each endpoint of a service definition. */
import { NitroError, checkObject, isArrayCallback } from '../../../../base/index.ts'
import type { CallOptions } from '../api.ts'
import type { Definition, Endpoint, Endpoints } from '../definition/contract.ts'
import type { ClientOf } from '../definition/inference.ts'
import { endpointName, serviceName } from '../definition/names.ts'
import { isMany } from './arguments.ts'
import { callRules } from './options.ts'

/** The call defaults that a service definition sets for one endpoint. */
export interface EndpointDefaults {
  readonly timeoutMs: number | undefined
  /** The call may run twice. */
  readonly isIdempotent: boolean
}

/** Makes calls with the defaults of their endpoint. */
export interface EndpointInvoker {
  invoke(
    defaults: EndpointDefaults,
    service: string,
    endpoint: string,
    input: unknown,
    options: CallOptions,
  ): Promise<unknown>
  invokeStreaming(
    defaults: EndpointDefaults,
    service: string,
    endpoint: string,
    input: unknown,
    options: CallOptions,
  ): AsyncIterable<unknown>
}

type EndpointFunction = (input: unknown, options?: CallOptions) => unknown

/** Makes one function for each endpoint. Throws `InvalidArgument` for wrong names. */
export function clientOf<E extends Endpoints>(
  calls: EndpointInvoker,
  definition: Definition<E>,
  options: CallOptions,
): ClientOf<E> {
  checkObject(definition, 'the definition', "service('greeter', { ... })")
  const service = serviceName(definition.name)
  const functions: Record<string, EndpointFunction> = {}
  for (const [name, endpoint] of Object.entries(definition.endpoints)) {
    endpointName(service, name)
    functions[name] = functionOf(calls, service, name, endpoint, options)
  }
  return Object.freeze(functions) as ClientOf<E>
}

function functionOf(
  calls: EndpointInvoker,
  service: string,
  name: string,
  endpoint: Endpoint,
  standard: CallOptions,
): EndpointFunction {
  const { timeoutMs, input, output, reads, idempotent } = endpoint
  const defaults: EndpointDefaults = { timeoutMs, isIdempotent: reads === true || idempotent === true }
  const takesMany = input !== undefined && 'many' in input
  const optionsOf = (args: Parameters<EndpointFunction>): CallOptions => {
    const [, options] = args
    if (!options || isArrayCallback(args)) return standard
    // The spread drops a number or a bare signal, so the call would not see the mistake.
    if (typeof options !== 'object' || 'aborted' in options) callRules.check(options, 'a call')
    return { ...standard, ...options }
  }
  const check = (given: unknown): void => {
    if (takesMany === isMany(given)) return
    const wanted = takesMany ? 'many inputs: give an AsyncIterable' : 'one input, not an AsyncIterable'
    throw new NitroError('InvalidArgument', `${service} ${name} takes ${wanted}`)
  }
  if (output !== undefined && 'many' in output) {
    return (...args) => {
      const [given] = args
      check(given)
      return calls.invokeStreaming(defaults, service, name, given, optionsOf(args))
    }
  }
  return async (...args) => {
    const [given] = args
    check(given)
    return calls.invoke(defaults, service, name, given, optionsOf(args))
  }
}
