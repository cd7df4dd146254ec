/**
 * Threshold BLS signing for draws (Boldyreva, 2003), arranged so that combining is cheap.
 *
 * A part (partial signature) is the hashed name times `share / (count! · h)`, where h is the factor applied by cofactor
 * clearing. The combiner multiplies each part by `count!` times its Lagrange coefficient, a product that is a small
 * integer, and clears the cofactor of the sum. For example, with 4 holders and parts from places 1 and 3, the
 * coefficients 3/2 and -1/2 become 36 and -12. The result is the signature, and it is in the group whatever the parts
 * were. Any component outside the group that a Byzantine member adds vanishes, so parts need no subgroup check.
 *
 * One pairing check verifies all signatures of a task, as a random linear combination (Bellare, Garay and Rabin, 1998).
 * Invalid signatures pass with probability 2^-64. If the check fails, the same combination of each holder's parts
 * identifies the faulty holders.
 */
import { normalizeZ } from '@noble/curves/abstract/curve.js'
import { bytesToNumberBE, randomBytes } from '@noble/curves/utils.js'
import { assert, concatBytes, present, sharedKeyBytes } from '../../base/index.ts'
import type { CombineTask, CombineResult, PartsTask, VerifySignaturesTask } from '../../base/index.ts'
import {
  Fr,
  G1,
  cofactorCleared,
  coordinatesBytes,
  hashToG1,
  readCoordinates,
  readScalar,
  verifierOf,
  weightedSum,
  writeCoordinates,
  writeSignature,
} from './curve.ts'
import type { G2, Verifier } from './curve.ts'
import { drawSuite, readPoint } from './encoding.ts'
import { keyAt, productOf, weightsAt } from './polynomial.ts'
import type { Commitments } from './polynomial.ts'
import { LruCache } from './lru-cache.ts'

/**
 * Hashed names are cached, because a member computes its parts and combines them soon after, possibly with other tasks
 * in between.
 */
const namesKept = 512
const keysKept = 2
const weightBytes = 8

export class Signing {
  private readonly known: Commitments
  private readonly hashed = new LruCache(namesKept, (name) => hashToG1(name, drawSuite))
  private readonly verifiers: LruCache<Verifier>

  constructor(known: Commitments) {
    this.known = known
    this.verifiers = new LruCache(keysKept, (key) => verifierOf(this.read(key)[0]))
  }

  parts({ share, count, names }: PartsTask): Uint8Array {
    const secret = present(readScalar(share), 'the share to sign with')
    const scalar = Fr.div(secret, Fr.mul(factorial(count), cofactorCleared))
    return concatBytes(names.map((name) => writeCoordinates(this.hashed.of(name).multiply(scalar))))
  }

  combine({ commitments, count, names, parts }: CombineTask): CombineResult {
    const points = this.read(commitments)
    const places = parts.map(({ place }) => place)
    assert(places.length === points.length && Math.max(...places) <= count, 'parts are of a threshold of holders')
    const scale = factorial(count)
    const weights = weightsAt(places).map((weight) => Fr.mul(weight, scale))

    const rows = parts.map((given) => readParts(given.parts, names.length))
    if (!rows.every((row) => row !== undefined)) return { wrong: places.filter((_, i) => rows[i] === undefined) }
    if (names.length === 0) return { signatures: [] }
    const column = (name: number): G1[] => rows.map((row) => row[name] as G1)
    const signatures = names.map((_, name) => weightedSum(column(name), weights).clearCofactor())

    const random = randomWeights(names.length)
    const hashes = names.map((name) => this.hashed.of(name))
    const hashed = weightedSum(hashes, random)
    if (this.verifiers.of(commitments.subarray(0, sharedKeyBytes))(weightedSum(signatures, random), hashed)) {
      return { signatures: normalizeZ(G1, signatures).map(writeSignature) }
    }
    const sums = rows.map((row) => weightedSum(row, random).clearCofactor().multiplyUnsafe(scale))
    return { wrong: places.filter((place, i) => !verifierOf(keyAt(points, place))(sums[i] as G1, hashed)) }
  }

  /** Each signature must be in the group and in its canonical form, since any other would give its name another value. */
  verify({ key, drawn }: VerifySignaturesTask): boolean {
    if (drawn.length === 0) return true
    const signatures = drawn.map(({ signature }) => readPoint(G1, signature))
    if (!signatures.every((signature) => signature !== undefined)) return false
    const random = randomWeights(drawn.length)
    const hashes = drawn.map(({ name }) => this.hashed.of(name))
    return this.verifiers.of(key)(weightedSum(signatures, random), weightedSum(hashes, random))
  }

  private read(commitments: Uint8Array): [G2, ...G2[]] {
    return present(this.known.read(commitments), 'a commitment of the sharing')
  }
}

function randomWeights(count: number): bigint[] {
  return Array.from({ length: count }, (_, i) => (i === 0 ? 1n : 1n + bytesToNumberBE(randomBytes(weightBytes))))
}

function factorial(count: number): bigint {
  return productOf(Array.from({ length: count }, (_, i) => i + 1))
}

/** Undefined unless the bytes are that many points on the curve. */
function readParts(bytes: Uint8Array, count: number): G1[] | undefined {
  if (bytes.length !== count * coordinatesBytes) return undefined
  const points = Array.from({ length: count }, (_, i) =>
    readCoordinates(bytes.subarray(i * coordinatesBytes, (i + 1) * coordinatesBytes)),
  )
  return points.every((point) => point !== undefined) ? points : undefined
}
