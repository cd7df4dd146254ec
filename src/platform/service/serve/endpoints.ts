/** An app's routing table, which maps service and endpoint names to handlers and builds the service descriptions. */
import { NitroError, captureContext, nearestName } from '../../../../base/index.ts'
import type { RunInContext } from '../../../../base/index.ts'
import type { Context } from '../../../messages/index.ts'
import type { Handler, Handlers } from '../api.ts'
import { topicsService } from '../broadcast/topic.ts'
import type { MessagePlace } from '../codecs/codec.ts'
import { rpcAt } from '../codecs/protobuf.ts'
import type { Rpc } from '../codecs/protobuf.ts'
import type { Definition, Endpoint, Many, Schema } from '../definition/contract.ts'
import { describeEndpoint } from '../definition/describe.ts'
import type { Description, EndpointDescription, ProtoDescription } from '../definition/describe.ts'
import { jsonSchemaOf } from '../definition/json-schema.ts'
import { endpointName, serviceName } from '../definition/names.ts'
import { isMany } from '../definition/service.ts'

/** The input or output of an endpoint. */
export interface Side {
  /** Undefined: anything. */
  readonly schema: Schema | undefined
  readonly isMany: boolean
  readonly place: MessagePlace
}

/** An endpoint with its handler. Names are canonical. */
export interface Route {
  readonly service: string
  readonly endpoint: string
  readonly input: Side
  readonly output: Side
  readonly contract: Endpoint
  readonly handler: (input: unknown, context: Context) => unknown
  readonly rpc: Rpc | undefined
  /** Whether the contract, the `.proto` file or the handler's syntax shows that the answers are streamed. */
  readonly manyOutputs: boolean
  /** Whether this is {@link describeEndpoint}, which users have not written. */
  readonly isDescribing: boolean
  /** Whether the handler only enqueues its input. Interceptors then wrap the queue's consumer instead. */
  readonly isQueued: boolean
  /** The async context in which the handler was registered. All steps of a call run in it. */
  readonly inContext: RunInContext
}

export class EndpointTable {
  private readonly services = new Map<string, Map<string, Route>>()
  /** Built lazily, because generating JSON Schemas is slow. */
  private readonly descriptions = new Map<string, Description>()
  private readonly version: string
  private readonly rpcs: ReadonlyMap<string, Rpc>

  constructor(version: string, rpcs: ReadonlyMap<string, Rpc> = new Map()) {
    this.rpcs = rpcs
    this.version = version
  }

  get names(): readonly string[] {
    return [...this.services.keys()]
  }

  /** Adds all handlers or none. Throws `InvalidArgument`. */
  add(to: string | Definition, handlers: Handlers, isQueued = false, inContext: RunInContext = captureContext()): void {
    const definition = typeof to === 'string' ? undefined : to
    const service = serviceName(typeof to === 'string' ? to : to.name)
    if (service === topicsService && !isQueued)
      throw refused(`no service can have the name ${topicsService}: it is reserved for broadcasts`)
    const endpoints = definition === undefined ? undefined : contractsOf(service, definition)
    const routes = new Map(this.services.get(service) ?? [this.describing(service, inContext)])
    const fresh = new Set<string>()
    for (const [typed, handler] of handlersOf(service, handlers)) {
      const endpoint = endpointName(service, typed)
      if (routes.has(endpoint)) throw refused(`the service ${service} has two handlers for the endpoint ${endpoint}`)
      const contract = endpoints === undefined ? {} : endpoints.get(endpoint)
      if (contract === undefined) throw refused(`the service ${service} defines no endpoint "${typed}"`)
      const rpc = isQueued ? undefined : rpcAt(this.rpcs, service, endpoint)
      routes.set(endpoint, { ...newRoute(service, endpoint, contract, handler, rpc), isQueued, inContext })
      fresh.add(endpoint)
    }
    const missing = [...(endpoints?.keys() ?? [])].filter((name) => !fresh.has(name))
    if (missing.length > 0) throw refused(`the service ${service} has no handler for ${missing.join(', ')}`)
    this.services.set(service, routes)
    this.descriptions.delete(service)
  }

  /** Looks up an endpoint. Throws `ServiceNotFound`, `EndpointNotFound`, and `InvalidArgument` for an invalid name. */
  find(service: string, endpoint: string): Route {
    // Apps write canonical names, so most calls need no other form.
    return this.services.get(service)?.get(endpoint) ?? this.findTyped(service, endpoint)
  }

