/**
 * The port for hashing passwords and authenticating tokens. These functions are deliberately slow or need keys, so they
 * are never called while the log is applied.
 */

/** The amount of work for deriving a key with scrypt (RFC 7914). */
export interface ScryptCost {
  /** The base-2 logarithm of N. */
  readonly logN: number
  readonly r: number
  readonly p: number
}

/** Password hashing and message authentication. */
export interface Secrets {
  /** 32 bytes derived from a password and a salt by scrypt. */
  derive(password: string, salt: Uint8Array, cost: ScryptCost): Promise<Uint8Array>
  /** HMAC-SHA-256 (RFC 2104): 32 bytes. */
  mac(key: Uint8Array, data: Uint8Array): Uint8Array
  /** How many derivations may run at once and still leave the process enough capacity for its other work. Default: one. */
  readonly atOnce?: number
}
