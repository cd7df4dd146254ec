/**
 * Pages whose links a gateway passes on. Such a link is nobody's until the page logs in on it, whatever certificate the gateway has shown.
 * What takes rights away is believed of everybody, the page's address of the gateway alone.
 */
import { NitroError } from '../../../base/index.ts'
import type { Passed } from '../../../net/index.ts'
import type { CertifiedUser } from '../trust/authority.ts'
import type { LocalAuth } from './node-auth.ts'

/** The holder of the only certificate whose word about others is believed. */
export const gatewayHolder = 'user/nitro/gateway'

export interface PassedPage extends Omit<Passed, 'from'> {
  /** Undefined if whoever has named it is not believed. */
  readonly address: string | undefined
}

/** Calls that change nothing, and those that log in. A call that is not listed counts as a change. */
const readingCalls: ReadonlySet<string> = new Set([
  'status',
  'members',
  'card',
  'hash',
  'watches',
  'trust.status',
  'trust.invites',
  'auth.status',
  'auth.userGet',
  'auth.userList',
  'auth.roleGet',
  'auth.roleList',
  'auth.who',
  'auth.allows',
  'auth.namespaceKey',
  'auth.authenticate',
  'auth.login',
  'auth.deviceChallenge',
  'auth.deviceLogin',
  'auth.deviceAdd',
])

/** `by` is whoever passes the link on. */
export function passedPage({ from, isReadOnly, isPublic }: Passed, by: CertifiedUser | undefined): PassedPage {
  return { address: by?.holder === gatewayHolder ? from : undefined, isReadOnly, isPublic }
}

/** The refusal of a page from another machine while everybody may do everything. */
export function unguarded(
  { isPublic }: PassedPage,
  auth: Pick<LocalAuth, 'enabled' | 'hasState'>,
): NitroError | undefined {
  if (!isPublic || auth.enabled) return undefined
  if (!auth.hasState) return new NitroError('Unavailable', 'this node has no state at present')
  const message = 'the dashboard serves other machines only while permissions are in force: "nitrostate auth enable"'
  return new NitroError('AuthNotEnabled', message)
}

/** Throws `PermissionDenied` for a call that a page may not make, whoever its user is. */
export function mustBeOpenTo({ isReadOnly }: PassedPage, method: string): void {
  if (method === 'join') throw new NitroError('PermissionDenied', 'no machine joins through the dashboard')
  if (isReadOnly && !readingCalls.has(method)) throw readOnly()
}

export function readOnly(): NitroError {
  return new NitroError('PermissionDenied', 'this dashboard is read-only', { details: { readOnly: true } })
}
