import { bls12_381 as bls } from '@noble/curves/bls12-381.js'
import { sha256 } from '@noble/hashes/sha2.js'
import { describe, expect, test } from 'vitest'
import { concatBytes, hex, present, utf8 } from '../../base/index.ts'
import { keyOfProof, pick, verifyBeacon, verifyDraw } from '../../src/draws/index.ts'
import { flipped } from '../compliance/sharing.ts'
import { compressed, identity, outsideG1, outsideG2 } from './points.ts'

/** Invalid arguments that an untyped caller might pass. */
const junk = [undefined, null, 7, '', 'zz', 'abc', {}, [], new Uint8Array(3)] as never[]

/** With so small a secret, signing takes no time. */
const signed = (name: string) => bls.shortSignatures.hash(utf8(name)).double()
const keyBytes = bls.G2.Point.BASE.double().toBytes()
const key = hex(keyBytes)
const drawOf = (signature: Uint8Array, by: Uint8Array = keyBytes) => ({
  value: sha256(signature),
  proof: concatBytes([signature, by]),
})

describe('verifyDraw', () => {
  const name = 'lotería/7'
  const signature = signed(name)
  const draw = drawOf(signature.toBytes())

  test('accepts a draw as bytes and as hexadecimal text', () => {
    expect(verifyDraw(key, name, draw)).toBe(true)
    expect(verifyDraw(key.toUpperCase(), utf8(name), { value: hex(draw.value), proof: hex(draw.proof) })).toBe(true)
  })

  test('takes hexadecimal text as a file has it, but a name only as it is', () => {
    const filed = (bytes: Uint8Array): string => `\uFEFF ${hex(bytes).toUpperCase()}\r\n`
    const shown = { value: filed(draw.value), proof: filed(draw.proof) }
    expect(verifyDraw(filed(keyBytes), name, shown)).toBe(true)
    expect([keyOfProof(shown.proof), pick(shown.value, 1000)]).toEqual([key, pick(draw.value, 1000)])
    expect(verifyDraw(key, `${name}\n`, draw)).toBe(false)
  })

  test('refuses another name, another key, and a changed bit in value, signature or key', () => {
    const other = bls.G2.Point.BASE.toBytes()
    expect(verifyDraw(key, 'lotería/8', draw)).toBe(false)
    expect(verifyDraw(hex(other), name, drawOf(signature.toBytes(), other))).toBe(false)
    expect(verifyDraw(key, name, { ...draw, value: flipped(draw.value) })).toBe(false)
    expect(verifyDraw(key, name, drawOf(flipped(signature.toBytes())))).toBe(false)
    expect(verifyDraw(key, name, { ...draw, proof: flipped(draw.proof) })).toBe(false)
  })

  test('refuses a good draw of a key that is not the trusted one', () => {
    expect(verifyDraw(bls.G2.Point.BASE.toHex(), name, draw)).toBe(false)
  })

  test('refuses other forms of the signature, which would give a name a second value', () => {
    expect(verifyDraw(key, name, drawOf(compressed(signature.add(outsideG1(4n)))))).toBe(false)
    expect(verifyDraw(key, name, drawOf(signature.toBytes(false)))).toBe(false)
    const { ORDER } = bls.fields.Fp
    const roomy = present(
      ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'].find((one) => signed(one).x + ORDER < 2n ** 381n),
      'a name whose x leaves room for the prime',
    )
    expect(verifyDraw(key, roomy, drawOf(compressed(signed(roomy))))).toBe(true)
    expect(verifyDraw(key, roomy, drawOf(compressed(signed(roomy), ORDER)))).toBe(false)
  })

  test('refuses the identity, and keys outside the group or in the long form', () => {
    expect(verifyDraw(hex(identity(96)), name, drawOf(identity(48), identity(96)))).toBe(false)
    expect(verifyDraw(key, name, drawOf(identity(48)))).toBe(false)
    for (const odd of [outsideG2, bls.G2.Point.BASE.double().toBytes(false)]) {
      expect(verifyDraw(hex(odd), name, drawOf(signature.toBytes(), odd))).toBe(false)
    }
  })

  test('does not throw for anything', () => {
    for (const one of junk) {
      const answers = [
        verifyDraw(one, name, draw),
        verifyDraw(key, name, one),
        verifyDraw(key, one, drawOf(identity(48))),
        verifyDraw(key, name, { ...draw, value: one }),
        verifyDraw(key, name, { ...draw, proof: one }),
      ]
      expect(answers).not.toContain(true)
    }
  })

  test('keyOfProof gives the key, if the proof has one', () => {
    expect([keyOfProof(draw.proof), keyOfProof(hex(draw.proof))]).toEqual([key, key])
    const odd = [outsideG2, identity(96), keyBytes.slice(1)].map((by) => drawOf(identity(48), by).proof)
    for (const proof of [...odd, ...junk]) expect(keyOfProof(proof)).toBeUndefined()
  })
})

