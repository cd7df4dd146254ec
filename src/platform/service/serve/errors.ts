/** Decides which errors of a service handler are sent to the caller, and which are only logged. */
import { NitroError, asNitroError, isNitroError, stackOf } from '../../../../base/index.ts'
import type { ErrorCode, Logger } from '../../../../base/index.ts'
import { formatIssues } from '../../../api/codec.ts'
import { describeThrown, noSpaceIn, readable } from '../../../messages/index.ts'
import type { SchemaIssue } from '../definition/contract.ts'
import type { HandledCall } from './handled-call.ts'

/** The errors that are passed on to callers. The messages of other errors could reveal internals. */
const exposedCodes: ReadonlySet<ErrorCode> = new Set([
  'ServiceError',
  'InvalidArgument',
  'NotFound',
  'Conflict',
  'PermissionDenied',
  'LimitExceeded',
  'NoSpace',
  'RequestTooLarge',
])

/** An answer that does not follow its schema is a mistake of the handler. The issues are for the log. */
export function invalidOutput(issues: readonly SchemaIssue[]): Error {
  return new Error(`the answer does not follow its schema: ${formatIssues(issues).join('; ')}`)
}

/** Returns the error to send to the caller. Once the handler has started, `executed` is never `no`. */
export function errorFor(call: HandledCall, caught: unknown, logger: Logger): NitroError {
  const thrown = readable(caught)
  const { service, endpoint } = call.route
  if (!call.hasBegun) {
    const error = asNitroError(thrown)
    if (error.code !== 'Internal') return error
    logger.error(
      { service, endpoint, reason: error.message, stack: stackOf(thrown) },
      'a call failed before its handler',
    )
    return new NitroError('Internal', 'the call failed before its handler ran', { executed: 'no' })
  }
  if (isNitroError(thrown) && exposedCodes.has(thrown.code)) {
    // Return the same object, because a ServiceError is also recognized by its class.
    if (thrown.executed === 'yes') return thrown
    const { code, message, retryable, details } = thrown
    return new NitroError(code, message, { retryable, details, executed: 'yes', cause: thrown })
  }
  // After a cancellation, most errors are just the handler stopping. Subscribing here detects a disconnect even if
  // nothing has listened for it yet.
  call.whenCancelled(() => undefined)
  const level = call.cancelReason === undefined ? 'error' : 'debug'
  logger[level]({ service, endpoint, reason: describeThrown(thrown), stack: stackOf(thrown) }, 'a handler failed')
  const noSpace = noSpaceIn(thrown)
  if (noSpace !== undefined) return errorFor(call, noSpace, logger)
  return new NitroError('HandlerFailed', `the handler of ${service}.${endpoint} failed; the reason is in its log`)
}
