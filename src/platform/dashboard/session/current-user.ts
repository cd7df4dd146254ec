/** Fetches the name, roles and permissions of the dashboard's current user. */
import { AssertionError, NitroError, isNitroError } from '../../../../base/index.ts'
import type { ReadOptions, UserManagement } from '../../../api/index.ts'
import type { Client } from '../../../client/web.ts'
import { EngineAuth } from '../../../store/index.ts'
import type { CurrentUser } from './rights.ts'

/** Options for reads that a member answers locally, even without a quorum. */
export const committed = { consistency: 'committed' } as const satisfies ReadOptions

export type UserReader = Pick<UserManagement, 'status' | 'userGet' | 'userList' | 'roleGet' | 'roleList'>

/** Reads users and roles as `client.auth` does, but heeds `consistency`. */
export function userReader({ engine }: Client): UserReader {
  const never = (): never => {
    throw new AssertionError('reading makes no credentials')
  }
  return new EngineAuth(engine, { credential: never, signingKey: never, applied: never })
}

/** Throws `UserEmpty` if a login is needed, and `InvalidAuthToken` or `UserNotFound` if it has ended. */
export async function readCurrentUser(client: Client): Promise<CurrentUser> {
  const users = userReader(client)
  // Only root may read the status, so `PermissionDenied` means that authentication is enabled.
  const status = await users.status(committed).catch((error: unknown) => {
    if (!isNitroError(error, 'PermissionDenied')) throw error
  })
  if (status?.enabled === false) return { user: '', roles: [], permissions: [] }
  if (client.token === undefined) throw new NitroError('Unavailable', 'the login is being renewed')
  const { user } = await client.auth.who(client.token)
  const { roles } = await users.userGet(user, committed)
  const own = roles.includes('root') ? [] : await Promise.all(roles.map((role) => users.roleGet(role, committed)))
  return { user, roles, permissions: own.flatMap((role) => role.permissions) }
}
