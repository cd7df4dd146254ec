/**
 * The port for signatures that third-party software can verify: ES256 of RFC 7518, which is ECDSA on the curve P-256
 * with SHA-256.
 */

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
