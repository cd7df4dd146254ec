import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { Doc } from '../../crdt/index.ts'
import { Rope } from '../../crdt/text/rope.ts'

/** Rope edits at chunk boundaries: fills some chunks, then inserts or removes a few or many units anywhere. */
const edits = fc.array(fc.tuple(fc.nat(), fc.nat(7), fc.boolean()), { minLength: 30, maxLength: 60 })

test.each([
  [2, 2],
  [3, 3],
  [4, 4],
  [5, 5],
  [1024, 32],
])(
  'a rope with chunks of %i and nodes of %i holds what an array holds after the same edits',
  async (chunkSize, fanOut) => {
    const step = Math.max(1, chunkSize >> 2)
    await fc.assert(
      fc.property(edits, (list) => {
        const rope = new Rope((size) => new Uint16Array(size), chunkSize, fanOut)
        let model: number[] = []
        let unit = 0
        for (const [at, size, remove] of list) {
          const position = at % (model.length + 1)
          const [before, after] = [model.slice(0, position), model.slice(position)]
          if (remove) {
            const count = Math.min(size * step, after.length)
            rope.remove(position, count)
            model = [...before, ...after.slice(count)]
          } else {
            const units = Uint16Array.from({ length: size * step }, () => unit++)
            rope.insert(position, units, 0, units.length)
            model = [...before, ...units, ...after]
          }
          expect(unitsOf(rope, 0, rope.length)).toBe(model.join())
          expect(unitsOf(rope, position >> 1, position)).toBe(model.slice(position >> 1, position).join())
          if (position < model.length) expect(rope.at(position)).toBe(model[position])
        }
      }),
      { numRuns: chunkSize > 5 ? 10 : 40 },
    )
  },
)

function unitsOf(rope: Rope<Uint16Array>, start: number, end: number): string {
  const units: number[] = []
  rope.read(start, end, (chunk, from, to) => units.push(...chunk.subarray(from, to)))
  return units.join()
}

/** Edits `[at, removed, inserted]` of a text that is read after each; returns what a copy of the document shows. */
function copyAfter(...list: readonly (readonly [number, number, string])[]): { copy: string; expected: string } {
  const doc = new Doc({ replica: 1 })
  const text = doc.text('t')
  let expected = ''
  for (const [at, removed, inserted] of list) {
    if (removed > 0) text.delete(at, removed)
    if (inserted !== '') text.insert(at, inserted)
    expected = expected.slice(0, at) + inserted + expected.slice(at + removed)
    expect(text.toString()).toBe(expected)
  }
  return { copy: Doc.decode(doc.encode(), { replica: 2 }).text('t').toString(), expected }
}

describe('a long text', () => {
  const long = [0, 0, 'a'.repeat(2048)] as const

  test('keeps what is typed between two full chunks, and so do copies', () => {
    const filled = [long, [100, 0, 'b'.repeat(512)], [1100, 0, 'c'.repeat(512)]] as const
    const { copy, expected } = copyAfter(...filled, [1024, 1, ''], [1024, 0, '1'], [1024, 0, '2'])
    expect(copy).toBe(expected)
  })

  test('has one character replaced by many between two chunks that are nearly full', () => {
    const filled = [long, [100, 0, 'b'.repeat(500)], [1100, 0, 'c'.repeat(500)]] as const
    const { copy, expected } = copyAfter(...filled, [1012, 1, 'd'.repeat(100)])
    expect(copy).toBe(expected)
  })
})
