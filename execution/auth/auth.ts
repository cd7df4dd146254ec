/**
 * The replicated users, roles and permissions, and whether authentication is enabled. The rules are etcd's.
 *
 * Every change increments the auth revision, except enabling authentication. A caller is authenticated at one auth
 * revision and must authenticate again at a later one. A lagging node therefore cannot admit a user whose access the
 * log has already revoked.
 */
import { NitroError, emptyBytes, fromLatin1, latin1, text } from '../../base/index.ts'
import type { Hash128, KvChange } from '../../base/index.ts'
import { HashedRecords } from '../keys/hashed-records.ts'
import { authLimits } from '../format/auth-limits.ts'
import { credentialFormats } from '../format/credential-codec.ts'
import { accessFrom, isRange } from '../format/permission.ts'
import type { StoredPermission, UserAccess } from '../format/permission.ts'
import type { RestoreRecord } from '../format/restore-record.ts'
import type { Logout } from './logouts.ts'
import { authRecordKey, decodeAuthRecord, encodeAuthRecord } from './record.ts'
import type { AuthRecord, StoredRole, StoredUser } from './record.ts'

/** The name of the user, and of the role, that may do everything. */
export const root = 'root'

/** The time of a revocation that also covers all later credentials of other issuers. */
const forever = Number.MAX_SAFE_INTEGER

/** Converts a latin1 name to readable text. */
export function displayName(name: string): string {
  return text(fromLatin1(name))
}

/** The part of the auth state that is kept in the metadata. */
export interface AuthMetadata {
  readonly enabled: boolean
  readonly revision: number
  /**
   * The key that signs tokens. It is new each time authentication is enabled, and empty while authentication is
   * disabled.
   */
  readonly signingKey: Uint8Array
  readonly recordCount: number
  readonly recordSum: Hash128
}

/** The auth state of a machine. Names are latin1 of their bytes. */
export class Auth {
  enabled = false
  /** Rises with every change of users, roles and permissions. */
  revision = 1
  signingKey: Uint8Array = emptyBytes
  /** What has been written since billing last reset this. */
  writtenBytes = 0
  /**
   * While users must sign their commands: the role that unsigned commands keep, or '' for none. Invariant: authentication
   * is then enabled.
   */
  unsignedRole: string | undefined
  /** Undefined unless the state comes from a backup. */
  restore: RestoreRecord | undefined
  readonly users = new Map<string, StoredUser>()
  readonly roles = new Map<string, StoredRole>()
  /**
   * The wall time at which a user was last revoked or deleted, for tokens of other issuers, which have no auth revision. It
   * lies in the far future while the user is locked out.
   */
  readonly revocations = new Map<string, number>()
  /** The logouts of each user who has any, oldest first. */
  readonly logouts = new Map<string, readonly Logout[]>()
  private readonly records = new HashedRecords('users and roles')
  private readonly access = new Map<string, UserAccess>()
  private ofUnsigned: UserAccess | undefined

  /** Undefined until the first change, so that a cluster that never used auth stores and hashes no auth metadata. */
  get standing(): AuthMetadata | undefined {
    const { enabled, revision, signingKey, records } = this
    if (revision === 1) return undefined
    return { enabled, revision, signingKey, recordCount: records.count, recordSum: records.sum }
  }

  /** The auth revision of the next change. */
  get nextRevision(): number {
    return Math.max(this.revision + 1, this.restore?.minAuthRevision ?? 0)
  }

  /** Enables authentication, unless it is already enabled. Throws `RootUserNotFound`, `RootRoleNotGranted`. */
  enable(signingKey: Uint8Array): void {
    if (this.enabled) return
    const user = this.users.get(root)
    if (user === undefined) throw new NitroError('RootUserNotFound', 'there is no user root')
    if (!user.roles.includes(root)) throw new NitroError('RootRoleNotGranted', 'root does not have the role root')
    this.enabled = true
    this.signingKey = signingKey.slice()
  }

  /** As {@link enable}, but first replaces or adds the user root, without a password and also beyond the limit of users. */
  enableWithRoot(signingKey: Uint8Array): void {
    if (this.enabled) return
    this.putUser({ name: root, credential: emptyBytes, credentialRevision: this.nextRevision, roles: [root] })
    this.changed()
    this.enable(signingKey)
  }

  /** Disables authentication. Users and permissions are kept. Throws `InvalidAuthManagement`. */
  disable(endsLogins = false): void {
    if (!this.enabled) return
    if (this.unsignedRole !== undefined)
      throw lockout('authentication stays enabled while signatures are required; the operators can end that')
    this.enabled = false
    this.signingKey = emptyBytes
    if (endsLogins) this.outdateLogins()
    this.restore &&= { ...this.restore, earlierKeys: [] }
    this.changed()
  }

