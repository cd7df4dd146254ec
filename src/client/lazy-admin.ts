/** Few web pages administer a cluster: what makes those requests is loaded with the first one. */
import type { Admin } from '../api/index.ts'
import type { AdminParts } from './admin.ts'

type Requests = Omit<Admin, 'snapshot'>

const requests: readonly (keyof Requests)[] = [
  ...(['status', 'members', 'card', 'hash', 'watches', 'changeMembers', 'transferLeadership', 'newDrawKey'] as const),
  ...(['addMember', 'promoteMember', 'updateMember', 'removeMember', 'replaceMember'] as const),
  ...(['deployProgram', 'checkProgram', 'rollbackProgram', 'removeProgram', 'listPrograms'] as const),
]

/** As `createAdmin`. */
export function lazyAdmin(parts: AdminParts): Admin {
  const later =
    (name: keyof Requests) =>
    async (...args: unknown[]): Promise<unknown> =>
      Reflect.apply((await import('./admin.ts')).createAdmin(parts)[name], undefined, args) as unknown
  const admin = Object.fromEntries(requests.map((name) => [name, later(name)])) as Requests
  return { ...admin, snapshot: (options) => parts.openStream('snapshot', {}, options) }
}
