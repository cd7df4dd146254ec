import { describe, expect, test } from 'vitest'
import { World } from './world.ts'
import type { RunOptions } from './world.ts'

const climates: readonly (readonly [string, RunOptions])[] = [
  ['a bad network', {}],
  ['crashes', { crashes: true }],
  ['power that fails for all', { blackouts: true }],
  ['a member that is gone', { liar: 'silent' }],
  ['two processes with one key', { liar: 'twins' }],
  ['a member that signs everything', { liar: 'signer' }],
  ['old messages', { liar: 'replayer' }],
  ['a member with a wrong clock', { liar: 'clock' }],
  ['seven members, two of whom sign everything, and crashes', { members: 7, liar: 'signer', crashes: true }],
]

const growth: readonly (readonly number[])[] = [
  [1, 2, 3, 4, 5],
  [2, 3, 4, 5],
  [2, 3, 4, 5, 6, 7, 8],
]

const changing: readonly (readonly [string, RunOptions])[] = [
  ['a bad network', {}],
  ['crashes', { crashes: true }],
  ['power that fails for all', { blackouts: true }],
  ['a member that signs everything', { liar: 'signer' }],
  ['old messages', { liar: 'replayer', crashes: true }],
  ['a member that is gone', { liar: 'silent' }],
]

describe('while members come and go, all order all batches alike, with', () => {
  test.each(changing)('%s', (_name, climate) => {
    for (let seed = 1; seed <= 12; seed++) {
      const world = new World(seed, { epochs: growth, ...climate })
      const isDone = world.run(40_000)
      expect(isDone, `seed ${seed}: ${world.wrong} ${world.describe()}`).toBe(true)
    }
  })
})

describe('members order all batches alike, with', () => {
  test.each(climates)('%s', (_name, climate) => {
    for (let seed = 1; seed <= 12; seed++) {
      const world = new World(seed, climate)
      const isDone = world.run(40_000)
      expect(isDone, `seed ${seed}: ${world.wrong} ${world.describe()}`).toBe(true)
    }
  })
})

test.each(['twins', 'signer'] as const)('mostly somebody has proof against %s, and never against others', (liar) => {
  let found = 0
  for (let seed = 1; seed <= 12; seed++) {
    const world = new World(seed, { liar, crashes: true })
    expect(world.run(40_000), `seed ${seed}: ${world.wrong} ${world.describe()}`).toBe(true)
    found += world.accused.size
  }
  expect(found).toBeGreaterThan(8)
})
