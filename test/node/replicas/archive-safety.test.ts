/** A quick case of each check of the archive. `archive-listings.test.ts` and `archive-check.test.ts` have the rest. */
import { expect, test } from 'vitest'
import { used } from './shipping.ts'

test('a replica restores after a listing that failed without an error, and then reports a gap in its own chain', async () => {
  const world = await used(['a'])
  let count = 0
  world.backup = { list: async () => (count++ === 0 ? [] : world.list()) }
  expect(await world.restored()).toBe('first')
  await world.write('second')
  world.bucket.stored.delete(world.at('a').status().backup.last.file)
  await world.pass(20_000)
  expect(world.at('a').status().backup.failure?.reason).toBe('the archive lacks files of the current chain')
})
