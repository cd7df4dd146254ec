import { expect, test } from 'vitest'
import { codedRange, keyBytes, valueBytes } from '../../src/store/input.ts'

const half = '😀'.slice(0, 1)

test.each(['key', 'prefix', 'start', 'end'])('half of an emoji in the %s is refused', (field) => {
  for (const before of ['a', 'a'.repeat(100)])
    expect(() => codedRange({ [field]: before + half })).toThrow(`the ${field} has a lone surrogate`)
})

test('whole characters are allowed, and toWellFormed finds a key that was stored with half of one', () => {
  for (const key of ['😀', 'é', 'a'.repeat(100)]) expect(keyBytes(key)).toEqual(new TextEncoder().encode(key))
  expect(keyBytes(half.toWellFormed())).toEqual(valueBytes(half))
})