  /**
   * Sets {@link unsignedRole}. The role need not exist, since a member could delete it before the order arrives. Throws
   * `AuthNotEnabled`, `InvalidAuthManagement`, `KeyTooLarge`.
   */
  requireSignatures(unsignedRole: string | undefined): void {
    if (unsignedRole === this.unsignedRole) return
    if (!this.enabled) throw new NitroError('AuthNotEnabled', 'enable authentication before you require signatures')
    if (unsignedRole === root) throw lockout('with the role root, unsigned commands could still do everything')
    checkLength(unsignedRole ?? '')
    this.unsignedRole = unsignedRole
    this.changed()
  }

  /** Adds a user; an empty credential means without a password. Throws `UserEmpty`, `UserExists`, `LimitExceeded`. */
  addUser(name: string, credential: Uint8Array): void {
    if (name === '') throw new NitroError('UserEmpty', 'the user name is empty')
    checkLength(name)
    if (this.users.has(name)) throw new NitroError('UserExists', 'there is such a user', nameDetails(name))
    checkCount('authUsers', this.users.size + 1, authLimits.users)
    this.putUser({ name, credential: credential.slice(), credentialRevision: this.nextRevision, roles: [] })
    this.changed()
  }

  /** Throws `InvalidAuthManagement`, `UserNotFound`. */
  deleteUser(name: string): void {
    if (this.enabled && name === root) throw lockout('the user root cannot be deleted while authentication is enabled')
    this.user(name)
    this.users.delete(name)
    this.store('user', name, undefined)
    this.putLogouts(name, [])
    this.changed()
  }

  /**
   * Changes a password. Unless `mayBeFirst` is set, a user without a password gets none and only has its tokens
   * invalidated, as in etcd. Throws `UserNotFound`.
   */
  changePassword(name: string, credential: Uint8Array, mayBeFirst: boolean): void {
    const user = this.user(name)
    const next = user.credential.length === 0 && !mayBeFirst ? emptyBytes : credential.slice()
    this.putUser({ ...user, credential: next, credentialRevision: this.nextRevision })
    this.changed()
  }

  /** Invalidates the tokens of a user, if the user exists. */
  endLogins(name: string): void {
    const user = this.users.get(name)
    if (user === undefined) return
    this.putUser({ ...user, credentialRevision: this.nextRevision })
    this.changed()
  }

  /**
   * Ends a user's tokens and password, and refuses the credentials of other issuers until {@link readmit}. A user who had a
   * password keeps a credential that nothing matches, because only the owner could replace an empty one.
   */
  lockOut(name: string): void {
    this.changePassword(name, Uint8Array.of(credentialFormats.revoked), false)
    this.noteRevoked(name, forever)
  }

  isLockedOut(name: string): boolean {
    return this.revocations.get(name) === forever
  }

  /** Ends a lockout, if there is one. The old password, and tokens that were issued up to `wallMs`, stay invalid. */
  readmit(name: string, wallMs: number): void {
    if (this.isLockedOut(name)) this.noteRevoked(name, wallMs)
  }

  /** Adds to {@link revocations}. It keeps as many as there can be users, and forgets the oldest. */
  noteRevoked(name: string, wallMs: number): void {
    const { revocations } = this
    if (!revocations.has(name) && revocations.size >= authLimits.users) {
      const [oldest] = [...revocations].reduce((a, b) => (a[1] < b[1] || (a[1] === b[1] && a[0] < b[0]) ? a : b))
      revocations.delete(oldest)
      this.store('revocation', oldest, undefined)
    }
    revocations.set(name, wallMs)
    this.store('revocation', name, { kind: 'revocation', name, wallMs })
  }

  /**
   * Ends one login of a user, and forgets the old logouts of all users. At the limit it replaces one that has expired, or
   * else ends all tokens of the user. Throws `UserNotFound`.
   */
  logOut(name: string, login: string, endMs: number, nowMs: number): void {
    this.user(name)
    for (const [user, all] of this.logouts) {
      const kept = all.filter((one) => one.endMs + authLimits.expiredLogoutMs > nowMs)
      if (kept.length < all.length) this.putLogouts(user, kept)
    }
    const own = this.logouts.get(name) ?? []
    // Members that get the same logout at once all send it.
    const same = own.find((one) => one.login === login)
    const expired = own.length < authLimits.logoutsOfUser ? undefined : own.find((one) => one.endMs <= nowMs)
    const earlier = own.filter((one) => one !== (same ?? expired))
    if (earlier.length >= authLimits.logoutsOfUser) {
      this.putLogouts(name, [])
      return this.endLogins(name)
    }
    const logout = { login, revision: this.nextRevision, endMs: Math.max(endMs, same?.endMs ?? 0) }
    this.putLogouts(name, [...earlier, logout])
    this.changed()
  }

