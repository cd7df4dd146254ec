/** Decides from the row of a control call whether its caller may make it. Every call passes here before its handler. */
import { NitroError } from '../../../base/index.ts'
import type { CallRow } from '../../wire/index.ts'
import type { LocalAuth } from '../auth/node-auth.ts'
import { readOnly } from '../auth/proxied-pages.ts'
import type { ProxiedPage } from '../auth/proxied-pages.ts'
import type { ControlCall } from './call.ts'

/** Throws `UserEmpty`, `InvalidAuthToken`, `AuthOldRevision` or `PermissionDenied` unless the call is allowed. */
export function checkAccess(row: CallRow, { caller, connection, params }: ControlCall, auth: LocalAuth): void {
  const { privilege } = row
  const page = connection?.login.passed
  if (page !== undefined) checkPage(row, page)
  if (privilege === 'delegated' || caller === 'owner') return
  if (connection === undefined) return auth.require(privilege, caller)
  if (!auth.mustCheck(privilege)) return
  // A stream brings the token of its user. A forwarded call brings that of the member which has checked it.
  const { token } = params
  if (typeof token !== 'string') auth.require(privilege, caller)
  else if (!auth.isMember(token)) auth.require(privilege, auth.principalNow(token))
}

/** These rules hold whoever the page's user is. */
function checkPage({ pages }: CallRow, { isReadOnly }: ProxiedPage): void {
  if (pages === 'none') throw new NitroError('PermissionDenied', 'no machine joins through the dashboard')
  if (pages === 'writable' && isReadOnly) throw readOnly()
}
