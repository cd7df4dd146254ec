/** Random tests make the same choices in every run, unless `NITROSTATE_TEST_SEED` asks for others. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { listFiles, readSource } from './sources.ts'
import { nameSeed, seedOf, testSeed } from './support/seed.ts'

test('a property test that names no seed gets the seed of the tests', async () => {
  await expect(fc.assert(fc.property(fc.nat(), () => false))).rejects.toThrow(`seed: ${testSeed},`)
  expect(await fc.sample(fc.nat(), 20)).toEqual(await fc.sample(fc.nat(), 20))
})

test('the seed is fixed, unless the variable gives a number or asks for a fresh one', () => {
  expect([undefined, '', '0', '2147483647'].map(seedOf)).toEqual([1, 1, 0, 2_147_483_647])
  const fresh = ['fresh', 'fresh', 'fresh'].map(seedOf)
  expect(new Set(fresh).size).toBeGreaterThan(1)
  expect(fresh.map(String).map(seedOf)).toEqual(fresh)
})

test.each(['new', '-1', '1.5', '2147483648'])('the seed "%s" is refused', (setting) => {
  expect(() => seedOf(setting)).toThrow('NITROSTATE_TEST_SEED must be "fresh" or a whole number')
})

test('a failure says how to repeat it, unless the seed is the fixed one', () => {
  const errors = [{ message: 'wrong' }]
  nameSeed(errors, seedOf(undefined))
  expect(errors[0].message).toBe('wrong')
  nameSeed(errors, 77)
  expect(errors[0].message).toMatch(/^wrong\nNITROSTATE_TEST_SEED=77 /)
})

test('no test file draws a seed of its own', () => {
  const drawsSeed = /seed\w*\s*[=:].*\b(?:Math\.random|Date\.now|randomInt)\(/i
  const files = listFiles('test').filter((path) => path.endsWith('.test.ts'))
  expect(files.filter((path) => drawsSeed.test(readSource(path).text))).toEqual([])
})
