/**
 * Decides whether a user may do something. While permissions are not in force, everything is allowed, and the owner of a process may
 * always do everything. Otherwise a caller must be a user, identified at the current auth revision, whose roles cover all keys in question.
 *
 * The errors and their order are those of etcd: no user, an old revision, an unknown user or a missing permission.
 */
import { NitroError, fromLatin1, prefixEnd } from '../../base/index.ts'
import type { Leases } from '../leases/leases.ts'
import type { State } from '../keys/state.ts'
import { shownName } from './auth.ts'
import type { Auth } from './auth.ts'
import { describeKeys } from './describe-keys.ts'
import { deniedMessage } from '../format/error-messages.ts'
import { programPermissionKey, reservedPermissionKey } from '../format/permission-key.ts'
import { documentNames } from '../format/document-key.ts'
import { isProductKey } from '../format/reserved.ts'
import { isMark } from '../format/sync-key.ts'
import type { TxnParts } from '../format/txn-codec.ts'
import type { UserAccess } from '../format/permission.ts'
import { knownCaller } from '../format/principal.ts'
import type { Caller, KnownCaller } from '../format/principal.ts'

/** The kind of access that is asked for. */
export type Wish = 'read' | 'write'

/** The decisions for one machine. */
export class Gate {
  readonly auth: Auth
  private readonly state: State
  private readonly leases: Leases

  constructor(auth: Auth, state: State, leases: Leases) {
    this.auth = auth
    this.state = state
    this.leases = leases
  }

  /** A number that changes whenever permissions change, or are put in force or out of force. */
  get version(): number {
    return 2 * this.auth.revision + (this.auth.enabled ? 1 : 0)
  }

  /** What transactions can be about. */
  get txnParts(): TxnParts {
    return this.state.txnParts()
  }

  /** Throws unless all keys from `start` to before `end` may be read, or written: `UserEmpty`, `AuthOldRevision`, `PermissionDenied`. */
  range(caller: KnownCaller, wish: Wish, start: string, end: string | undefined): void {
    if (!this.allows(caller, wish, start, end)) throw denied(caller, wish, start, describeKeys(start, end))
  }

  /** Like {@link range}, for one key. */
  key(caller: KnownCaller, wish: Wish, key: string): void {
    this.range(caller, wish, key, `${key}\0`)
  }

  /** Throws unless every key of a lease may be read, or written. If the lease does not exist, nothing is refused. */
  lease(caller: KnownCaller, wish: Wish, id: number): void {
    if (id === 0 || this.leases.find(id) === undefined) return
    if (this.isRoot(caller)) return
    for (const key of this.state.leaseKeys.sorted(id)) {
      // Marks (`format/sync-key.ts`), which the sync program keeps with a lease for itself, belong to no user.
      if (isMark(key) || this.allows(caller, wish, key, `${key}\0`)) continue
      // The key may be somebody else's, and messages end up in logs and on screens.
      throw denied(caller, wish, key, `all keys of lease ${id}`)
    }
  }

  /** Throws unless the keys of all leases may be read: `UserEmpty`, `AuthOldRevision`, `PermissionDenied`. */
  allLeases(caller: KnownCaller): void {
    this.user(caller)
    for (const id of this.state.leaseKeys.leases()) this.lease(caller, 'read', id)
  }

  /** Throws unless the caller may change the deployed program of this name, and with it whatever is in its folder. */
  program(caller: KnownCaller, name: string): void {
    this.key(caller, 'write', programPermissionKey(name))
    for (const wish of ['read', 'write'] as const) this.range(caller, wish, `${name}/`, prefixEnd(`${name}/`))
  }

  /** Throws unless the caller is a user at all: `UserEmpty`, `AuthOldRevision`, `PermissionDenied`. */
  user(caller: KnownCaller): void {
    this.accessOf(caller)
  }

  /** Throws unless the caller has the role root. As in etcd, an old identification is enough. `UserEmpty`, `PermissionDenied`. */
  root(caller: KnownCaller): void {
    const { enabled, users } = this.auth
    if (!enabled || this.isRoot(caller)) return
    if (caller.name === '') throw userEmpty()
    const details = { user: shownName(caller.name), known: users.has(caller.name) }
    throw new NitroError('PermissionDenied', 'only root may do this', { details })
  }

  /**
   * The reason why a watch may not be open, or undefined. A watch lives longer than an auth revision: it goes on as long as its user has
   * the same password and may read the keys.
   */
  watch(caller: Caller, start: string, end: string | undefined): NitroError | undefined {
    const { auth } = this
    if (!auth.enabled || caller === 'owner') return undefined
    const known = knownCaller(caller)
    if (known.name === '') return userEmpty()
    const user = auth.users.get(known.name)
    if (user !== undefined && user.credentialRevision > known.authRevision) return oldRevision(auth.revision)
    const access = auth.accessOf(known.name)
    if (access !== undefined && this.covers(access, 'read', start, end)) return undefined
    return denied(known, 'read', start, describeKeys(start, end))
  }

  /** Whether the caller may do everything. */
  isRoot({ isOwner, name }: KnownCaller): boolean {
    return isOwner || !this.auth.enabled || this.auth.accessOf(name)?.root === true
  }

  private allows(caller: KnownCaller, wish: Wish, start: string, end: string | undefined): boolean {
    const access = this.accessOf(caller)
    return access === undefined || this.covers(access, wish, start, end)
  }

  /** What a caller may do; undefined if the caller may do everything. */
  private accessOf({ isOwner, name, authRevision }: KnownCaller): UserAccess | undefined {
    const { auth } = this
    if (isOwner || !auth.enabled) return undefined
    if (name === '') throw userEmpty()
    if (authRevision < auth.revision) throw oldRevision(auth.revision)
    const access = auth.accessOf(name)
    if (access !== undefined) return access
    throw new NitroError('PermissionDenied', 'there is no such user', { details: { user: shownName(name) } })
  }

  private covers(access: UserAccess, wish: Wish, start: string, end: string | undefined): boolean {
    if (access.root) return true
    if (isProductKey(start) && this.state.takesProductKeys()) return access.product[wish].covers(start, end)
    if (access[wish].covers(start, end)) return true
    const names = documentNames(start, end)
    if (names !== undefined) return access[wish].covers(...names)
    const key = reservedPermissionKey(start, end)
    return key !== undefined && access[wish].covers(key, `${key}\0`)
  }
}

/** The details are replicated and must stay as they are; only the message names the `target`. */
function denied(caller: KnownCaller, access: Wish, key: string, target: string): NitroError {
  const user = shownName(caller.name)
  const details = { user, access, key: fromLatin1(key) }
  return new NitroError('PermissionDenied', deniedMessage(user, access, target), { details })
}

function userEmpty(): NitroError {
  return new NitroError('UserEmpty', 'permissions are in force, and the request names no user')
}

function oldRevision(revision: number): NitroError {
  const message = `users or permissions have changed since; the auth revision is ${revision}`
  return new NitroError('AuthOldRevision', message, { details: { authRevision: revision } })
}
