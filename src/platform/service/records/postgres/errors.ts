/** Converts the errors of the `pg` driver. The codes are SQLSTATEs, from appendix A of PostgreSQL's manual. */
import { NitroError, isNitroError, messageOf } from '../../../../../base/index.ts'
import { standbyReason } from './statements.ts'

/** A serialization failure and a deadlock. Both roll the statement back. */
const aborted: ReadonlySet<string> = new Set(['40001', '40P01'])
/** The server can't be reached, takes no connections or is read-only, or lacks the database. */
const notRun: ReadonlySet<string> = new Set(['ECONNREFUSED', 'ENOTFOUND', '57P03', '53300', '25006', '3D000'])

const privileges =
  "Grant the app's user CREATE on the schema for the first call, and SELECT, INSERT, UPDATE and DELETE on nitrostate_records and nitrostate_entries"

const remedies: ReadonlyMap<string, string> = new Map([
  ['25006', 'The server is a standby or was made read-only, which providers do when its disk is nearly full'],
  ['53100', "Free or add space on the server's disk"],
  ['53300', "Use a smaller pool, or raise the server's limit of connections"],
  ['3F000', 'Create the schema, or correct its name'],
])

/** PgBouncer does not always pass on the server's refusal of a connection, and lets its client wait. */
export const poolerWait: RegExp =
  /Query read timeout|timeout expired|due to connection timeout|query_wait_timeout|client_login_timeout|server_login_retry|cannot connect to server/
export const poolerAdvice =
  "Check that the server runs and can be reached. Behind PgBouncer, its pool may be used up or the server may refuse it; PgBouncer's log has the reason"

/** Allows a statement to change a table twice. That is safe for ours, which never changes one row twice. */
export const cockroachSetting = 'enable_multiple_modifications_of_table'

/** The code of PostgreSQL, or that of the system if it was not reached. */
export function stateOf(error: unknown): string {
  return String((Object(error) as { readonly code?: unknown }).code)
}

/** A name with several addresses fails with an error that has a code and no text. */
export function reasonOf(error: unknown): string {
  return messageOf(error) || stateOf(error)
}

/** Whether the guard of a read has failed. Its code is that of any failed cast. */
export function isFromStandby(error: unknown): boolean {
  return reasonOf(error).includes(standbyReason)
}

/** The option of `pg` without which a refused connection may succeed. Neither refusal has a code of its own. */
export function refusedOption(error: unknown, isTlsOptional: boolean): 'statement_timeout' | 'ssl' | undefined {
  const reason = reasonOf(error)
  if (reason.includes('unsupported startup parameter: statement_timeout')) return 'statement_timeout'
  return isTlsOptional && reason.includes('does not support SSL') ? 'ssl' : undefined
}

/** `executed` is used if the error does not show whether the statement ran. */
export function toNitroError(error: unknown, executed: 'no' | 'maybe'): NitroError {
  if (isNitroError(error)) return error
  const state = stateOf(error)
  const message = `PostgreSQL: ${reasonOf(error)}`
  if (aborted.has(state)) return new NitroError('Conflict', message, { cause: error })
  if (state === '42501') return new NitroError('PermissionDenied', `${message}. ${privileges}`, { cause: error })
  if (state.startsWith('28')) return new NitroError('PermissionDenied', message, { cause: error })
  if (message.includes('multiple mutations of the same table')) {
    const advice = `CockroachDB needs a setting for records: run "ALTER ROLE name SET ${cockroachSetting} = true" for the app's user, and restart the app`
    return new NitroError('Unavailable', advice, { retryable: false, cause: error })
  }
  const remedy = poolerWait.test(message) ? poolerAdvice : remedies.get(state)
  return new NitroError('Unavailable', remedy === undefined ? message : `${message}. ${remedy}`, {
    executed: notRun.has(state) ? 'no' : executed,
    cause: error,
  })
}
