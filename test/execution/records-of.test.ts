/** Programs read ranges of any size. */
import { expect, test } from 'vitest'
import { decodeValue, encodeValue, text } from '../../base/index.ts'
import { recordsOf } from '../../execution/index.ts'
import type { Program } from '../../execution/index.ts'
import { MachineHarness, call, payloadOf, put } from './harness.ts'

const keysOf = (records: Iterable<{ readonly key: Uint8Array }>): string[] =>
  Array.from(records, ({ key }) => text(key))

/** A range as arguments of a program. */
type RangeArgs = { readonly start: string; readonly end?: string; readonly limit?: number; readonly reverse?: boolean }

const program: Program = {
  name: 'user',
  version: 1,
  methods: {
    read: (tx, args) => keysOf(recordsOf(tx, args as RangeArgs)),
    empty: (tx) => {
      let count = 0
      for (const { key } of recordsOf(tx, { start: '' })) if (tx.delete(key)) count++
      return count
    },
  },
  queries: { look: (view, args) => keysOf(recordsOf(view, args as RangeArgs)) },
}

test.each([
  ['a few records', { rangeRecords: 2 }],
  ['a few bytes', { rangeBytes: 5 }],
])('a range is read to its end, also when a page holds %s', (_what, limits) => {
  const harness = new MachineHarness({ programs: [program], limits })
  const keys = ['\x01', 'a', 'b', 'c', 'd', 'e']
  for (const key of keys) harness.run(put(key, 'value'))
  const read = (range: RangeArgs): unknown[] => {
    const args = encodeValue(range)
    const asked = decodeValue(payloadOf(harness.machine.query('user', 'look', args)))
    expect(decodeValue(payloadOf(harness.run(call('user', 'read', args))))).toEqual(asked)
    return asked as unknown[]
  }
  const reversed = keys.toReversed()
  expect(read({ start: '' })).toEqual(keys)
  expect(read({ start: '', reverse: true })).toEqual(reversed)
  expect(read({ start: 'b', end: 'e' })).toEqual(['b', 'c', 'd'])
  expect(read({ start: 'a', end: 'e', reverse: true, limit: 3 })).toEqual(['d', 'c', 'b'])
  expect([read({ start: '', limit: 5 }), read({ start: '', limit: 0 })]).toEqual([keys.slice(0, 5), []])
  expect(decodeValue(payloadOf(harness.run(call('user', 'empty', encodeValue(null)))))).toBe(keys.length)
})