  /** Whether a user has logged out of this login since an auth revision. */
  isLoggedOut(name: string, login: string | undefined, authRevision: number): boolean {
    return this.logouts.get(name)?.some((one) => one.revision > authRevision && one.login === login) === true
  }

  /** Whether a user has logged out of any login since an auth revision. */
  hasLogoutSince(name: string, authRevision: number): boolean {
    return (this.logouts.get(name)?.at(-1)?.revision ?? 0) > authRevision
  }

  /** Invalidates the logins of all users. Passwords and certificates are kept. */
  endAllLogins(): void {
    this.outdateLogins()
    this.changed()
  }

  private outdateLogins(): void {
    for (const user of this.users.values()) this.putUser({ ...user, credentialRevision: this.nextRevision })
  }

  /** Whether the credential with which a user logged in at this auth revision may have ended since. */
  hasEnded(name: string, authRevision: number): boolean {
    return (this.users.get(name)?.credentialRevision ?? this.revision) > authRevision
  }

  /**
   * The role root need not exist. Granting a role twice has no effect. Throws `UserNotFound`, `RoleNotFound`,
   * `LimitExceeded`.
   */
  grantRole(name: string, role: string): void {
    const user = this.user(name)
    if (role !== root) this.role(role)
    if (user.roles.includes(role)) return
    checkCount('authRolesOfUser', user.roles.length + 1, authLimits.rolesOfUser)
    this.putUser({ ...user, roles: [...user.roles, role].sort() })
    this.changed()
  }

  /** Throws `InvalidAuthManagement`, `UserNotFound`, `RoleNotGranted`. */
  revokeRole(name: string, role: string): void {
    if (this.enabled && name === root && role === root)
      throw lockout('root cannot lose the role root while authentication is enabled')
    const user = this.user(name)
    if (!user.roles.includes(role))
      throw new NitroError('RoleNotGranted', 'the user does not have it', nameDetails(role))
    this.putUser({ ...user, roles: user.roles.filter((one) => one !== role) })
    this.changed()
  }

  /** Throws `RoleEmpty`, `RoleExists`, `LimitExceeded`. */
  addRole(name: string): void {
    if (name === '') throw new NitroError('RoleEmpty', 'the role name is empty')
    checkLength(name)
    if (this.roles.has(name)) throw new NitroError('RoleExists', 'there is such a role', nameDetails(name))
    checkCount('authRoles', this.roles.size + 1, authLimits.roles)
    this.putRole({ name, permissions: [] })
    this.changed()
  }

  /** Deletes a role and takes it from every user who has it. Throws `InvalidAuthManagement`, `RoleNotFound`. */
  deleteRole(name: string): void {
    if (this.enabled && name === root) throw lockout('the role root cannot be deleted while authentication is enabled')
    this.role(name)
    this.roles.delete(name)
    this.store('role', name, undefined)
    for (const user of [...this.users.values()]) {
      if (user.roles.includes(name)) this.putUser({ ...user, roles: user.roles.filter((one) => one !== name) })
    }
    this.changed()
  }

  /** Replaces the role's permission for exactly this range. Throws `InvalidAuthManagement`, `RoleNotFound`, `LimitExceeded`. */
  grantPermission(name: string, permission: StoredPermission): void {
    if (!isRange(permission)) throw new NitroError('InvalidAuthManagement', 'the key range of the permission is empty')
    const role = this.role(name)
    const others = role.permissions.filter((one) => !isSameRange(one, permission))
    checkCount('authPermissionsOfRole', others.length + 1, authLimits.permissionsOfRole)
    this.putRole({ name, permissions: [...others, permission].sort(byRange) })
    this.changed()
  }

  /** Throws `RoleNotFound`, `PermissionNotGranted`. */
  revokePermission(name: string, range: Pick<StoredPermission, 'key' | 'rangeEnd'>): void {
    const role = this.role(name)
    const others = role.permissions.filter((one) => !isSameRange(one, range))
    if (others.length === role.permissions.length) {
      throw new NitroError('PermissionNotGranted', 'the role does not have it', nameDetails(name))
    }
    this.putRole({ name, permissions: others })
    this.changed()
  }

