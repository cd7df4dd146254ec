/**
 * The port for hash functions and checksums. Hot paths use the runtime's native implementation; pure tests use one in
 * JavaScript.
 */

export interface Sha256 {
  update(data: Uint8Array): void
  /** Ends the computation and returns the 32 bytes of the hash. */
  digest(): Uint8Array
}

/** Hash functions. All are synchronous and deterministic. */
export interface Crypto {
  sha256(data: Uint8Array): Uint8Array
  createSha256(): Sha256
  /** CRC-32 (IEEE 802.3) of `data`, continuing from `seed`. */
  crc32(data: Uint8Array, seed?: number): number
}
