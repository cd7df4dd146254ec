/**
 * The permission checks for commands, queries and watches. Everything is allowed while authentication is disabled, and
 * the process that embeds the node (the owner) is never restricted. Any other caller must be a user, authenticated at
 * the current auth revision, whose roles cover all affected keys.
 *
 * The errors and their order are etcd's: no user, an old revision, an unknown user or a missing permission.
 */
import { NitroError, fromLatin1, prefixEnd } from '../../base/index.ts'
import type { Meter } from '../fuel/meter.ts'
import { prices } from '../fuel/prices.ts'
import type { Leases } from '../leases/leases.ts'
import type { State } from '../keys/state.ts'
import type { Streams } from '../streams/streams.ts'
import { displayName } from './auth.ts'
import type { Auth } from './auth.ts'
import { describeKeys } from './describe-keys.ts'
import { deniedMessage } from '../format/error-messages.ts'
import { programPermissionKey, reservedPermissionKey } from '../format/permission-key.ts'
import { documentNames } from '../format/document-key.ts'
import { guardOfQueueKeys, isProductKey, spannedProductKeys } from '../format/reserved.ts'
import { isMark } from '../format/sync-key.ts'
import type { TxnParts } from '../format/txn-codec.ts'
import type { UserAccess } from '../format/permission.ts'
import { knownCaller } from '../format/principal.ts'
import type { Caller, NormalizedCaller } from '../format/principal.ts'

/** The kind of access that is asked for. */
export type AccessMode = 'read' | 'write'

/** Checks permissions against the state of one machine. */
export class Gate {
  readonly auth: Auth
  readonly streams: Streams
  protected readonly meter: Meter
  protected readonly state: State
  private readonly leases: Leases

  constructor(auth: Auth, state: State, leases: Leases, meter: Meter, streams: Streams) {
    this.streams = streams
    this.meter = meter
    this.auth = auth
    this.state = state
    this.leases = leases
  }

  /** Changes whenever permissions change, authentication is enabled or disabled, or a flag that the checks depend on comes into force. */
  get version(): number {
    return (
      8 * this.auth.revision +
      (this.state.hasQueuesFlag() ? 4 : 0) +
      (this.state.hasAccessFlag() ? 2 : 0) +
      (this.auth.enabled ? 1 : 0)
    )
  }

  /** The optional parts of a transaction that are enabled. */
  get txnParts(): TxnParts {
    return this.state.txnParts()
  }

  /** Whether `jobsFlag` is on, which decides how the moves of a consumer group are read. */
  get hasJobs(): boolean {
    return this.state.hasJobsFlag()
  }

  /** Whether `expiryFlag` is on, which decides how puts and lists of leases are read. */
  get hasExpiry(): boolean {
    return this.state.hasExpiryFlag()
  }

  /** Checks access to all keys in [`start`, `end`). Throws `UserEmpty`, `AuthOldRevision`, `PermissionDenied`. */
  range(caller: NormalizedCaller, mode: AccessMode, start: string, end: string | undefined): void {
    if (!this.allows(caller, mode, start, end)) throw denied(caller, mode, start, describeKeys(start, end))
  }

  /** Like {@link range}, for one key. */
  key(caller: NormalizedCaller, mode: AccessMode, key: string): void {
    this.range(caller, mode, key, `${key}\0`)
  }

  /** Whether the caller may write a key. Throws `UserEmpty`, `AuthOldRevision`, and `PermissionDenied` for an unknown user. */
  mayWrite(caller: NormalizedCaller, key: string): boolean {
    return this.allows(caller, 'write', key, `${key}\0`)
  }

  /** Throws unless every key of a lease may be read, or written. If the lease does not exist, nothing is refused. */
  lease(caller: NormalizedCaller, mode: AccessMode, id: number): void {
    if (id === 0 || this.leases.find(id) === undefined) return
    if (this.isRoot(caller)) return
    this.meter.reserve(prices.sort * this.state.leaseKeys.count(id))
    // Marks (`format/sync-key.ts`) are internal keys that the sync program attaches to a lease. They need no
    // permission.
    const isAllowed = (key: string): boolean => isMark(key) || this.allows(caller, mode, key, `${key}\0`)
    // Each put with a lease comes here, so one transaction could otherwise go through a large lease a hundred times.
    if (mode === 'write' && caller.kind !== 'unsignedRole') {
      const check = `${this.auth.revision} ${this.state.takesProductKeys()} ${caller.authRevision} ${caller.name}`
      if (this.state.leaseKeys.passes(id, check, isAllowed)) return
    }
    for (const key of this.state.leaseKeys.sorted(id)) {
      if (isAllowed(key)) continue
      // The message omits the key: it may belong to another user, and messages end up in logs and on screens.
      throw denied(caller, mode, key, `all keys of lease ${id}`)
    }
  }

  /**
   * Throws unless the caller may ask to renew a lease. Where ownership decides, the handler reports a lease of others as
   * gone. A refusal would hit all leases of the command, and anybody can grant the id of one that has ended.
   */
  renewal(caller: NormalizedCaller, id: number): void {
    if (caller.kind === 'signer' && this.auth.unsignedRole !== undefined) return
    if (this.leases.ownerOf(id) === '') this.lease(caller, 'write', id)
  }

