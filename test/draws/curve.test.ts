/**
 * Checks the optimized curve arithmetic of draws against the library's plain functions, and against points crafted by
 * Byzantine members.
 */
import { bls12_381 as bls } from '@noble/curves/bls12-381.js'
import { bytesToNumberBE, numberToBytesBE } from '@noble/curves/utils.js'
import { describe, expect, test } from 'vitest'
import { concatBytes, hex, present, utf8 } from '../../base/index.ts'
import type { VerifyDealingTask } from '../../base/index.ts'
import { Fr, G1, G2, hashToG1, readCoordinates, writeCoordinates, writeSignature } from '../../src/draws/curve.ts'
import { drawSuite } from '../../src/draws/encoding.ts'
import { inThreadSharing } from '../../src/draws/in-thread.ts'
import { LruCache } from '../../src/draws/lru-cache.ts'
import { gather, keyOf, nth, once, seedOf, shareKey, signaturesOf, withParts } from '../compliance/sharing.ts'
import { compressed, identity, isOutsideG2, outsideG1, outsideG2 } from './points.ts'

const sharing = inThreadSharing()
const three = once(() => shareKey(sharing, { threshold: 2, count: 3, dealers: [1] }))
const names = [utf8('a'), utf8('b')]
const honest = once(async () => gather(sharing, await three(), [1, 2], names))

/** Adds a point to the partial signature of each name. */
const adding =
  (...points: G1[]) =>
  (parts: Uint8Array): Uint8Array =>
    concatBytes(
      points.map((point, i) =>
        writeCoordinates(present(readCoordinates(parts.subarray(96 * i, 96 * i + 96)), 'a part').add(point)),
      ),
    )

test('hashes and their bytes are those of the package', () => {
  for (const length of [0, 1, 2, 31, 32, 64, 65, 1024]) {
    const message = new Uint8Array(length).fill(length)
    expect(writeSignature(hashToG1(message, drawSuite))).toEqual(bls.shortSignatures.hash(message).toBytes())
  }
})

test('combined parts are the plain signature by the secret that the shares stand for', async () => {
  const [one = 0n, two = 0n] = (await three()).map(({ share }) => bytesToNumberBE(share))
  const secret = Fr.toBytes(Fr.sub(Fr.add(one, one), two))
  const plain = names.map((name) => bls.shortSignatures.sign(bls.shortSignatures.hash(name), secret).toHex())
  expect(await signaturesOf(sharing, await honest())).toEqual(plain)
})

describe('false parts', () => {
  const lie = G1.BASE

  test('what is added from outside the group changes no signature, and does not hide a lie', async () => {
    const good = await honest()
    const [ofOrderThree, other] = [outsideG1(0n), outsideG1(4n)]
    expect([ofOrderThree, other].map((point) => point.isTorsionFree())).toEqual([false, false])
    const odd = withParts(good, 2, adding(ofOrderThree, other))
    expect(await signaturesOf(sharing, odd)).toEqual(await signaturesOf(sharing, good))
    expect(await sharing.combine(withParts(good, 2, adding(other, other.add(lie))))).toEqual({ wrong: [2] })
  })

  test('lies that cancel in the sum of all names are found', async () => {
    expect(await sharing.combine(withParts(await honest(), 1, adding(lie, lie.negate())))).toEqual({ wrong: [1] })
  })

  test('two places whose lies cancel give the right signatures, and are both named if one lie is left', async () => {
    // The Lagrange coefficients of shares 1 and 2 are 2 and -1.
    const first = withParts(await honest(), 1, adding(lie, lie))
    const cancelled = withParts(first, 2, adding(lie.double(), lie.double()))
    expect(await signaturesOf(sharing, cancelled)).toEqual(await signaturesOf(sharing, await honest()))
    expect(await sharing.combine(withParts(first, 2, adding(lie.double(), lie)))).toEqual({ wrong: [1, 2] })
  })

  test('a part that makes the signature the identity, or is nothing inside the group, is found', async () => {
    const one = await gather(sharing, await three(), [1, 2], [utf8('a')])
    const twice = present(readCoordinates(nth(one.parts, 1).parts), 'a part').double()
    for (const point of [twice, outsideG1(4n)]) {
      expect(await sharing.combine(withParts(one, 2, () => writeCoordinates(point)))).toEqual({ wrong: [2] })
    }
  })

  test('a coordinate that is not below the prime is false', async () => {
    const raised = (parts: Uint8Array): Uint8Array =>
      concatBytes([numberToBytesBE(bytesToNumberBE(parts.subarray(0, 48)) + G1.Fp.ORDER, 48), parts.subarray(48)])
    expect(await sharing.combine(withParts(await honest(), 2, raised))).toEqual({ wrong: [2] })
  })

  test('too few places, one twice, or one that is none are our own mistake', async () => {
    const good = await honest()
    const { parts } = nth(good.parts, 1)
    for (const places of [[1], [1, 1], [0, 1], [1, 4]]) {
      const task = { ...good, parts: places.map((place) => ({ place, parts })) }
      await expect(sharing.combine(task)).rejects.toThrow('assertion failed')
    }
  })
})

