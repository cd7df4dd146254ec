/**
 * The stored form of a password, which a member makes, or a client that signs:
 *
 *   u8 format 1, u8 log2 of N, u8 r, u8 p, 16 bytes salt, 32 bytes scrypt(password, salt)
 *   u8 format 2, a hash of bcrypt as text; only from a snapshot of etcd, until the password is changed
 *   u8 format 3; the password was revoked, and none is right until it is changed
 *
 * The cost parameters are those of OWASP's password storage cheat sheet for 16 MiB of memory. Each credential includes
 * them, so they can change.
 */
import { NitroError, concatBytes } from '../../base/index.ts'
import type { ScryptCost } from '../../base/index.ts'

/** The first byte of a credential. */
export const credentialFormats = { scrypt: 1, bcrypt: 2, revoked: 3 } as const
/** Bytes of the random salt. */
export const passwordSaltBytes = 16
/** Bytes of the derived hash. */
export const passwordHashBytes = 32
/** The cost of new credentials. */
export const passwordCost: ScryptCost = { logN: 14, r: 8, p: 5 }
/** Longest password, in characters. A longer password would only cost time. */
const passwordLengthMax = 1_024

/** `hash` was derived at {@link passwordCost}. */
export function encodeCredential(salt: Uint8Array, hash: Uint8Array): Uint8Array {
  const { logN, r, p } = passwordCost
  return concatBytes([Uint8Array.of(credentialFormats.scrypt, logN, r, p), salt, hash])
}

/** Throws `InvalidArgument`. */
export function checkPasswordLength({ length }: string): void {
  if (length <= passwordLengthMax) return
  throw new NitroError('InvalidArgument', `a password of ${length} characters; at most ${passwordLengthMax}`)
}
