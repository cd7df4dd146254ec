import fc from 'fast-check'
import { expect, test } from 'vitest'
import { utf8 } from '../../base/index.ts'
import { Fr, hashToG1 } from '../../src/draws/curve.ts'
import { multiplierBy } from '../../src/draws/multiplier.ts'

const lambda = 0xd201000000010000n ** 2n - 1n
const ones = BigInt(`0x${'1'.repeat(32)}`) * (1n + lambda)
/** Around them a half of the secret is 0 or as large as it can be. */
const borders = [0n, lambda, ones, ones + lambda, ones - lambda].flatMap((one) => [one - 1n, one, one + 1n])

test('the multiplier gives what the package gives', () => {
  const examples = borders.map((one): [bigint, string] => [Fr.create(one), 'border']).filter(([one]) => one !== 0n)
  const isEqual = (secret: bigint, name: string): void => {
    const point = hashToG1(utf8(name), 'test')
    expect(multiplierBy(secret)(point).equals(point.multiply(secret))).toBe(true)
  }
  fc.assert(fc.property(fc.bigInt(1n, Fr.ORDER - 1n), fc.string(), isEqual), { examples, numRuns: 40 })
})
