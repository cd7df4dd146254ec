/** Passes on the headers of W3C Trace Context (https://www.w3.org/TR/trace-context/), with or without an SDK. */
import type { Headers } from './context.ts'
import type { ParentCall } from './parent-call.ts'

/** Version 00 has 55 characters, and later versions may append fields. */
const traceparentPattern = /^[!-~]{1,256}$/
/** The length that section 3.3.1.5 asks everybody to pass on. */
const tracestateLengthMax = 512

/** The trace headers that a handler's calls and events inherit. Oversized or unprintable ones are left out. */
export function inheritedHeaders(
  parent: Pick<ParentCall, 'traceparent' | 'tracestate'> | undefined,
): Map<string, string> {
  const headers = new Map<string, string>()
  const { traceparent = '', tracestate = '' } = parent ?? {}
  if (!traceparentPattern.test(traceparent)) return headers
  headers.set('traceparent', traceparent)
  const state = truncated(tracestate)
  if (/^[\t -~]+$/.test(state)) headers.set('tracestate', state)
  return headers
}

/** Drops whole entries from the end, where the oldest are. */
function truncated(tracestate: string): string {
  if (tracestate.length <= tracestateLengthMax) return tracestate
  return tracestate.slice(0, Math.max(0, tracestate.lastIndexOf(',', tracestateLengthMax)))
}

/** The trace context as an event stores it. Other headers, such as baggage, are not stored. */
export function formatTrace(headers: Headers): string | undefined {
  const kept = inheritedHeaders({ traceparent: headers.get('traceparent'), tracestate: headers.get('tracestate') })
  return kept.size === 0 ? undefined : [...kept.values()].join(' ')
}

/** The inverse of {@link formatTrace}. */
export function parseTrace(trace = ''): Map<string, string> {
  const [traceparent, ...rest] = trace.split(' ')
  return inheritedHeaders({ traceparent, tracestate: rest.join(' ') })
}