describe('pick', () => {
  test('is the remainder of the whole value, read big-endian', () => {
    expect(pick(`${'00'.repeat(30)}0102`, 1000)).toBe(258)
    // 2^256 - 1 ends in 639935.
    expect(pick(new Uint8Array(32).fill(0xff), 1_000_000)).toBe(639_935)
    expect(pick('ff'.repeat(32), 1)).toBe(0)
  })

  test('refuses what is no value or no count', () => {
    const invalid = expect.objectContaining({ code: 'InvalidArgument' })
    for (const value of junk) expect(() => pick(value, 2)).toThrow(invalid)
    for (const count of [0, -1, 1.5, NaN, 2 ** 53]) expect(() => pick(new Uint8Array(32), count)).toThrow(invalid)
    expect(() => pick(new Uint8Array(32), '49' as never)).toThrow('not the text "49"')
  })
})

describe('verifyBeacon', () => {
  const round = Uint8Array.of(0, 0, 0, 0, 0, 0, 1, 2)
  const short = bls.shortSignatures.hash(sha256(round)).double()
  const chain = { publicKey: key, scheme: 'bls-unchained-g1-rfc9380' }
  const beacon = { round: 258, signature: short.toHex() }

  test('checks the randomness if it is there, and the scheme', () => {
    const randomness = sha256(short.toBytes())
    expect(verifyBeacon(chain, { ...beacon, randomness: hex(randomness) })).toBe(true)
    expect(verifyBeacon(chain, { ...beacon, randomness: hex(flipped(randomness)) })).toBe(false)
    expect(verifyBeacon({ ...chain, scheme: 'bls-unchained-on-g1' }, beacon)).toBe(false)
  })

  test('refuses the identity and points outside the group in the chained scheme, too', () => {
    const chained = (by: Uint8Array, signature: Uint8Array): boolean =>
      verifyBeacon(
        { publicKey: hex(by), scheme: 'pedersen-bls-chained' },
        { round: 258, previous: '07', signature: hex(signature) },
      )
    const long = bls.longSignatures.hash(sha256(Uint8Array.of(7, ...round))).toBytes()
    const { BASE } = bls.G1.Point
    expect(chained(BASE.toBytes(), long)).toBe(true)
    expect(chained(compressed(BASE.add(outsideG1(4n))), long)).toBe(false)
    expect(chained(BASE.toBytes(), outsideG2)).toBe(false)
    expect(chained(identity(48), identity(96))).toBe(false)
  })

  test('does not throw for anything', () => {
    for (const one of junk) {
      const answers = [
        verifyBeacon(one, beacon),
        verifyBeacon(chain, one),
        verifyBeacon({ ...chain, publicKey: one }, beacon),
        verifyBeacon({ ...chain, scheme: one }, beacon),
        verifyBeacon({ ...chain, scheme: 'pedersen-bls-chained' }, { ...beacon, previous: one }),
        verifyBeacon(chain, { ...beacon, signature: one }),
        verifyBeacon(chain, { ...beacon, round: one }),
      ]
      expect(answers).not.toContain(true)
    }
    for (const odd of [-1, 258.5, NaN, 2 ** 64]) expect(verifyBeacon(chain, { ...beacon, round: odd })).toBe(false)
  })
})
