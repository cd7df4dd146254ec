/** Reads the parameters of the calls of `auth` and `trust`. */
import { Fields } from '../../../base/index.ts'
import type { RequestOptions } from '../../api/index.ts'
import type { ControlCall } from './call.ts'

export function fieldsOf({ method, params }: ControlCall): Fields {
  return new Fields(params, `a call of ${method}`)
}

/**
 * Returns the parameters of a call, which `read` checks if they came over a connection. Arguments from this process are
 * no frame that could be malformed: the code that uses them reports a mistake in the words of the public method.
 */
export function paramsOf<Params>(call: ControlCall, read: (fields: Fields) => Params): Params {
  return call.connection === undefined ? (call.params as Params) : read(fieldsOf(call))
}

/** The options for work that goes on when the caller's connection ends, as the steps of a change of trust do. */
export function lastingOptions(call: ControlCall): RequestOptions {
  if (call.connection === undefined) return call.options
  const { timeoutMs } = call.options
  return timeoutMs === undefined ? {} : { timeoutMs }
}