describe('false dealings', () => {
  const context = utf8('here')
  const tag = 'NITROSTATE-V01-DEALING-with-BLS12381G1_XMD:SHA-256_SSWU_RO_'
  const two = G2.BASE.double().toBytes()

  /** A dealing of the secret 1, whose proof is the hash itself. */
  function ofOne(second: Uint8Array, change: Partial<VerifyDealingTask> = {}, prove = compressed): Promise<boolean> {
    const commitments = concatBytes([G2.BASE.toBytes(), second])
    const proof = prove(hashToG1(concatBytes([utf8('4 here'), commitments]), tag))
    return sharing.judge({ commitments, proof, threshold: 2, context, before: undefined, shares: [], ...change })
  }

  test('a commitment outside the group or at the identity is false, though the proof is good', async () => {
    expect(isOutsideG2()).toBe(true)
    expect([await ofOne(two), await ofOne(outsideG2), await ofOne(identity(96))]).toEqual([true, false, false])
  })

  test('a proof outside the group is false, and so is the identity as the proof of the identity', async () => {
    expect(await ofOne(two, {}, (proof) => compressed(proof.add(outsideG1(4n))))).toBe(false)
    expect(await ofOne(two, { commitments: concatBytes([identity(96), two]), proof: identity(48) })).toBe(false)
  })

  test('a share is false if the order was added to it, and at what is no place', async () => {
    const at = (place: number, share: bigint) => ofOne(two, { shares: [{ place, share: numberToBytesBE(share, 32) }] })
    expect(await at(1, 3n)).toBe(true)
    expect([await at(1, 3n + Fr.ORDER), await at(0, 1n), await at(0.5, 2n)]).toEqual([false, false, false])
  })

  test('a dealer that deals again is false at what is no place, and beside what are no commitments', async () => {
    const commitments = concatBytes([G2.BASE.toBytes(), two])
    expect(await ofOne(two, { before: { commitments, place: 0 } })).toBe(false)
    expect(await ofOne(two, { before: { commitments: outsideG2, place: 1 } })).toBe(false)
  })

  test("the proof of a dealing is no draw's signature, and one seed deals another key in another context", async () => {
    const task = { seed: seedOf(1), share: undefined, threshold: 1, count: 1, context }
    const { commitments, proof, shares } = await sharing.deal(task)
    const holders = [{ commitments, share: nth(shares, 1) }]
    const claim = concatBytes([utf8('4 here'), commitments])
    expect(await signaturesOf(sharing, await gather(sharing, holders, [1], [claim]))).not.toEqual([hex(proof)])
    expect((await sharing.deal({ ...task, context: utf8('there') })).commitments).not.toEqual(keyOf(holders))
  })
})

test('of recent results, the one that was used longest ago is computed again', () => {
  const computed: unknown[] = []
  const recent = new LruCache(2, ([byte]) => computed.push(byte))
  for (const byte of [1, 2, 1, 3, 1, 2]) recent.of(Uint8Array.of(byte))
  expect(computed).toEqual([1, 2, 3, 2])
})
