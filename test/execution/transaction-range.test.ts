/** The ranges of a method see its own changes, and do not pass the same changes again and again. */
import * as fc from 'fast-check'
import { expect, test, vi } from 'vitest'
import { decodeValue, encodeValue, fromLatin1, latin1, text } from '../../base/index.ts'
import type { Method } from '../../execution/index.ts'
import { SortedNames } from '../../execution/user-programs/sorted-names.ts'
import { anyCapacity } from './capacities.ts'
import { MachineHarness, call, payloadOf, put } from './harness.ts'

const harnessWith = (method: Method, options = {}) =>
  new MachineHarness({ programs: [{ name: 'user', version: 1, methods: { method } }], ...options })
const run = (harness: MachineHarness) => decodeValue(payloadOf(harness.run(call('user', 'method', encodeValue(null)))))

/** Few keys, so that changes meet. Some are the direct successors of others. */
const anyKey = fc
  .tuple(fc.constantFrom('a', 'b', 'c', '\xff'), fc.constantFrom('', '\0', '\0\0', 'a', 'b', '\xff'))
  .map((parts) => parts.join(''))
const anyRange = fc.record({
  start: fc.oneof(anyKey, fc.constant('')),
  end: fc.option(anyKey, { nil: undefined, freq: 2 }),
  reverse: fc.boolean(),
})
const anyStep = fc.oneof(
  fc.record({ kind: fc.constantFrom('put', 'delete', 'delete'), key: anyKey }),
  fc.record({ kind: fc.constantFrom('read', 'take'), range: anyRange, limit: fc.constantFrom(0, 1, 1, 2, 100) }),
)

function sortedWithin(keys: Iterable<string>, { start, end, reverse }): string[] {
  const sorted = [...keys].filter((key) => key >= start && (end === undefined || key < end)).sort()
  return reverse ? sorted.reverse() : sorted
}

test('a range gives what a sorted copy of the keys gives, after any puts and deletes', async () => {
  const anyLimits = fc.record({ rangeRecords: fc.constantFrom(3, 100), rangeBytes: fc.constantFrom(20, 10_000) })
  const anyStored = fc.uniqueArray(anyKey, { maxLength: 24, size: 'max' })
  const anySteps = fc.array(anyStep, { maxLength: 60, size: 'max' })
  const property = fc.property(anyStored, anySteps, anyLimits, anyCapacity, (stored, steps, limits, capacity) => {
    const model = new Map(stored.map((key) => [key, 'stored']))
    const [found, expected] = [[] as string[][][], [] as string[][][]]
    const expectedOf = ({ range, limit }): string[][] => {
      const all = sortedWithin(model.keys(), range).map((key) => [key, model.get(key) as string])
      const fitting = all.filter((_, at) => all.slice(0, at).flat().join('').length < limits.rangeBytes)
      return fitting.slice(0, Math.min(limit, limits.rangeRecords))
    }
    const method: Method = (tx) => {
      const remove = (key: string) => [tx.delete(fromLatin1(key)), model.delete(key)]
      for (const [at, step] of steps.entries()) {
        if ('range' in step) {
          const { start, end, reverse } = step.range
          const bounds = { start: fromLatin1(start), end: end === undefined ? end : fromLatin1(end) }
          const records = tx.range({ ...bounds, reverse, limit: step.limit })
          found.push(records.map(({ key, value }) => [latin1(key), text(value)]))
          expected.push(expectedOf(step))
          if (step.kind === 'take') for (const { key } of records) remove(latin1(key))
        } else if (step.kind === 'delete') remove(step.key)
        else {
          tx.put(fromLatin1(step.key), `put ${at}`)
          model.set(step.key, `put ${at}`)
        }
      }
    }
    const harness = harnessWith(method, { limits, capacity })
    harness.apply(stored.map((key) => put(fromLatin1(key), 'stored')))
    run(harness)
    expect(found).toEqual(expected)
  })
  await fc.assert(property, { numRuns: 300 })
})

test('sorted names agree with a set, with chunks of any size', async () => {
  const anyChanges = fc.array(fc.tuple(fc.boolean(), anyKey, anyRange), { maxLength: 80, size: 'max' })
  const property = fc.property(fc.integer({ min: 1, max: 5 }), anyChanges, (chunkNames, changes) => {
    const [names, model] = [new SortedNames(chunkNames), new Set<string>()]
    for (const [adds, key, range] of changes) {
      for (const set of [names, model]) set[adds ? 'add' : 'delete'](key)
      const next = names.cursor(range.start, range.end, range.reverse)
      const expected = [...sortedWithin(model, range), undefined]
      expect(expected.map(() => next())).toEqual(expected)
    }
  })
  await fc.assert(property)
})

test.each([false, true])(
  'taking the first key again and again looks at few keys each time (reverse: %s)',
  (reverse) => {
    const count = 1_000
    const harness = harnessWith((tx) => {
      let taken = 0
      for (; ; taken++) {
        const [first] = tx.range({ start: 'waiting/', end: 'waiting0', limit: 1, reverse })
        if (first === undefined) return taken
        tx.delete(first.key)
        tx.put(`done/${taken}`, '')
      }
    })
    harness.apply(Array.from({ length: count }, (_, at) => put(`waiting/${at}`, '')))
    const looks = vi.spyOn(harness.machine.state.keys, 'text')
    expect(run(harness)).toBe(count)
    expect(looks.mock.calls.length).toBeLessThan(10 * count)
  },
)
