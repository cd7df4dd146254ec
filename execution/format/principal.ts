/**
 * Identifies the caller of a command or query for permission checks: an authenticated user, an anonymous caller, or the
 * owner of the node's process.
 */
import { NitroError, latin1, utf8 } from '../../base/index.ts'
import type { ByteWriter } from '../../base/index.ts'
import { authLimits } from './auth-limits.ts'

/**
 * A user whose token or password was verified, and the auth revision at that time. After any change to users, roles or
 * passwords, the principal is invalid and must be authenticated again.
 */
export interface Principal {
  /** Empty for {@link anonymous}. */
  readonly user: string
  readonly authRevision: number
  /** The id of the login, if the user has shown a token of the cluster. A logout ends the principals that have it. */
  readonly login?: string | undefined
}

/** A caller that has presented neither a token nor a password. */
export const anonymous: Principal = /* @__PURE__ */ Object.freeze({ user: '', authRevision: 0 })

/** A user, an anonymous caller, or the owner of the node's process, who may do everything. */
export type Caller = Principal | 'owner'

/** A caller as the machine compares it: the name is latin1 of its bytes. */
export interface NormalizedCaller {
  readonly isOwner: boolean
  readonly name: string
  readonly authRevision: number
  /** `signer`: the user has signed the command. `unsignedRole`: no user, but the role that unsigned commands keep. */
  readonly kind?: 'signer' | 'unsignedRole'
}

/** The caller in the machine's form. */
export function knownCaller(caller: Caller): NormalizedCaller {
  if (caller === 'owner') return { isOwner: true, name: '', authRevision: 0 }
  return { isOwner: false, name: latin1(utf8(caller.user)), authRevision: caller.authRevision }
}

/** Whether a command names this caller: an anonymous caller is left out. */
export function isNamed(caller: Caller | undefined): caller is Caller {
  return caller !== undefined && (caller === 'owner' || caller.user !== '')
}

/** Appends a caller that {@link isNamed}. The owner is written as a user without a name. Throws `InvalidArgument`. */
export function writeCaller(writer: ByteWriter, caller: Caller): void {
  const name = caller === 'owner' ? '' : caller.user
  const bytes = utf8(name)
  if (bytes.length > authLimits.nameBytes)
    throw new NitroError('InvalidArgument', `a user's name of ${bytes.length} bytes`)
  writer.blob(bytes)
  writer.uint(caller === 'owner' ? 0 : caller.authRevision)
}
