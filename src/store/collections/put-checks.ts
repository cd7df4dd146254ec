/**
 * Compares a put with the value that it replaces, if the schema may transform a part of that a second time. Other puts need no read,
 * and are sent at once.
 */
import { isNitroError } from '../../../base/index.ts'
import type { Op, RequestOptions, Store } from '../../api/index.ts'
import type { UpdatePorts } from '../conditional.ts'
import { Deadline } from './deadline.ts'
import type { CollectionFormat, Encoded } from './format.ts'

/** Throws `InvalidArgument`, and the errors of a read. */
export type PutCheck = (options: RequestOptions | undefined) => Promise<void>

/** An operation of a transaction, with the checks that must pass before it is sent. */
export interface CheckedOp extends Op {
  readonly checks?: readonly PutCheck[]
}

export function putCheckOf<T>(
  store: Store,
  format: CollectionFormat<T>,
  id: string,
  encoded: Encoded<T>,
): PutCheck | undefined {
  if (!format.mayTransformAgain(encoded)) return undefined
  return async (options) => {
    const limits = { signal: options?.signal, timeoutMs: options?.timeoutMs }
    const entry = await store.get(format.keyOf(id), limits).catch((error: unknown) => {
      // A user who may only write cannot have read the value.
      if (isNitroError(error, 'PermissionDenied')) return undefined
      throw error
    })
    if (entry !== undefined) await format.checkPut(id, encoded, entry)
  }
}

/** Runs the checks of a transaction, and returns its options with the time that is left. */
export function passChecks(
  checks: readonly PutCheck[],
  ports: UpdatePorts,
  options: RequestOptions | undefined,
): Promise<RequestOptions> {
  const deadline = new Deadline(ports, options)
  return deadline.send(Promise.all(checks.map((check) => check(options))), options, async (_passed, rest) => rest)
}
