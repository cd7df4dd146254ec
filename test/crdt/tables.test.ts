/** The journal of a document's operations and the table of dots, each compared with a plain array or map. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { DotTable } from '../../crdt/doc/dot-table.ts'
import { Journal } from '../../crdt/doc/journal.ts'
import { shapesOf } from '../../crdt/doc/state.ts'
import { timeHigh, timeLow } from '../../crdt/kernel/hlc.ts'

test('a journal returns the rows of any range, wherever its chunks and stretches end', async () => {
  const sizes = [fc.integer({ min: 1, max: 80 }), fc.integer({ min: 1, max: 5 })] as const
  await fc.assert(
    fc.property(
      ...sizes,
      fc.array(fc.nat(3), { maxLength: 40, size: 'max' }),
      fc.nat(60),
      fc.nat(60),
      (chunkBytes, stretchRows, gaps, from, length) => {
        const journal = new Journal(() => shapesOf(1), chunkBytes, stretchRows)
        let position = -1
        const rows = gaps.map((gap, i) => {
          position += 1 + gap
          return { place: gap % 2, position, kind: 0, high: timeHigh(i), low: timeLow(i, 0), key: 'k', value: i }
        })
        for (const row of rows) journal.push(row.place, row.position, row)
        expect(journal.read(from, from + length)).toEqual(
          rows.filter((row) => row.position >= from && row.position < from + length),
        )
      },
    ),
  )
})

test('a table of dots has the last number that each dot was given', async () => {
  const step = fc.record({ rid: fc.nat(1), seq: fc.nat(12), first: fc.nat(99), length: fc.integer({ min: 1, max: 4 }) })
  await fc.assert(
    fc.property(fc.array(step), (steps) => {
      const [table, model] = [new DotTable(), new Map<string, number>()]
      for (const { first, length, ...dot } of steps) {
        table.set(dot, first, length)
        for (let i = 0; i < length; i++) model.set(`${dot.rid}:${dot.seq + i}`, first + i)
      }
      for (const rid of [0, 1])
        for (let seq = 0; seq < 18; seq++) expect(table.get({ rid, seq })).toBe(model.get(`${rid}:${seq}`))
    }),
  )
})