  describe(service: string): Description | undefined {
    const name = serviceName(service)
    const routes = this.services.get(name)
    const known = this.descriptions.get(name)
    if (routes === undefined || known !== undefined) return known
    const endpoints = [...routes.values()].filter(({ isDescribing }) => !isDescribing).map(descriptionOf)
    const description = { name, version: this.version, endpoints }
    this.descriptions.set(name, description)
    return description
  }

  protos(service: string): readonly ProtoDescription[] {
    const byFiles = new Map<ProtoDescription['files'], ProtoDescription['methods']>()
    for (const { rpc, endpoint } of this.services.get(service)?.values() ?? []) {
      if (rpc === undefined) continue
      const files = rpc.files()
      byFiles.set(files, [...(byFiles.get(files) ?? []), { name: rpc.name, endpoint }])
    }
    return [...byFiles].map(([files, methods]) => ({ files, methods }))
  }

  private describing(service: string, inContext: RunInContext): [string, Route] {
    const endpoint = endpointName(service, describeEndpoint)
    const route = newRoute(service, endpoint, { reads: true }, (input) => {
      const { protos } = Object(input) as { readonly protos?: unknown }
      return protos === true ? { ...this.describe(service), protos: this.protos(service) } : this.describe(service)
    })
    return [endpoint, { ...route, isDescribing: true, inContext }]
  }

  private findTyped(typedService: string, typedEndpoint: string): Route {
    const service = serviceName(typedService)
    const routes = this.services.get(service)
    if (routes === undefined) {
      throw new NitroError(
        'ServiceNotFound',
        `there is no service ${service} here${suggestion(service, this.services.keys())}`,
      )
    }
    const endpoint = endpointName(service, typedEndpoint)
    const route = routes.get(endpoint)
    if (route !== undefined) return route
    const message = `the service ${service} has no endpoint ${endpoint}${suggestion(endpoint, routes.keys())}`
    throw new NitroError('EndpointNotFound', message)
  }
}

/** The endpoints of a definition by their canonical names. */
function contractsOf(service: string, { endpoints }: Definition): ReadonlyMap<string, Endpoint> {
  return new Map(Object.entries(endpoints).map(([typed, contract]) => [endpointName(service, typed), contract]))
}

/** Handlers by `method` or `group.method`, as they were typed. */
function handlersOf(service: string, handlers: Handlers): readonly (readonly [string, Handler])[] {
  const found: (readonly [string, Handler])[] = []
  for (const [name, one] of Object.entries(handlers)) {
    if (typeof one !== 'object' || one === null) found.push([name, bound(handlers, name, one)])
    else
      for (const [method, handler] of Object.entries(one))
        found.push([`${name}.${method}`, bound(one, `${name}.${method}`, handler)])
  }
  if (found.length === 0)
    throw refused(`handle() got no functions for the service ${service}; methods of a class do not count`)
  return found
}

function bound(group: object, name: string, handler: unknown): Handler {
  if (typeof handler !== 'function') throw refused(`the handler ${name} is no function`)
  return handler.bind(group) as Handler
}

function newRoute(
  service: string,
  endpoint: string,
  contract: Endpoint,
  handler: Handler,
  rpc?: Rpc,
): Omit<Route, 'inContext'> {
  const isGenerator = Object.prototype.toString.call(handler).endsWith('GeneratorFunction]')
  const side = (name: 'input' | 'output'): Side => {
    const given: Schema | Many | undefined = contract[name]
    const place = { service, endpoint, side: name }
    return isMany(given) ? { schema: given.many, isMany: true, place } : { schema: given, isMany: false, place }
  }
  return {
    service,
    endpoint,
    input: side('input'),
    output: side('output'),
    contract,
    handler,
    rpc,
    manyOutputs: contract.output === undefined ? isGenerator || rpc?.manyOutputs === true : isMany(contract.output),
    isDescribing: false,
    isQueued: false,
  }
}

function descriptionOf({ endpoint, input, output, contract, manyOutputs }: Route): EndpointDescription {
  const { doc, reads = false, idempotent = reads, timeoutMs } = contract
  return {
    name: endpoint,
    doc,
    reads,
    idempotent,
    timeoutMs,
    // Callers see what they may send, and what they will get.
    input: input.schema === undefined ? {} : jsonSchemaOf(input.schema, 'input'),
    output: output.schema === undefined ? {} : jsonSchemaOf(output.schema, 'output'),
    manyInputs: input.isMany,
    manyOutputs,
  }
}

function refused(message: string): NitroError {
  return new NitroError('InvalidArgument', message)
}

function suggestion(wanted: string, names: Iterable<string>): string {
  const nearest = nearestName(wanted, names)
  return nearest === undefined ? '' : `; did you mean ${nearest}?`
}
