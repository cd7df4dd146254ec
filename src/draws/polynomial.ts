/**
 * Polynomial arithmetic for verifiable secret sharing (Feldman, 1987): evaluation, Lagrange coefficients and
 * commitments. Coefficients are ordered lowest power first. A holder's `place` is the x at which its share is
 * evaluated.
 *
 * For example, f(x) = 5 + 2x shares the secret 5 with threshold 2. Places 1 and 2 hold 7 and 9, and their Lagrange
 * coefficients are 2 and -1, so 2 · 7 - 9 recovers 5.
 */
import { assert, sharedKeyBytes } from '../../base/index.ts'
import { Fr, G2 } from './curve.ts'
import { readPoint } from './encoding.ts'
import { LruCache } from './lru-cache.ts'

export function valueAt(coefficients: readonly bigint[], place: number): bigint {
  return coefficients.reduceRight((sum, coefficient) => Fr.add(Fr.mul(sum, BigInt(place)), coefficient), 0n)
}

/** The public key of the share at a place. */
export function keyAt(commitments: readonly G2[], place: number): G2 {
  return commitments.reduceRight((sum, commitment) => sum.multiplyUnsafe(BigInt(place)).add(commitment))
}

/** Places start at 1, because the value at 0 is the secret. */
export function isPlace(place: number): boolean {
  return Number.isSafeInteger(place) && place >= 1
}

/** Lagrange's weights: the values at these places, each times its weight, add up to the value at 0. */
export function weightsAt(places: readonly number[]): bigint[] {
  assert(places.every(isPlace) && new Set(places).size === places.length, 'places are different, and count from 1')
  return places.map((place) => {
    const others = places.filter((other) => other !== place)
    return Fr.div(productOf(others), productOf(others.map((other) => other - place)))
  })
}

export function productOf(factors: readonly number[]): bigint {
  return factors.reduce((product, factor) => Fr.mul(product, Fr.create(BigInt(factor))), 1n)
}

/** Enough for the dealings of 31 holders, which are decoded once for verification and again for combining. */
const commitmentsKept = 512

/** Decodes commitments. Each needs a square root and a subgroup check, so recent ones are cached. */
export class Commitments {
  private readonly points = new LruCache(commitmentsKept, (bytes) => readPoint(G2, bytes))

  /** At least one point; undefined if the bytes are anything else. */
  read(bytes: Uint8Array): [G2, ...G2[]] | undefined {
    if (bytes.length === 0 || bytes.length % sharedKeyBytes !== 0) return undefined
    const points: G2[] = []
    for (let at = 0; at < bytes.length; at += sharedKeyBytes) {
      const point = this.points.of(bytes.subarray(at, at + sharedKeyBytes))
      if (point === undefined) return undefined
      points.push(point)
    }
    return points as [G2, ...G2[]]
  }
}