  /** Throws unless the keys of the first `limit` leases above `after` may be read: `UserEmpty`, `AuthOldRevision`, `PermissionDenied`. */
  listedLeases(caller: NormalizedCaller, after: number, limit: number): void {
    this.user(caller)
    if (this.isRoot(caller)) return
    this.meter.reserve(prices.sort * this.leases.count)
    // The error of a verified read must be the same on all members.
    for (const id of this.leases.ids(after, limit)) this.lease(caller, 'read', id)
  }

  /**
   * Throws unless the caller may change this deployed program, and may read and write all keys in its folder (`name/`).
   */
  program(caller: NormalizedCaller, name: string): void {
    this.key(caller, 'write', programPermissionKey(name))
    for (const mode of ['read', 'write'] as const) this.range(caller, mode, `${name}/`, prefixEnd(`${name}/`))
  }

  /** Checks that the caller is an authenticated user. Throws `UserEmpty`, `AuthOldRevision`, `PermissionDenied`. */
  user(caller: NormalizedCaller): void {
    this.accessOf(caller)
  }

  /**
   * For checks that accept an old auth revision: throws `AuthOldRevision` if the caller's own login has ended since.
   * A request does not say which of its user's logins it comes from, so any logout of that user counts.
   */
  login({ isOwner, name, authRevision }: NormalizedCaller): void {
    const { auth } = this
    if (isOwner || !auth.enabled || name === '' || !this.state.hasAccessFlag()) return
    if (auth.hasEnded(name, authRevision) || auth.hasLogoutSince(name, authRevision)) throw oldRevision(auth.revision)
  }

  /**
   * Checks that the caller has the role root. As in etcd, changes of other users do not matter. Throws `UserEmpty`,
   * `AuthOldRevision`, `PermissionDenied`.
   */
  root(caller: NormalizedCaller): void {
    const { enabled, users } = this.auth
    if (!enabled || this.isRoot(caller)) return this.login(caller)
    if (caller.name === '') throw userEmpty()
    const details = { user: displayName(caller.name), known: users.has(caller.name) }
    throw new NitroError('PermissionDenied', 'only root may do this', { details })
  }

  /**
   * Returns the error that rejects or closes a watch, or undefined if it is allowed. A watch outlives auth revisions:
   * it continues as long as its login has not ended and its user may read the keys.
   */
  watch(caller: Caller, start: string, end: string | undefined): NitroError | undefined {
    const { auth } = this
    if (!auth.enabled || caller === 'owner') return undefined
    const known = knownCaller(caller)
    if (known.name === '') return userEmpty()
    const user = auth.users.get(known.name)
    if (user !== undefined && user.credentialRevision > known.authRevision) return oldRevision(auth.revision)
    if (auth.isLoggedOut(known.name, caller.login, known.authRevision)) return oldRevision(auth.revision)
    const access = auth.accessOf(known.name)
    if (access !== undefined && this.covers(access, 'read', start, end)) return undefined
    return denied(known, 'read', start, describeKeys(start, end))
  }

  /** Whether the caller may do everything. */
  isRoot({ isOwner, name }: NormalizedCaller): boolean {
    return isOwner || !this.auth.enabled || this.auth.accessOf(name)?.root === true
  }

  private allows(caller: NormalizedCaller, mode: AccessMode, start: string, end: string | undefined): boolean {
    const access = this.accessOf(caller)
    return access === undefined || this.covers(access, mode, start, end)
  }

  /** Returns the caller's permissions, or undefined if no check applies. */
  private accessOf({ isOwner, name, authRevision, kind }: NormalizedCaller): UserAccess | undefined {
    const { auth } = this
    if (kind === 'unsignedRole') return auth.unsignedAccess
    if (isOwner || !auth.enabled) return undefined
    if (name === '') throw userEmpty()
    if (authRevision < auth.revision) throw oldRevision(auth.revision)
    const access = auth.accessOf(name)
    if (access !== undefined) return access
    throw new NitroError('PermissionDenied', 'there is no such user', { details: { user: displayName(name) } })
  }

  private covers(access: UserAccess, mode: AccessMode, start: string, end: string | undefined): boolean {
    if (access.root) return true
    const guard = mode === 'read' ? guardOfQueueKeys(start, end) : undefined
    if (guard !== undefined && this.state.hasQueuesFlag() && !access.product.read.covers(...guard)) return false
    if (isProductKey(start) && this.state.takesProductKeys()) return access.product[mode].covers(start, end)
    // Nobody can write such a range, which `changedBounds` says in its own words.
    const spanned = mode === 'read' ? spannedProductKeys(start, end) : undefined
    if (spanned !== undefined && this.state.hasAccessFlag() && !access.product.read.covers(...spanned)) return false
    if (access[mode].covers(start, end)) return true
    const names = documentNames(start, end)
    if (names !== undefined) return access[mode].covers(...names)
    const key = reservedPermissionKey(start, end)
    return key !== undefined && access[mode].covers(key, `${key}\0`)
  }
}

/** The details are replicated and must stay as they are; only the message names the `target`. */
function denied(caller: NormalizedCaller, access: AccessMode, key: string, target: string): NitroError {
  const user = displayName(caller.name)
  const details = { user, access, key: fromLatin1(key) }
  return new NitroError('PermissionDenied', deniedMessage(user, access, target), { details })
}

function userEmpty(): NitroError {
  return new NitroError('UserEmpty', 'authentication is enabled, and the request names no user')
}

function oldRevision(revision: number): NitroError {
  const message = `users or permissions have changed since; the auth revision is ${revision}`
  return new NitroError('AuthOldRevision', message, { details: { authRevision: revision } })
}
