/** The spans of calls, by OpenTelemetry's conventions for RPC. */
import { isNitroError } from '../../../base/index.ts'
import type { ErrorCode, OtelContext } from '../../../base/index.ts'
import type { Headers } from '../../messages/index.ts'
import {
  activeContext,
  extractContext,
  hasSpan,
  injectContext,
  isTracing,
  spanKinds,
  startSpan,
} from '../../tracing/index.ts'
import type { Attributes, Span } from '../../tracing/index.ts'
import { describeEndpoint } from './definition/describe.ts'
import type { CallHead } from './wire/inbound-call.ts'

type Method = Pick<CallHead, 'service' | 'endpoint'>

/** Like HTTP's 4xx statuses, these are errors of the client's span but not of the server's. */
const refusals: ReadonlySet<ErrorCode> = new Set([
  'InvalidArgument',
  'NotFound',
  'Conflict',
  'PermissionDenied',
  'UserEmpty',
  'InvalidAuthToken',
  'RequestTooLarge',
])

/** If an instrumentation of `node:http` has started a span for a request, makes that span the parent of the call. */
export function withHttpSpan(headers: Headers): Headers {
  if (!isTracing()) return headers
  const active = activeContext()
  return hasSpan(active) ? injectContext(active, headers) : headers
}

export function startClientSpan(method: Method, parent: OtelContext): Span | undefined {
  return startCallSpan('client', method, parent)
}

/** The parent comes from the headers alone, because a connection carries the calls of many traces. */
export function startServerSpan(method: Method, headers: Headers): Span | undefined {
  return isTracing() ? startCallSpan('server', method, extractContext(headers)) : undefined
}

function startCallSpan(
  side: 'client' | 'server',
  { service, endpoint }: Method,
  parent: OtelContext,
): Span | undefined {
  // Gateways fetch descriptions in the background.
  if (endpoint === describeEndpoint) return undefined
  const name = `${service}/${endpoint}`
  return startSpan(name, spanKinds[side], { 'rpc.system.name': 'nitrostate', 'rpc.method': name }, parent)
}

/** The attributes of the instance at `host:port` that a call is sent to. */
export function serverAttributes(address: string): Attributes {
  const [, host, port] = /^\[?(.+?)\]?:(\d+)$/.exec(address) ?? []
  return host === undefined ? {} : { 'server.address': host, 'server.port': Number(port) }
}

/** Ends the span of a call. `error` is undefined if the call succeeded, or if the caller left a response stream early. */
export function endCallSpan(span: Span | undefined, side: 'client' | 'server', error?: unknown): void {
  if (span === undefined) return
  const code = isNitroError(error) ? error.code : undefined
  if (error === undefined || code !== undefined) span.set({ 'rpc.status_code': code ?? 'OK' })
  if (error === undefined || (side === 'server' && code !== undefined && refusals.has(code))) span.end()
  else span.fail(error)
}
