/** The port for members' key pairs (signing and public-key encryption), symmetric encryption and key derivation. */

/** Two key pairs derived from one seed: one for signing and one for public-key encryption. */
export interface KeyPair {
  /** 64 bytes: the public Ed25519 key, then the public X25519 key. */
  readonly publicKeys: Uint8Array
  /** The Ed25519 signature of a message, 64 bytes. */
  sign(message: Uint8Array): Uint8Array
  /**
   * Decrypts the output of {@link Keys.seal}. Returns undefined if it was sealed for other keys or has been modified.
   */
  open(sealed: Uint8Array): Uint8Array | undefined
}

export interface Keys {
  /** Derives the key pairs from a 32-byte seed, deterministically. */
  pair(seed: Uint8Array): KeyPair
  /** Whether the holder of these public keys has signed the message. */
  verify(publicKeys: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean
  /**
   * Encrypts so that only the holder of these public keys can decrypt. `once` must be 32 fresh random bytes that are
   * used for nothing else.
   */
  seal(publicKeys: Uint8Array, message: Uint8Array, once: Uint8Array): Uint8Array
  /** Encrypts with a secret of 32 bytes. Equal messages give equal bytes. */
  encrypt(secret: Uint8Array, message: Uint8Array): Uint8Array
  /** The inverse of `encrypt`. Returns undefined if the secret is wrong or the bytes have been modified. */
  decrypt(secret: Uint8Array, encrypted: Uint8Array): Uint8Array | undefined
  /** Derives a 32-byte key for one purpose. It reveals neither the secret nor the keys for other purposes. */
  derive(secret: Uint8Array, purpose: string): Uint8Array
}
