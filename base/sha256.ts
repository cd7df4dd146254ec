/** SHA-256 in JavaScript, for the pure folders, which have no ports. Hot paths use the `Crypto` port. */
import { sha256 } from '@noble/hashes/sha2.js'

/** The 32 bytes of the hash. */
export function portableSha256(data: Uint8Array): Uint8Array {
  return sha256(data)
}
