/** Which errors reach a caller, and which ones stay in the log. */
import { asNitroError, isNitroError, messageOf, NitroError, stackOf } from '../../../../base/index.ts'
import type { ErrorCode, Logger } from '../../../../base/index.ts'
import type { SchemaIssue } from '../definition/contract.ts'
import { textsOf } from '../definition/check.ts'
import type { HandledCall } from './handled-call.ts'

/** What a handler may say to its caller by throwing. Messages of other errors may tell strangers how the app is made. */
const forCallers: ReadonlySet<ErrorCode> = new Set([
  'ServiceError',
  'InvalidArgument',
  'NotFound',
  'Conflict',
  'PermissionDenied',
  'LimitExceeded',
  'RequestTooLarge',
])

/** An answer that does not follow its schema is a mistake of the handler. The issues are for the log. */
export function outputRefused(issues: readonly SchemaIssue[]): Error {
  return new Error(`the answer does not follow its schema: ${textsOf(issues).join('; ')}`)
}

/** The error that the caller gets. What a handler threw has run, so `executed` never stays `no`. */
export function errorFor(call: HandledCall, thrown: unknown, logger: Logger): NitroError {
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
  if (isNitroError(thrown) && forCallers.has(thrown.code)) {
    // A ServiceError is told by its class, too.
    if (thrown.executed === 'yes') return thrown
    const { code, message, retryable, details } = thrown
    return new NitroError(code, message, { retryable, details, executed: 'yes', cause: thrown })
  }
  // After the caller has left, most errors are the handler's way to stop. If nobody has asked before, the call hears of it by this.
  call.whenGivenUp(() => undefined)
  const level = call.givenUp === undefined ? 'error' : 'debug'
  logger[level]({ service, endpoint, reason: messageOf(thrown), stack: stackOf(thrown) }, 'a handler failed')
  return new NitroError('HandlerFailed', `the handler of ${service}.${endpoint} failed; the reason is in its log`)
}
