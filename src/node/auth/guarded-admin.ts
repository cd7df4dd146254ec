/** Operations on the cluster on behalf of a user. Most of them need the user to be root. */
import type { ClusterAdmin } from '../admin/local-admin.ts'

/** What a call needs while permissions are in force: nothing, any logged-in user, or root. */
export type Needed = 'nobody' | 'user' | 'root'

/** Calls that don't need root. A process that wants to join is checked by its reserved place instead, see `AdminService`. */
const lesserNeeds: ReadonlyMap<string, Needed> = new Map([
  ['status', 'nobody'],
  ['join', 'nobody'],
  ['members', 'user'],
  ['card', 'user'],
  // An invite, or the certificate that is renewed, says who may.
  ['trust.enter', 'nobody'],
  ['trust.renew', 'nobody'],
  ['trust.status', 'user'],
  // The log decides: root, or the service that starts others.
  ['trust.invite', 'user'],
])

/** What a call needs while permissions are in force. */
export function neededFor(method: string): Needed {
  return lesserNeeds.get(method) ?? 'root'
}

/** The same operations, each with a call of `check` before it. `check` throws to refuse the operation. */
export function guardedAdmin(admin: ClusterAdmin, check: (needed: Needed) => void): ClusterAdmin {
  const guarded = <T>(work: () => Promise<T>, needed: Needed = 'root'): Promise<T> => {
    try {
      check(needed)
      return work()
    } catch (error) {
      return Promise.reject(error)
    }
  }
  return {
    status: (options) => admin.status(options),
    members: (options) => guarded(() => admin.members(options), 'user'),
    card: (options) => guarded(() => admin.card(options), 'user'),
    changeMembers: (...args) => guarded(() => admin.changeMembers(...args)),
    addMember: (...args) => guarded(() => admin.addMember(...args)),
    promoteMember: (...args) => guarded(() => admin.promoteMember(...args)),
    updateMember: (...args) => guarded(() => admin.updateMember(...args)),
    removeMember: (...args) => guarded(() => admin.removeMember(...args)),
    replaceMember: (...args) => guarded(() => admin.replaceMember(...args)),
    transferLeadership: (...args) => guarded(() => admin.transferLeadership(...args)),
    newDrawKey: (options) => guarded(() => admin.newDrawKey(options)),
    hash: (options) => guarded(() => admin.hash(options)),
    watches: (options) => guarded(() => admin.watches(options)),
    async *snapshot(options) {
      check('root')
      yield* admin.snapshot(options)
    },
  }
}
