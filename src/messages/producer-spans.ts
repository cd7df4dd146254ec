/** Gives appended events their trace context: that of a producer span, or without an SDK that of the parent call. */
import { injectContext, isTracing } from '../tracing/index.ts'
import type { Span } from '../tracing/index.ts'
import { parentCall } from './parent-call.ts'
import { outgoingContext, startProducerSpan } from './spans.ts'
import { formatTrace, inheritedHeaders } from './trace-headers.ts'

interface Producer {
  readonly span?: Span | undefined
  readonly traceContext?: string | undefined
}

/** Records an append of an event, or of an array of events, until it is committed. */
export function inSendSpan<T>(
  stream: string,
  event: unknown,
  append: (traceContext?: string) => Promise<T>,
): Promise<T> {
  const { span, traceContext } = start('send', stream)
  if (span === undefined) return append(traceContext)
  if (Array.isArray(event)) span.set({ 'messaging.batch.message_count': event.length })
  return span.around(() => append(traceContext))
}

/** Records the creation of an event that a transaction may append later. */
export function inCreateSpan<T>(stream: string, create: (traceContext?: string) => T): T {
  const { span, traceContext } = start('create', stream)
  try {
    return create(traceContext)
  } catch (error) {
    span?.fail(error)
    throw error
  } finally {
    span?.end()
  }
}

function start(operation: 'send' | 'create', stream: string): Producer {
  const parent = parentCall()
  if (!isTracing() && parent?.traceparent === undefined) return {}
  const headers = inheritedHeaders(parent)
  const span = startProducerSpan(operation, stream, outgoingContext(headers, parent))
  return { span, traceContext: formatTrace(span === undefined ? headers : injectContext(span.context, headers)) }
}
