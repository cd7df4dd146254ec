import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { utf8 } from '../../base/index.ts'
import { State } from '../../execution/keys/state.ts'

test('a slice frees as many events as it may and no more, but one revision at least', async () => {
  const sizes = fc.array(fc.integer({ min: 1, max: 7 }), { minLength: 2, maxLength: 20, size: 'max' })
  await fc.assert(
    fc.property(fc.integer({ min: 2, max: 5 }), sizes, (capacity, revisions) => {
      const state = new State(() => undefined, 0, capacity)
      const { history } = state
      for (const [at, changes] of revisions.entries()) {
        for (let i = 0; i < changes; i++) state.put(utf8(`k${i}`), utf8(''), at + 1, i)
      }
      history.seal(() => {})
      // The first slice may free four times as many as were added.
      history.compact(0)
      const last = revisions.length
      for (let freed = 0; freed < last; freed = history.freedRevision) {
        const { length } = history.events
        history.compact(last)
        const wanted = freedBy(revisions, freed, capacity)
        expect([history.freedRevision, length - history.events.length]).toEqual(wanted)
      }
    }),
  )
})

test.each([1, 2, 6])('with %i events not written yet, slices free what came before them and no more', (unwritten) => {
  const state = new State(() => undefined, 0, 2)
  const { history, records } = state
  const change = (revision: number): void => state.put(utf8('k'), utf8(''), revision, 0)
  for (let revision = 1; revision <= 5; revision++) change(revision)
  history.seal(() => {})
  for (let revision = 6; revision < 6 + unwritten; revision++) change(revision)
  for (let slice = 0; slice < 20; slice++) history.compact(5 + unwritten)
  expect(history.freedRevision).toBe(6)
  const written: number[] = []
  history.seal((record) => written.push(records.mod(record)))
  expect(written).toEqual(Array.from({ length: unwritten }, (_, at) => 6 + at))
})

/** The compact revision after a slice that begins at `freed`, and how many events it drops: those below that revision. */
function freedBy(revisions: readonly number[], freed: number, budget: number): [number, number] {
  const first = Math.max(1, freed)
  let upTo = freed + 1
  let visited = 0
  for (let revision = first; revision <= revisions.length; revision++) {
    visited += revisions[revision - 1] as number
    if (visited <= budget) upTo = Math.max(upTo, revision)
  }
  const dropped = revisions.slice(first - 1, upTo - 1).reduce((sum, count) => sum + count, 0)
  return [upTo, dropped]
}
