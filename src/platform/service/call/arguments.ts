/** Derives the headers, timeout and streaming mode of an outgoing service call from the caller's arguments. */
import { NitroError, isNativeMap, timerMsMax } from '../../../../base/index.ts'
import { inheritedHeaders } from '../../../messages/index.ts'
import type { Headers, ParentCall } from '../../../messages/index.ts'

const noHeaders: Headers = new Map()

/** Builds the request headers. The parent call's trace context is propagated unless the caller sets a `traceparent`. */
export function headersOf(
  given: Readonly<Record<string, string>> | ReadonlyMap<string, string> | undefined,
  parent: ParentCall | undefined,
): Headers {
  if (given === undefined && parent?.traceparent === undefined) return noHeaders
  const headers = new Map<string, string>()
  for (const [name, value] of isNativeMap(given) ? given : Object.entries(given ?? {})) {
    if (typeof value !== 'string') throw new NitroError('InvalidArgument', `the header ${String(name)} must be a text`)
    headers.set(String(name).toLowerCase(), value)
  }
  const traceparent = parent?.traceparent
  const isInherited = traceparent !== undefined && (headers.get('traceparent') ?? traceparent) === traceparent
  return isInherited ? new Map([...inheritedHeaders(parent), ...headers]) : headers
}

/** Throws `InvalidArgument`. */
export function checkTimeout(timeoutMs: number): number {
  if (typeof timeoutMs === 'number' && timeoutMs > 0 && (timeoutMs <= timerMsMax || timeoutMs === Infinity)) {
    return timeoutMs
  }
  const message = `timeoutMs is ${String(timeoutMs)}; it must be above 0 and at most ${timerMsMax}, or Infinity`
  throw new NitroError('InvalidArgument', message)
}

/** Whether a call's input is a stream. */
export function isMany(input: unknown): input is AsyncIterable<unknown> {
  return typeof input === 'object' && input !== null && Symbol.asyncIterator in input
}
