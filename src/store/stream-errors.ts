/**
 * Adds readable messages to the errors of the streams program. Its results are replicated, so they carry only a code
 * and details.
 */
import { NitroError, flagNumbers, isBytes, isNitroError, quotedIfNeeded } from '../../base/index.ts'
import type { ErrorDetails } from '../../base/index.ts'

/** Returns the error with a specific message, or unchanged if none applies. */
export function explainStreamError(error: unknown, stream: string): unknown {
  if (!isNitroError(error)) return error
  const { code, details, executed } = error
  const message = messageOf(code, details, quotedIfNeeded(stream))
  return message === undefined ? error : new NitroError(code, message, { details, executed })
}

/** Explains the refusal of a request that needs protected groups. Until their flag is on, members can't read it. */
export function explainProtectionError(error: unknown, what: string): unknown {
  if (!isNitroError(error) || error.executed !== 'no') return error
  if (!['MalformedFrame', 'UnsupportedFormat', 'UnknownProgram'].includes(error.code)) return error
  const message = `${what} needs flag ${flagNumbers.safeDefaults}, which is not in force: "nitrostate status" shows which member lacks it`
  return new NitroError('UnknownProgram', message, { details: { program: 'streams' } })
}

function messageOf(code: string, details: ErrorDetails, stream: string): string | undefined {
  const shown = (field: string): string => {
    const value = details[field]
    return isBytes(value) ? quotedIfNeeded(value) : String(value)
  }
  const has = (field: string): boolean => field in details
  if (code === 'NotFound' && has('group')) return `${stream} has no group ${shown('group')}`
  if (code === 'NotFound' && has('stream')) return `there is no stream ${shown('stream')}, or it was removed`
  if (code === 'LimitExceeded' && ['streams', 'groups'].includes(shown('name'))) {
    return `there can be at most ${shown('limit')} ${shown('name')}`
  }
  if (code === 'LimitExceeded' && shown('name') === 'settledAhead') {
    return 'too many dead letters are settled ahead of older ones: retry or discard the oldest first'
  }
  if (code === 'PermissionDenied' && has('group')) {
    return `the group ${shown('group')} of ${stream} belongs to another user: choose another name, or let ${shown('user')} write the stream`
  }
  if (code.endsWith('TooLarge') && has('name') && has('bytes')) {
    return `${shown('name')}: ${shown('bytes')} bytes; the limit is ${shown('limit')}`
  }
  if (code !== 'InvalidArgument') return undefined
  if (has('consumedBy')) {
    return `the dead letters of ${shown('consumedBy')} have consumers, so they can be retried or discarded only all together`
  }
  if (has('group')) return 'the name of a group has a zero byte'
  if (has('has')) {
    const wanted = has('partition') ? `so there is no partition ${shown('partition')}` : `not ${shown('partitions')}`
    return `${stream} has ${shown('has')} partitions, ${wanted}`
  }
  if (has('partitions')) return `${shown('partitions')} partitions; the limit is ${shown('limit')}`
  return has('next') ? `${stream} ends before ${shown('limit')}: a group can't be at ${shown('next')}` : undefined
}