  /** Throws `UserNotFound`. */
  user(name: string): StoredUser {
    const user = this.users.get(name)
    if (user === undefined) throw new NitroError('UserNotFound', 'there is no such user', nameDetails(name))
    return user
  }

  /** Throws `RoleNotFound`. */
  role(name: string): StoredRole {
    const role = this.roles.get(name)
    if (role === undefined) throw new NitroError('RoleNotFound', 'there is no such role', nameDetails(name))
    return role
  }

  /**
   * Returns the combined permissions of a user's roles, or undefined for an unknown user. Cached until the next change.
   */
  accessOf(name: string): UserAccess | undefined {
    const known = this.access.get(name)
    if (known !== undefined) return known
    const user = this.users.get(name)
    if (user === undefined) return undefined
    const permissions = user.roles.flatMap((role) => this.roles.get(role)?.permissions ?? [])
    const access = accessFrom(permissions, user.roles.includes(root))
    this.access.set(name, access)
    return access
  }

  /** The permissions of {@link unsignedRole}. Cached until the next change. */
  get unsignedAccess(): UserAccess {
    return (this.ofUnsigned ??= accessFrom(this.roles.get(this.unsignedRole ?? '')?.permissions ?? [], false))
  }

  /** Returns the database writes for all changes since the last call. */
  seal(): KvChange[] {
    return this.records.seal()
  }

  /** Loads a stored record. Throws `StateDamaged`, `UnsupportedFormat`. */
  load(key: Uint8Array, value: Uint8Array): void {
    const record = decodeAuthRecord(latin1(key), this.records.load(key, value))
    if (record.kind === 'user') this.users.set(record.user.name, record.user)
    else if (record.kind === 'revocation') this.revocations.set(record.name, record.wallMs)
    else if (record.kind === 'logouts') this.logouts.set(record.name, record.logouts)
    else this.roles.set(record.role.name, record.role)
  }

  /** Verifies the loaded records against the metadata and restores its fields. Throws `StateDamaged`. */
  finishLoad(metadata: AuthMetadata | undefined): void {
    this.records.check(metadata?.recordCount ?? 0, metadata?.recordSum)
    if (metadata === undefined) return
    this.enabled = metadata.enabled
    this.revision = metadata.revision
    this.signingKey = metadata.signingKey
  }

  private changed(): void {
    this.revision = this.nextRevision
    this.access.clear()
    this.ofUnsigned = undefined
  }

  private putUser(user: StoredUser): void {
    this.users.set(user.name, user)
    this.store('user', user.name, { kind: 'user', user })
  }

  private putRole(role: StoredRole): void {
    this.roles.set(role.name, role)
    this.store('role', role.name, { kind: 'role', role })
  }

  private putLogouts(name: string, logouts: readonly Logout[]): void {
    if (logouts.length > 0) {
      this.logouts.set(name, logouts)
      this.store('logouts', name, { kind: 'logouts', name, logouts })
    } else if (this.logouts.delete(name)) this.store('logouts', name, undefined)
  }

  private store(kind: AuthRecord['kind'], name: string, record: AuthRecord | undefined): void {
    const key = authRecordKey(kind, name)
    if (record === undefined) return this.records.delete(key)
    const content = encodeAuthRecord(record)
    this.writtenBytes += content.length
    this.records.put(key, content)
  }
}

function isSameRange(a: Pick<StoredPermission, 'key' | 'rangeEnd'>, b: typeof a): boolean {
  return a.key === b.key && a.rangeEnd === b.rangeEnd
}

function byRange(a: StoredPermission, b: StoredPermission): number {
  if (a.key !== b.key) return a.key < b.key ? -1 : 1
  return a.rangeEnd < b.rangeEnd ? -1 : 1
}

function checkLength({ length: bytes }: string): void {
  const limit = authLimits.nameBytes
  if (bytes > limit) {
    throw new NitroError('KeyTooLarge', `a name of ${bytes} bytes; the limit is ${limit}`, {
      details: { bytes, limit },
    })
  }
}

function checkCount(name: string, count: number, limit: number): void {
  if (count > limit) throw new NitroError('LimitExceeded', `${name}: at most ${limit}`, { details: { name, limit } })
}

function nameDetails(name: string): { readonly details: { readonly name: string } } {
  return { details: { name: displayName(name) } }
}

function lockout(why: string): NitroError {
  return new NitroError('InvalidAuthManagement', why)
}
