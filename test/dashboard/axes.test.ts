import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { axisSpanMs, axisTop, timeLabels, valueLabels } from '../../src/platform/dashboard/overview/axes.ts'

test('the highest value lies in the upper half of a chart', async () => {
  await fc.assert(
    fc.property(
      fc.double({ min: 10, max: 1e9, noNaN: true }),
      (most) => axisTop(most) >= most && axisTop(most) <= 2 * most,
    ),
  )
})

test('the labels are round and short', () => {
  expect([10, 33, 2100, 90_118].map((most) => valueLabels(axisTop(most)).join(' '))).toEqual([
    '10 5 0',
    '40 20 0',
    '3K 1.5K 0',
    '100K 50K 0',
  ])
  expect([0, 21_000, 118_000].map((ms) => timeLabels(axisSpanMs(ms)).join(', '))).toEqual([
    '20 s ago, 10 s ago, now',
    '1 min ago, 30 s ago, now',
    '2 min ago, 1 min ago, now',
  ])
})
