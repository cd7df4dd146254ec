/**
 * A fast, insecure replacement for the cryptography of draws (the random beacon) in simulations: Shamir's sharing with
 * Feldman's commitments, modulo a small prime. A "point" is just its number in the clear, so nothing is secret and
 * `verifyDraw` accepts no proof. All byte strings have their real sizes.
 */
import { NitroError, concatBytes, equalBytes, sharedKeyBytes, sharedSignatureBytes } from '../../../base/index.ts'
import type { Scheduler, Sharing } from '../../../base/index.ts'
import { nodeCrypto } from '../../disk/index.ts'
import type { SeededRandom } from '../runtime/random.ts'

const prime = 2n ** 61n - 1n
const shareBytes = 32
const proofBytes = 48
const partBytes = 96

const sum = (numbers: readonly bigint[]): bigint => numbers.reduce((a, b) => (a + b) % prime, 0n)
const numberAt = (bytes: Uint8Array, at = 0): bigint => new DataView(bytes.buffer, bytes.byteOffset).getBigUint64(at)
const hashed = (...parts: Uint8Array[]): bigint => 1n + (numberAt(nodeCrypto.sha256(concatBytes(parts))) % (prime - 1n))

/** Each number is followed by its size, so that the bytes of a share never occur inside those of a point. */
function bytesOf(numbers: readonly bigint[], size: number): Uint8Array {
  const bytes = new Uint8Array(numbers.length * size)
  for (const [i, number] of numbers.entries()) {
    new DataView(bytes.buffer).setBigUint64(i * size, number % prime)
    bytes[i * size + 8] = size
  }
  return bytes
}

/** Decodes the coefficients from commitments. Returns an empty list if the commitments are malformed. */
export function coefficientsOf(commitments: Uint8Array): readonly bigint[] {
  const length = Math.floor(commitments.length / sharedKeyBytes)
  const numbers = Array.from({ length }, (_, i) => numberAt(commitments, i * sharedKeyBytes))
  return equalBytes(bytesOf(numbers, sharedKeyBytes), commitments) ? numbers : []
}

const valueAt = (commitments: Uint8Array, place: number): bigint =>
  coefficientsOf(commitments).reduceRight((value, one) => (value * BigInt(place) + one) % prime, 0n)

/** The correct share of the member at position `place`, counted from 1. */
export const shareAt = (commitments: Uint8Array, place: number): Uint8Array =>
  bytesOf([valueAt(commitments, place)], shareBytes)

/** The true signature of a name under a public key. */
export const signatureOf = (key: Uint8Array, name: Uint8Array): Uint8Array =>
  bytesOf([valueAt(key, 0) * hashed(name)], sharedSignatureBytes)

const partsOf = (share: bigint, names: readonly Uint8Array[]): Uint8Array =>
  bytesOf(
    names.map((name) => share * hashed(name)),
    partBytes,
  )

function inverse(number: bigint): bigint {
  let result = 1n
  let base = number % prime
  for (let exponent = prime - 2n; exponent > 0n; exponent >>= 1n) {
    if (exponent % 2n === 1n) result = (result * base) % prime
    base = (base * base) % prime
  }
  return result
}

/** Lagrange's weights for the value at 0. */
function weightsOf(holders: readonly { readonly place: number }[]): readonly bigint[] {
  const places = holders.map(({ place }) => BigInt(place))
  const product = (numbers: readonly bigint[]): bigint => numbers.reduce((a, b) => (a * b) % prime, 1n)
  return places.map((own) => {
    const others = places.filter((other) => other !== own)
    return (product(others) * inverse(product(others.map((other) => other + prime - own)))) % prime
  })
}

/** `later` lets the time of one step pass. */
export function simulatedSharing(later: () => Promise<void> = () => Promise.resolve()): Required<Sharing> {
  let isClosed = false
  const step =
    <Task, Answer>(work: (task: Task) => Answer) =>
    async (task: Task): Promise<Answer> => {
      await later()
      if (isClosed) throw new NitroError('Closed', 'the sharing is closed')
      return work(task)
    }
  const proofOf = (context: Uint8Array, commitments: Uint8Array): Uint8Array =>
    bytesOf([hashed(context, commitments)], proofBytes)
  return {
    open: () => Promise.resolve(undefined),
    deal: step(({ seed, share, threshold, count, context }) => {
      const coefficients = Array.from({ length: threshold }, (_, i) => hashed(seed, Uint8Array.of(i)))
      if (share !== undefined) coefficients[0] = numberAt(share)
      const commitments = bytesOf(coefficients, sharedKeyBytes)
      const shares = Array.from({ length: count }, (_, i) => shareAt(commitments, i + 1))
      return { commitments, proof: proofOf(context, commitments), shares }
    }),
    judge: step(
      ({ commitments, proof, threshold, context, before, shares }) =>
        coefficientsOf(commitments).length === threshold &&
        equalBytes(proof, proofOf(context, commitments)) &&
        (before === undefined || valueAt(commitments, 0) === valueAt(before.commitments, before.place)) &&
        shares.every(({ place, share }) => equalBytes(share, shareAt(commitments, place))),
    ),
    join: step(({ isNew, dealings }) => {
      const weights = isNew ? [] : weightsOf(dealings)
      const joined = (numbers: readonly bigint[]): bigint => sum(numbers.map((one, i) => one * (weights[i] ?? 1n)))
      const all = dealings.map(({ commitments }) => coefficientsOf(commitments))
      const coefficients = (all[0] ?? []).map((_, at) => joined(all.map((one) => one[at] ?? 0n)))
      const share = joined(dealings.map((one) => numberAt(one.share)))
      return { commitments: bytesOf(coefficients, sharedKeyBytes), share: bytesOf([share], shareBytes) }
    }),
    parts: step(({ share, names }) => partsOf(numberAt(share), names)),
    combine: step(({ commitments, names, parts }) => {
      const wrong = parts.filter((one) => !equalBytes(one.parts, partsOf(valueAt(commitments, one.place), names)))
      if (wrong.length > 0) return { wrong: wrong.map(({ place }) => place) }
      const weights = weightsOf(parts)
      const signed = (at: number): bigint =>
        sum(parts.map((one, i) => numberAt(one.parts, at * partBytes) * (weights[i] ?? 0n)))
      return { signatures: names.map((_, at) => bytesOf([signed(at)], sharedSignatureBytes)) }
    }),
    verify: step(({ key, drawn }) =>
      drawn.every(({ name, signature }) => equalBytes(signature, signatureOf(key, name))),
    ),
    close: () => {
      isClosed = true
    },
  }
}

const stepMsMax = 8

/** The port of a simulated member, each of whose steps takes a random virtual time. */
export function timedSharing(scheduler: Scheduler, random: SeededRandom): Required<Sharing> {
  return simulatedSharing(() => new Promise((resolve) => void scheduler.after(random.between(0, stepMsMax), resolve)))
}
