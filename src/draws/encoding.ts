/** What those who sign and those who verify agree on: the suite, and the bytes of a point. */
import { isBytes } from '@noble/curves/utils.js'
import { equalBytes, fromHex } from '../../base/index.ts'

/** The basic scheme with short signatures of the IETF's draft on BLS signatures. Any library for it verifies a draw. */
export const drawSuite = 'BLS_SIG_BLS12381G1_XMD:SHA-256_SSWU_RO_NUL_'

interface Group<Point> {
  fromBytes(bytes: Uint8Array): Point
}

/**
 * The point of these bytes if it is in the group, which the identity is, too. A point has one form only: with a second
 * one, a signature would have two hashes, and a name two values.
 */
export function readPoint<Point extends { toBytes(): Uint8Array }>(
  group: Group<Point>,
  bytes: Uint8Array,
): Point | undefined {
  try {
    const point = group.fromBytes(bytes)
    return equalBytes(point.toBytes(), bytes) ? point : undefined
  } catch {
    return undefined
  }
}

/**
 * Bytes as they are, or those of hexadecimal text; undefined for anything else. Text from a file may have white space
 * around it, which for `trim` includes a byte order mark.
 */
export function bytesOf(given: unknown): Uint8Array | undefined {
  if (typeof given === 'string') return fromHex(given.trim())
  return isBytes(given) ? given : undefined
}
