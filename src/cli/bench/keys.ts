/** Generates keys and values for `nitrostate bench`. A key is a prefix and a decimal number of a fixed width. */
import { NitroError, below, emptyBytes, type Random } from '../../../base/index.ts'

/** Describes the keys of a benchmark. */
export interface KeyOptions {
  readonly prefix: Uint8Array
  /** Bytes of each key after the prefix. */
  readonly keySize: number
  /** How many different keys. */
  readonly keySpace: number
  /** Whether the keys are used in order instead of at random. */
  readonly sequential: boolean
}

/**
 * Returns a function that maps a request's sequence number to its key. Throws `InvalidArgument` if the keys do not fit
 * in `keySize`.
 */
export function keySource(options: KeyOptions, random: Random): (sequence: number) => Uint8Array {
  const { prefix, keySize, keySpace, sequential } = options
  if (String(keySpace - 1).length > keySize) {
    throw new NitroError('InvalidArgument', `${keySpace} different keys do not fit in --key-size ${keySize}`)
  }
  return (sequence) => numberedKey(sequential ? sequence % keySpace : below(random, keySpace), keySize, prefix)
}

/** Random letters and digits, so that values are readable. */
export function readableValue(size: number, random: Random): Uint8Array {
  return random.bytes(size).map((byte) => alphabet.charCodeAt(byte % alphabet.length))
}

const alphabet = 'abcdefghijklmnopqrstuvwxyz0123456789'

/** The prefix, and a number as `size` decimal digits with leading zeros. */
export function numberedKey(number: number, size: number, prefix: Uint8Array = emptyBytes): Uint8Array {
  const key = new Uint8Array(prefix.length + size)
  key.set(prefix)
  let rest = number
  for (let at = key.length - 1; at >= prefix.length; at--) {
    key[at] = 48 + (rest % 10)
    rest = Math.floor(rest / 10)
  }
  return key
}
