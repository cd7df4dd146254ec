/** Few web pages administer a cluster: what makes those requests is loaded with the first one. */
import type { Admin, Trust } from '../api/index.ts'
import type { AdminParts } from './admin.ts'
import type { UserCalls } from './auth.ts'

type Requests = Omit<Admin, 'snapshot'>

const requests: readonly (keyof Requests)[] = [
  ...(['status', 'members', 'card', 'hash', 'watches', 'changeMembers', 'transferLeadership', 'newDrawKey'] as const),
  ...(['addMember', 'promoteMember', 'updateMember', 'removeMember', 'replaceMember'] as const),
  ...(['deployProgram', 'checkProgram', 'rollbackProgram', 'removeProgram', 'listPrograms'] as const),
]

/** The methods of these names, of what `load` gives. */
function later<Whole extends Record<Name, (...args: never) => unknown>, Name extends string>(
  names: readonly Name[],
  load: () => Promise<Whole>,
): Pick<Whole, Name> {
  const method =
    (name: Name) =>
    async (...args: unknown[]): Promise<unknown> =>
      Reflect.apply((await load())[name], undefined, args) as unknown
  return Object.fromEntries(names.map((name) => [name, method(name)])) as unknown as Whole
}

/** As `createAdmin`. */
export function lazyAdmin(parts: AdminParts): Admin {
  const admin = later(requests, async () => (await import('./admin.ts')).createAdmin(parts))
  return { ...admin, snapshot: (options) => parts.openStream('snapshot', {}, options) }
}

/** As `createTrust`. */
export function lazyTrust(calls: UserCalls): Trust {
  const names = ['status', 'invite', 'invites', 'revoke', 'replaceAuthority', 'require'] as const
  return later(names, async () => (await import('./admin.ts')).createTrust(calls))
}
