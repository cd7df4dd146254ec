/**
 * The seed of property tests and of other random tests. It is fixed, so that the gate gives one answer for one commit.
 * `NITROSTATE_TEST_SEED` replaces it with a number, or with a new seed in each process if it is `fresh`.
 */
import { randomInt } from 'node:crypto'

const fixedSeed = 1

/** fast-check takes seeds of 32 bits with a sign. */
const seedsMax = 2 ** 31

/** The seed that a value of `NITROSTATE_TEST_SEED` asks for. */
export function seedOf(setting: string | undefined): number {
  if (setting === undefined || setting === '') return fixedSeed
  if (setting === 'fresh') return randomInt(seedsMax)
  if (/^\d+$/.test(setting) && Number(setting) < seedsMax) return Number(setting)
  throw new Error(`NITROSTATE_TEST_SEED must be "fresh" or a whole number below ${seedsMax}, not "${setting}"`)
}

export const testSeed: number = seedOf(process.env['NITROSTATE_TEST_SEED'])

/** Adds the seed to the errors of a failed test, unless it is the fixed one. */
export function nameSeed(errors: readonly { message: string }[], seed: number): void {
  if (seed === fixedSeed) return
  for (const error of errors) error.message += `\nNITROSTATE_TEST_SEED=${seed} repeats the random choices of this test.`
}
