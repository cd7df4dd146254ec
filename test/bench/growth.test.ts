import { expect, test } from 'vitest'
import { soak } from '../../bench/budgets/limits.ts'
import { growthOf } from '../e2e/soak/growth.ts'

/** The values of an hour, one for each half minute. */
const hour = (valueAt: (minute: number) => number) => Array.from({ length: 120 }, (_, at) => valueAt(at / 2))
const sawtooth = (minute: number) => 60 + 32 * ((minute / 3.7) % 1)

test('growth compares the last third with the middle third, and may reach its limit', () => {
  expect(growthOf([1, 1, 100, 100, 110, 110], soak.disk)).toEqual({ percent: 10, isLevel: true })
  expect(growthOf([500, 500, 500, 100, 100, 111, 111], soak.disk)).toEqual({ percent: 11, isLevel: false })
})

test.each([
  ['a cache that is full after a quarter of an hour', soak.liveMemory, (minute) => 20 + 4 * Math.min(minute, 15)],
  ['memory that shrinks', soak.liveMemory, (minute) => 100 - minute],
  ['a disk whose files fill up and are dropped', soak.disk, sawtooth],
  ['a disk that alternates between two sizes', soak.disk, (minute) => (minute % 7 < 3.5 ? 48 : 64)],
  ['a figure that stays zero', soak.disk, () => 0],
  ['latency with one stall at the end', soak.tailLatency, (minute) => (minute >= 59 ? 5_000 : 10)],
])('%s levels off', (_, budget, valueAt) => {
  expect(growthOf(hour(valueAt), budget).isLevel).toBe(true)
})

test.each([
  ['a heap of 50 MiB that leaks 10 MiB an hour', soak.liveMemory, (minute) => 50 + minute / 6],
  ['a leak that begins in the last ten minutes', soak.liveMemory, (minute) => 50 + 3 * Math.max(0, minute - 50)],
  ['a disk that leaks while files are dropped', soak.disk, (minute) => sawtooth(minute) + minute],
  ['a leak of one descriptor in five restarts', soak.descriptors, (minute) => 40 + Math.floor(minute / 2.5)],
  ['latency that rises with the work done', soak.medianLatency, (minute) => 1 + minute / 10],
  ['a figure that rises from zero', soak.disk, (minute) => Math.max(0, minute - 45)],
])('%s does not level off', (_, budget, valueAt) => {
  expect(growthOf(hour(valueAt), budget).isLevel).toBe(false)
})

test('too few values never count as level', () => {
  for (const values of [[], [1], [1, 1]]) expect(growthOf(values, soak.disk).isLevel).toBe(false)
})
