/** Loads users and roles for the dashboard's Access page, and reloads them when they change. */
import { isNitroError } from '../../../../base/index.ts'
import type { AuthRole } from '../../../api/index.ts'
import { usePolled } from '../data/refresh.ts'
import type { Live } from '../components/live.ts'
import { rowsPerPage } from '../components/table.tsx'
import { useSession } from '../session/session.ts'
import { committed } from '../session/current-user.ts'
import type { UserReader } from '../session/current-user.ts'

/** Polls `read`. For root it polls only the auth revision until that changes; other users may not read the revision. */
export function useAccess<T>(
  read: (users: UserReader) => Promise<T>,
  inputs: readonly unknown[],
): readonly [Live<T>, () => void] {
  const { users, isRoot } = useSession()
  const [live, refresh] = usePolled<{ readonly revision: number | undefined; readonly found: T }>(
    async (_signal, last) => {
      const revision = isRoot ? (await users.status(committed)).authRevision : undefined
      return revision !== undefined && revision === last?.revision ? last : { revision, found: await read(users) }
    },
    [users, isRoot, ...inputs],
  )
  return [{ ...live, value: live.value?.found }, refresh]
}

/**
 * Reads the first page of the names that contain `typed`. Skips users or roles that were deleted since they were
 * listed.
 */
export async function readSome<T>(
  names: readonly string[],
  typed: string,
  read: (name: string) => Promise<T>,
): Promise<{ readonly rows: readonly T[]; readonly count: number }> {
  const wanted = names.filter((name) => name.toLowerCase().includes(typed.toLowerCase()))
  const gone = (error: unknown): T[] => {
    if (isNitroError(error, 'UserNotFound') || isNitroError(error, 'RoleNotFound')) return []
    throw error
  }
  const rows = await Promise.all(wanted.slice(0, rowsPerPage).map((name) => read(name).then((one) => [one], gone)))
  return { rows: rows.flat(), count: wanted.length }
}

/** A user can have the root role even if that role was never created. */
export function readRole(users: UserReader, name: string): Promise<AuthRole> {
  return name === 'root' ? Promise.resolve({ name, permissions: [] }) : users.roleGet(name, committed)
}

export async function rolesOf(users: UserReader, user: string): Promise<readonly AuthRole[]> {
  const { roles } = await users.userGet(user, committed)
  return Promise.all(roles.map((role) => readRole(users, role)))
}
