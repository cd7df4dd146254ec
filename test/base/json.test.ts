import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { parseExactJson, parseJsonWithBigints, refuseRounding } from '../../base/index.ts'

test('every integer keeps its digits, whatever strings are around it', async () => {
  const strings = fc.string({ unit: fc.constantFrom('"', '\\', '\n', '1234567890123456789', '1e999', ' ') })
  await fc.assert(
    fc.property(fc.bigInt({ min: -(2n ** 80n), max: 2n ** 80n }), strings, (integer, string) => {
      const quoted = JSON.stringify(string)
      const parsed = parseJsonWithBigints(`{${quoted}: [${quoted}, ${integer}]}`) as Record<string, unknown[]>
      expect(parsed[string]?.map(String)).toEqual([string, String(integer)])
    }),
    { seed: 1, numRuns: 1000 },
  )
})

test.each([2 ** 53, 2 ** 60, -1e20, 1e21, Number.MAX_VALUE, 0.1 + 0.2])('the number %d stays a number', (number) => {
  expect(parseExactJson(JSON.stringify([number]))).toEqual([number])
})

test('an integer may be written with a fraction of zeros', () => {
  expect(parseJsonWithBigints('[1234567890123456789.00, 2.0]')).toEqual([1234567890123456789n, 2])
})

test('a refusal names the path and the cause', () => {
  expect(() => parseExactJson('{"a b":[0,{"id":9007199254740993}]}')).toThrow(
    'an integer beyond 2^53 would lose digits (at ["a b"][1].id); write it as a string',
  )
  expect(() => parseExactJson('{"a":-1e999}')).toThrow('too large for floating point (at a)')
})

test('an integer is found at the top and at any depth', () => {
  expect(parseJsonWithBigints('9007199254740993')).toBe(9007199254740993n)
  const deep = `${'['.repeat(50_000)}9007199254740993${']'.repeat(50_000)}`
  expect(() => parseExactJson(deep)).toThrow('would lose digits')
})

test('no number becomes infinite', () => {
  expect(() => parseJsonWithBigints('[1e999]')).toThrow('too large for floating point (at [0])')
})

test('the option or the variable may ask for bigints, and whichever asks for rounding is named', () => {
  refuseRounding(undefined, { NITROSTATE_LARGE_INTEGERS: 'bigint' })
  const environment = { NITROSTATE_LARGE_INTEGERS: 'round' }
  refuseRounding('bigint', environment)
  expect(() => refuseRounding('round', {})).toThrow('remove largeIntegers')
  expect(() => refuseRounding(undefined, environment)).toThrow('remove NITROSTATE_LARGE_INTEGERS')
})
