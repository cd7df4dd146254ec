/**
 * Arguments and results of the trust program's methods for the keys with which users sign commands. Keys are the
 * coordinates x and y of a P-256 point. Arguments are canonical maps.
 *
 *   addKey, removeKey   user, key
 *   redeem              number, key, isDevice; in a frame that the key of the invite has signed
 *   allowAuthority      lets members replace or rotate the authority once, although signatures are required
 *   invites             a query -> list of invites
 *   review              a query, see `trust-review-codec.ts`
 */
import { ByteWriter, Fields, encodeValue } from '../../base/index.ts'
import type { Value } from '../../base/index.ts'
import { kindOf, trustFields } from './trust-codec.ts'
import type { InviteKind } from './trust-codec.ts'

/** Bytes of a user's public key. */
export const userKeyBytes = 64

/** Arguments of trust.addKey and trust.removeKey. */
export interface UserKeyArgs {
  readonly user: string
  readonly key: Uint8Array
  /** For trust.addKey with flag 17: the device with certificates that has the key. */
  readonly device?: number
  /** For trust.addKey with flag 18: the auth revision at which a member has checked the user's credential. */
  readonly authRevision?: number
}

/** Arguments of trust.redeem. */
export interface RedeemArgs {
  readonly number: number
  /** The key that the invited user gets. */
  readonly key: Uint8Array
  /** Whether the key may also log in as a device. */
  readonly isDevice: boolean
}

/** Arguments of these methods as bytes. */
export function encodeKeyArgs(args: UserKeyArgs | RedeemArgs | Record<string, never>): Uint8Array {
  return encodeValue(args as unknown as Value)
}

/** What a user signs to get a certificate for `publicKey`, which is DER. */
export function certificateRequestText(request: UserKeyArgs & { readonly publicKey: Uint8Array }): Uint8Array {
  const writer = new ByteWriter(256)
  writer.string('nitrostate certificate request 1')
  writer.string(request.user)
  writer.blob(request.key)
  writer.blob(request.publicKey)
  return writer.take()
}

const inviteStates = ['open', 'used up', 'expired', 'revoked'] as const

/** An item of the answer to the query `invites`. */
export interface ListedInvite {
  readonly number: number
  readonly kind: InviteKind
  readonly name: string
  readonly uses: number
  readonly used: number
  readonly state: (typeof inviteStates)[number]
}

/** Throws `MalformedFrame`. */
function listedInviteOf(value: unknown): ListedInvite {
  const fields = new Fields(value, 'an invite')
  return {
    number: fields.count('number'),
    kind: kindOf(fields),
    name: fields.text('name'),
    uses: fields.count('uses'),
    used: fields.count('used'),
    state: fields.oneOf('state', inviteStates),
  }
}

/** The payload of the query `invites`. */
export function decodeInvites(payload: Uint8Array): readonly ListedInvite[] {
  return trustFields(payload).list('invites', listedInviteOf)
}
