/**
 * Bounds the records of trust that one BFT member can write while signatures are required. It can add them only for members
 * and users, and it can make neither of those.
 */
import { NitroError, equalBytes, latin1, utf8 } from '../../base/index.ts'
import type { Fields } from '../../base/index.ts'
import type { Auth } from '../auth/auth.ts'
import { sealsOf } from '../format/trust-codec.ts'
import type { SealedSecret } from '../format/trust-codec.ts'
import type { Makers } from '../fuel/makers.ts'
import type { State } from '../keys/state.ts'
import type { Trust } from '../trust/trust.ts'

export interface BoundsContext {
  readonly auth: Auth
  readonly makers: Makers
  readonly state: State
  readonly trust: Trust
}

/** The seals of a command that take effect. The others are no error, because an honest member may name one that has just left. */
export function acceptedSeals({ makers, state }: BoundsContext, fields: Fields): readonly SealedSecret[] {
  const seals = sealsOf(fields)
  if (!state.boundsUnsigned()) return seals
  const isMember = (keys: Uint8Array): boolean =>
    makers.members.some((member) => member.keys !== undefined && equalBytes(member.keys, keys))
  return seals.filter(({ keys, secret }) => secret.length === 0 || isMember(keys))
}

/** Checks the arguments of `trust.issued`. Throws `UserNotFound`, `InvalidArgument`. */
export function checkIssued({ auth, state, trust }: BoundsContext, fields: Fields): void {
  if (!state.boundsUnsigned()) return
  const holder = fields.text('holder')
  const isUser = holder.startsWith('user/') && auth.users.has(latin1(utf8(holder.slice('user/'.length))))
  if (!isUser && !trust.holders.has(holder)) throw new NitroError('UserNotFound', 'the certificate is for no user')
  // Otherwise a member could bind the key to a number that `revokeDevice` does not take, or to another device.
  if (fields.has('key') && (fields.has('device') || fields.count('basis') !== 0))
    throw new NitroError('InvalidArgument', 'a certificate that a key asks for renews no other')
}
