import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { Overlay } from '../../execution/keys/overlay.ts'

interface Piece {
  readonly chunk: number
  readonly at: number
  readonly bytes: Uint8Array
}

const step = fc.oneof(
  { weight: 8, arbitrary: fc.integer({ min: 1, max: 300 }) },
  { weight: 1, arbitrary: fc.constant('release' as const) },
)

test('records stay what they are until their chunk is released, in chunks that are used again', async () => {
  const chunkBytes = fc.constantFrom(undefined, 128, 192, 256, 320)
  await fc.assert(
    fc.property(
      chunkBytes,
      fc.integer({ min: 0, max: 3 }),
      fc.array(step, { maxLength: 80, size: 'max' }),
      (size, spare, steps) => {
        const overlay = new Overlay(size, spare)
        let kept: Piece[] = []
        let written = 0
        for (const [count, one] of steps.entries()) {
          if (one === 'release') {
            overlay.release(overlay.number)
            kept = kept.filter(({ chunk }) => chunk === overlay.number)
          } else {
            const bytes = new Uint8Array(one).fill(1 + (count % 250))
            const at = overlay.reserve(one)
            overlay.chunk.bytes.set(bytes, at)
            kept.push({ chunk: overlay.number, at, bytes })
            written += one
          }
          expect(overlay.bytes).toBe(written)
          const wrong = kept.filter(({ chunk, at, bytes }) => {
            const there = overlay.chunkOf(chunk).bytes.subarray(at, at + bytes.length)
            return Buffer.compare(there, bytes) !== 0
          })
          expect(wrong).toEqual([])
        }
      },
    ),
    { numRuns: 200 },
  )
})
