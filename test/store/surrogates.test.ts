import { expect, test } from 'vitest'
import { codedRange, keyBytes } from '../../src/store/input.ts'
import { captureWarnings } from '../support/warnings.ts'

const half = '😀'.slice(0, 1)

test.each(['key', 'prefix', 'start', 'end'])('half of an emoji in the %s warns once', (field) => {
  const warnings = captureWarnings()
  for (const before of ['a', 'a'.repeat(100)])
    codedRange({ start: field === 'end' ? 'a' : undefined, [field]: before + half })
  expect(warnings()).toEqual([expect.stringContaining(`the ${field} of a call has a lone surrogate`)])
})

test('whole characters cause no warning, and a lone surrogate keeps its bytes', () => {
  const warnings = captureWarnings()
  for (const key of ['😀', 'é', '\uFFFD', 'a'.repeat(100)]) keyBytes(key)
  expect(warnings()).toEqual([])
  expect(keyBytes(half)).toEqual(keyBytes('\uFFFD'))
})
