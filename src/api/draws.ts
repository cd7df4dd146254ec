/** Draws: random values that are the same for everybody, that no single member can predict or steer, and that anybody can check. */
import type { RequestOptions } from './engine.ts'
import type { BytesLike } from './store.ts'

/** What was drawn for a name. */
export interface Draw {
  /** 32 bytes: the SHA-256 of the signature. */
  readonly value: Uint8Array
  /** 144 bytes: the BLS signature of the name (48), then the public key that it belongs to (96). */
  readonly proof: Uint8Array
}

/** The draws of a cluster. Its members need the package `@noble/curves`; `verifyDraw` of `nitrostate/draws` checks a draw offline. */
export interface Draws {
  /**
   * Draws the value of a name, or gives the one that was drawn before. It needs write permission on the key of that name.
   * Throws `InvalidArgument` for an empty name or one above 1,024 bytes, `LimitExceeded` for a new name after 1,000,000, and
   * `Unavailable` if too few holders of the key have answered by the deadline. To ask again is always safe.
   */
  draw(name: BytesLike, options?: RequestOptions): Promise<Draw>
  /**
   * The public key of the next draw, as 192 hexadecimal digits; it is made if there is none. It stays when members change.
   * Throws `Unavailable` if it can't be made by the deadline.
   */
  key(options?: RequestOptions): Promise<string>
}
