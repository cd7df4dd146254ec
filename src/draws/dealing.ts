/**
 * Distributed key generation and resharing for the threshold key of draws (the random beacon).
 *
 * A new key is the sum of the dealers' polynomials (Pedersen, 1991). To reshare a key, each dealer deals its own share,
 * and the sum is weighted so that the secret stays the same (Desmedt and Jajodia, 1997).
 */
import { assert, concatBytes, present, sharedKeyBytes, utf8 } from '../../base/index.ts'
import type { DealTask, Dealing, JoinTask, JoinResult, VerifyDealingTask } from '../../base/index.ts'
import { Fr, G1, hashToG1, hashToScalar, keyOf, readScalar, verifierOf, weightedSum, writeSignature } from './curve.ts'
import type { G2 } from './curve.ts'
import { readPoint } from './encoding.ts'
import { isPlace, keyAt, valueAt, weightsAt } from './polynomial.ts'
import type { Commitments } from './polynomial.ts'

const coefficientTag = 'NITROSTATE-V01-COEFFICIENT'
/**
 * Must differ from the tag of draws: when resharing, a dealer signs with its share, and that must never be usable as a
 * partial signature of a draw.
 */
const proofTag = 'NITROSTATE-V01-DEALING-with-BLS12381G1_XMD:SHA-256_SSWU_RO_'

const seedBytes = 32

export function deal({ seed, share, threshold, count, context }: DealTask): Dealing {
  assert(seed.length === seedBytes, 'a seed has 32 bytes')
  assert(isPlace(threshold) && isPlace(count) && threshold <= count, 'a threshold is from 1 to the count')
  // Hash the whole task, so that two dealings from one seed reveal nothing about each other.
  const secret = concatBytes([seed, share ?? new Uint8Array(Fr.BYTES), context])
  const coefficients = Array.from({ length: threshold }, (_, power) =>
    power === 0 && share !== undefined
      ? present(readScalar(share), 'the share to deal')
      : hashToScalar(concatBytes([utf8(`${threshold} ${count} ${power} `), secret]), coefficientTag),
  )
  const commitments = concatBytes(coefficients.map((coefficient) => keyOf(coefficient).toBytes()))
  return {
    commitments,
    proof: writeSignature(claimOf(commitments, context).multiply(valueAt(coefficients, 0))),
    shares: Array.from({ length: count }, (_, i) => Fr.toBytes(valueAt(coefficients, i + 1))),
  }
}

/** The message that a dealer signs to prove that it knows the secret that it deals. */
function claimOf(commitments: Uint8Array, context: Uint8Array): G1 {
  return hashToG1(concatBytes([utf8(`${context.length} `), context, commitments]), proofTag)
}

export function verifyDealing(task: VerifyDealingTask, known: Commitments): boolean {
  const { commitments, before } = task
  if (commitments.length !== task.threshold * sharedKeyBytes) return false
  const points = known.read(commitments)
  if (points === undefined || points.some((point) => point.is0())) return false
  const [dealt] = points
  if (before !== undefined) {
    const old = known.read(before.commitments)
    if (old === undefined || !isPlace(before.place) || !keyAt(old, before.place).equals(dealt)) return false
  }
  if (!task.shares.every(({ place, share }) => isValidShare(points, place, share))) return false
  const proof = readPoint(G1, task.proof)
  return proof !== undefined && verifierOf(dealt)(proof, claimOf(commitments, task.context))
}

function isValidShare(commitments: readonly G2[], place: number, share: Uint8Array): boolean {
  const scalar = readScalar(share)
  return scalar !== undefined && isPlace(place) && keyOf(scalar).equals(keyAt(commitments, place))
}

export function join({ isNew, dealings }: JoinTask, known: Commitments): JoinResult {
  const weights = isNew ? dealings.map(() => 1n) : weightsAt(dealings.map(({ place }) => place))
  const rows = dealings.map(({ commitments }) => present(known.read(commitments), 'a good commitment'))
  const first = present(rows[0], 'a dealing')
  assert(
    rows.every((row) => row.length === first.length),
    'dealings have one threshold',
  )
  const column = (power: number): G2[] => rows.map((row) => row[power] as G2)
  const terms = dealings.map(({ share }, i) => Fr.mul(present(readScalar(share), 'a good share'), weights[i] as bigint))
  return {
    commitments: concatBytes(first.map((_, power) => weightedSum(column(power), weights).toBytes())),
    share: Fr.toBytes(terms.reduce((sum, term) => Fr.add(sum, term))),
  }
}
