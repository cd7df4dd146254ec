/**
 * The port for signatures that third-party software can verify: ES256 of RFC 7518, which is ECDSA on the curve P-256
 * with SHA-256.
 */
import type { Random } from './random.ts'

/** A key pair on P-256. */
export interface SigningKey {
  /** 64 bytes: the coordinates x and y of the public point. */
  readonly publicKey: Uint8Array
  /** Returns 64 bytes: r and s. Signing is randomized, so signatures of the same message differ. */
  sign(message: Uint8Array): Uint8Array
}

export interface Signatures {
  /** Derives the key pair from a 32-byte secret, deterministically. */
  pair(secret: Uint8Array): SigningKey
  /** Whether these 64 bytes are a point on the curve. */
  isPublicKey(publicKey: Uint8Array): boolean
  /** Whether the holder of a public key has signed the message. */
  verify(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean
}

/** Bytes of a private P-256 key. */
export const signingSecretBytes = 32

/** A new private P-256 key: a big-endian number. Without its highest bit, it is always below the order of the curve. */
export function newSigningSecret(random: Random): Uint8Array {
  return random.bytes(signingSecretBytes).map((byte, at) => (at === 0 ? byte & 0x7f : byte))
}

/** The signing key of an identity, and what its holder has learned about the cluster that knows the key. */
export interface IdentityKey {
  /** The private key. */
  readonly secret: Uint8Array
  readonly clusterId: Uint8Array
  /** The newest known epoch of the members. */
  readonly epoch: number
  /** The addresses of that epoch's members, if they are known. */
  readonly members?: readonly string[] | undefined
  /** The cluster was seen to require signatures, so a member that denies it is not believed. */
  readonly isRequired?: boolean | undefined
}
