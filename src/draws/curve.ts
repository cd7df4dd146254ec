/**
 * BLS12-381 operations for the threshold signatures behind draws (the random beacon): encoding of points and scalars,
 * hashing to the curve, and pairing.
 *
 * `@noble/curves` repeats its subgroup check whenever it hashes, encodes or pairs a point, which often costs more than
 * the operation itself. Here the check runs once, when bytes are decoded. All arithmetic is the package's.
 */
import { mulAddUnsafe } from '@noble/curves/abstract/curve.js'
import { hash_to_field, isogenyMap, mapToCurveSimpleSWU } from '@noble/curves/abstract/hash-to-curve.js'
import { bls12_381 as bls } from '@noble/curves/bls12-381.js'
import { bytesToNumberBE } from '@noble/curves/utils.js'
import { concatBytes, present } from '../../base/index.ts'
import { isogenous, isogeny } from './isogeny.ts'

/** The group of signatures, partial signatures and hashed names. */
export const G1 = bls.G1.Point
export type G1 = typeof G1.BASE
/** Keys and commitments. */
export const G2 = bls.G2.Point
export type G2 = typeof G2.BASE

const { Fp, Fp12 } = bls.fields
/** The scalars: secrets, shares and weights. */
export const { Fr } = bls.fields

/** What `clearCofactor` multiplies a point of G1's curve by (RFC 9380, section 8.8.1). */
export const cofactorCleared = 0xd201000000010001n

/**
 * A copy of the generator. The package precomputes tables for its own on first use, which takes longer than a few
 * dealings.
 */
const generator = G2.fromAffine(G2.BASE.toAffine())

/** The public key of a secret that is not 0, in constant time. */
export function keyOf(secret: bigint): G2 {
  return generator.multiply(secret)
}

/** The scalar of 32 bytes; undefined for 0, and for a number that is not below the order. */
export function readScalar(bytes: Uint8Array): bigint | undefined {
  if (bytes.length !== Fr.BYTES) return undefined
  const scalar = bytesToNumberBE(bytes)
  return Fr.isValidNot0(scalar) ? scalar : undefined
}

/** Bytes of both coordinates of a point on G1's curve. */
export const coordinatesBytes = 2 * Fp.BYTES

/** Encodes a point uncompressed, so that decoding needs no square root. */
export function writeCoordinates(point: G1): Uint8Array {
  const { x, y } = point.toAffine()
  return concatBytes([Fp.toBytes(x), Fp.toBytes(y)])
}

/** The point with these coordinates, if it is on the curve. It may lie outside the group. */
export function readCoordinates(bytes: Uint8Array): G1 | undefined {
  const x = bytesToNumberBE(bytes.subarray(0, Fp.BYTES))
  const y = bytesToNumberBE(bytes.subarray(Fp.BYTES))
  const isOnCurve = Fp.isValid(x) && Fp.isValid(y) && Fp.eql(Fp.sqr(y), Fp.add(Fp.mul(Fp.sqr(x), x), G1.CURVE().b))
  return isOnCurve ? G1.fromAffine({ x, y }) : undefined
}

/**
 * The usual 48 bytes of a point that is known to be in the group, and not the identity: x, with flags in its highest
 * bits.
 */
export function writeSignature(point: G1): Uint8Array {
  const compressed = 0x80
  const greaterY = 0x20
  const { x, y } = point.toAffine()
  const bytes = Fp.toBytes(x)
  bytes[0] = present(bytes[0], 'a byte') | compressed | (y > Fp.neg(y) ? greaterY : 0)
  return bytes
}

const toIsogenous = mapToCurveSimpleSWU(Fp, isogenous)
const fromIsogenous = isogenyMap(Fp, isogeny)
const hashing = bls.G1.defaults

/**
 * `hash_to_curve` of RFC 9380 in the suite BLS12381G1_XMD:SHA-256_SSWU_RO_, with `tag` as the domain separation tag.
 */
export function hashToG1(message: Uint8Array, tag: string): G1 {
  let sum = G1.ZERO
  for (const [element] of hash_to_field(message, 2, { ...hashing, DST: tag })) {
    const { x, y } = toIsogenous(present(element, 'an element of the field'))
    sum = sum.add(G1.fromAffine(fromIsogenous(x, y)))
  }
  return sum.clearCofactor()
}

/** A scalar that looks random to all who don't know the message. */
export function hashToScalar(message: Uint8Array, tag: string): bigint {
  return bls.G1.hashToScalar(message, { DST: tag })
}

/**
 * Multi-scalar multiplication. Not constant-time, so the weights must not be secret. Fast if the weights or their
 * negatives are small.
 */
export function weightedSum<Point extends G1 | G2>(points: readonly Point[], weights: readonly bigint[]): Point {
  const isNegative = weights.map((weight) => weight > Fr.neg(weight))
  const signed = points.map((point, i) => (isNegative[i] ? point.negate() : point))
  const sizes = weights.map((weight, i) => (isNegative[i] ? Fr.neg(weight) : weight))
  return (
    points[0] instanceof G1 ? mulAddUnsafe(G1, signed as G1[], sizes) : mulAddUnsafe(G2, signed as G2[], sizes)
  ) as Point
}

const { calcPairingPrecomputes: linesOf } = bls.utils
const generatorLines = linesOf(generator.negate())

/** Whether a point is `hashed` times the secret of a key. Both must be in the group. */
export type Verifier = (signature: G1, hashed: G1) => boolean

/** The part of the pairing that depends on the key alone is done once. */
export function verifierOf(key: G2): Verifier {
  if (key.is0()) return (signature) => signature.is0()
  const lines = linesOf(key)
  return (signature, hashed) => {
    if (signature.is0() || hashed.is0()) return signature.is0() && hashed.is0()
    const s = signature.toAffine()
    const h = hashed.toAffine()
    const product = bls.millerLoopBatch([
      [generatorLines, s.x, s.y],
      [lines, h.x, h.y],
    ])
    return Fp12.eql(Fp12.finalExponentiate(product), Fp12.ONE)
  }
}
