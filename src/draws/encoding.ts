/**
 * The BLS cipher suite of draws (the random beacon) and the strict decoding of curve points, shared by signers and
 * verifiers.
 */
import { isBytes } from '@noble/curves/utils.js'
import { equalBytes, fromHex } from '../../base/index.ts'

/** The basic scheme with short signatures of the IETF's draft on BLS signatures. Any library for it verifies a draw. */
export const drawSuite = 'BLS_SIG_BLS12381G1_XMD:SHA-256_SSWU_RO_NUL_'

interface Group<Point> {
  fromBytes(bytes: Uint8Array): Point
}

/**
 * Decodes a point of the group, which includes the identity; returns undefined otherwise. Only the canonical encoding
 * is accepted. A second encoding would give one signature two hashes, and so one name two values.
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
 * Accepts bytes or hexadecimal text, and returns undefined for anything else. Text from a file may be surrounded by
 * white space, which for `trim` includes a byte order mark.
 */
export function bytesOf(given: unknown): Uint8Array | undefined {
  if (typeof given === 'string') return fromHex(given.trim())
  return isBytes(given) ? given : undefined
}
