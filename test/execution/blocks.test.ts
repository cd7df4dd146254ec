/** How stored records are split into blocks, and when a whole block is read. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { BlockStore } from '../../execution/keys/block-store.ts'
import { Records } from '../../execution/keys/records.ts'
import { MachineHarness, put } from './harness.ts'

test('a block has all the records that fit it, in their order, and no more', async () => {
  const lengths = fc.array(fc.integer({ min: 0, max: 150 }), { minLength: 1, maxLength: 30, size: 'max' })
  await fc.assert(
    fc.property(fc.integer({ min: 2, max: 5 }), lengths, (capacity, all) => {
      const harness = new MachineHarness({ capacity })
      harness.apply(all.map((length, at) => put(`k${at}`, 'v'.repeat(length))))
      harness.flush()
      const blocks = [...harness.disk].filter(([key]) => key.startsWith('b')).sort(([a], [b]) => (a < b ? -1 : 1))
      const views = blocks.map(([, bytes]) => new DataView(bytes.buffer, bytes.byteOffset, bytes.length))
      const fullBytes = 64 * capacity
      for (const [at, view] of views.entries()) {
        expect(view.byteLength <= fullBytes || view.getUint32(4, true) === 1).toBe(true)
        const next = views[at + 1]
        if (next !== undefined) expect(view.byteLength + next.getUint32(16, true)).toBeGreaterThan(fullBytes)
      }
      expect(views.reduce((sum, view) => sum + view.getUint32(4, true), 0)).toBe(all.length)
    }),
  )
})

test.each([2, 3, 8])('a block is read whole after %i single records were read from it', (partReads) => {
  const store = new BlockStore(new Records(), () => new Uint8Array(100), 1000, undefined, partReads)
  store.loaded(new Uint8Array(100))
  const reads = Array.from({ length: partReads + 2 }, () => store.readIfWorth(1)?.bytes.length)
  expect(reads).toEqual([...Array.from({ length: partReads }, () => undefined), 100, 100])
})
