/** The spans of broadcasts, stream events and jobs, by OpenTelemetry's conventions for messaging. */
import { rootContext } from '../../base/index.ts'
import type { OtelContext } from '../../base/index.ts'
import { activeContext, extractContext, hasSpan, isTracing, spanKinds, startSpan } from '../tracing/index.ts'
import type { Attributes, Span } from '../tracing/index.ts'
import type { Headers } from './context.ts'
import type { ParentCall } from './parent-call.ts'

/**
 * The parent of an outgoing span: a `traceparent` that the caller or a plugin has set, else the active span, else the
 * `traceparent` that is inherited from the parent call. Undefined without an SDK.
 */
export function outgoingContext(
  headers: Headers,
  parent: ParentCall | undefined,
  isDetached = false,
): OtelContext | undefined {
  if (!isTracing()) return undefined
  const active = isDetached ? rootContext : activeContext()
  const traceparent = headers.get('traceparent')
  const isExplicit = traceparent !== undefined && traceparent !== parent?.traceparent
  return hasSpan(active) && !isExplicit ? active : extractContext(headers, active)
}

/** Starts the span of a message for a topic, or of events for a stream. `create` is for those that a transaction sends. */
export function startProducerSpan(
  operation: 'send' | 'create',
  destination: string,
  parent: OtelContext | undefined,
): Span | undefined {
  return (
    parent && startSpan(`${operation} ${destination}`, spanKinds.producer, messaging(operation, destination), parent)
  )
}

/** Starts the span of one run of a handler. `group` is a consumer group or a queue, and empty if there is none. */
export function startConsumerSpan(
  destination: string,
  group: string,
  message: { readonly headers: Headers },
): Span | undefined {
  if (!isTracing()) return undefined
  const attributes = {
    ...messaging('process', destination),
    ...(group === '' ? {} : { 'messaging.consumer.group.name': group }),
  }
  return startSpan(`process ${destination}`, spanKinds.consumer, attributes, extractContext(message.headers))
}

function messaging(operation: string, destination: string): Attributes {
  return {
    'messaging.system': 'nitrostate',
    'messaging.operation.name': operation,
    'messaging.operation.type': operation,
    'messaging.destination.name': destination,
  }
}
