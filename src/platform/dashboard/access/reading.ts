/** Reads users and roles, and again when one of them has changed. */
import { isNitroError } from '../../../../base/index.ts'
import type { AuthRole } from '../../../api/index.ts'
import { usePolled } from '../data/fresh.ts'
import type { Live } from '../parts/live.ts'
import { rowsAtOnce } from '../parts/table.tsx'
import { useSession } from '../session/session.ts'
import { committed } from '../session/who.ts'
import type { UserReading } from '../session/who.ts'

/** Root asks only for the auth revision for as long as that stays the same. Others may not see it. */
export function useAccess<T>(
  read: (users: UserReading) => Promise<T>,
  inputs: readonly unknown[],
): readonly [Live<T>, () => void] {
  const { users, isRoot } = useSession()
  const [live, again] = usePolled<{ readonly revision: number | undefined; readonly found: T }>(
    async (_signal, last) => {
      const revision = isRoot ? (await users.status(committed)).authRevision : undefined
      return revision !== undefined && revision === last?.revision ? last : { revision, found: await read(users) }
    },
    [users, isRoot, ...inputs],
  )
  return [{ ...live, value: live.value?.found }, again]
}

/** The first of the names that contain `typed`, without those that were deleted since they were listed. */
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
  const rows = await Promise.all(wanted.slice(0, rowsAtOnce).map((name) => read(name).then((one) => [one], gone)))
  return { rows: rows.flat(), count: wanted.length }
}

/** A user can have the role root although nobody has added it. */
export function readRole(users: UserReading, name: string): Promise<AuthRole> {
  return name === 'root' ? Promise.resolve({ name, permissions: [] }) : users.roleGet(name, committed)
}

export async function rolesOf(users: UserReading, user: string): Promise<readonly AuthRole[]> {
  const { roles } = await users.userGet(user, committed)
  return Promise.all(roles.map((role) => readRole(users, role)))
}
