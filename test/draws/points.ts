/**
 * Invalid BLS12-381 inputs for tests: points on the curves but outside their subgroups, and encodings that the curve
 * library refuses to produce.
 */
import { bls12_381 as bls } from '@noble/curves/bls12-381.js'
import { numberToBytesBE } from '@noble/curves/utils.js'
import { concatBytes, present } from '../../base/index.ts'

const { Fp, Fp2, Fr } = bls.fields
const [G1, G2] = [bls.G1.Point, bls.G2.Point]
type G1 = typeof G1.BASE

/** A point of G1's curve of which the order divides the cofactor. */
export function outsideG1(x: bigint): G1 {
  const point = G1.fromAffine({ x, y: Fp.sqrt(Fp.add(Fp.pow(x, 3n), 4n)) })
  return point.multiplyUnsafe(Fr.ORDER - 1n).add(point)
}

function flagged(x: Uint8Array, isGreater: boolean): Uint8Array {
  x[0] = present(x[0], 'a byte') | (isGreater ? 0xa0 : 0x80)
  return x
}

/** The compressed encoding of any point, with `more` added to x. */
export function compressed(point: G1, more = 0n): Uint8Array {
  const { x, y } = point.toAffine()
  return flagged(numberToBytesBE(x + more, 48), 2n * y > Fp.ORDER)
}

/** The compressed encoding of the point with x = 2 on G2's curve. */
export const outsideG2 = flagged(concatBytes([Fp.toBytes(0n), Fp.toBytes(2n)]), false)

/** Whether `outsideG2` is really outside the subgroup. Throws if it is not on the curve. */
export function isOutsideG2(): boolean {
  const x = Fp2.fromBigTuple([2n, 0n])
  return !G2.fromAffine({ x, y: Fp2.sqrt(Fp2.add(Fp2.pow(x, 3n), G2.CURVE().b)) }).isTorsionFree()
}

export const identity = (length: number): Uint8Array => Uint8Array.from({ length }, (_, i) => (i === 0 ? 0xc0 : 0))
