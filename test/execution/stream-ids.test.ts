import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { fromLatin1 } from '../../base/index.ts'
import { viewOf } from '../../execution/keys/record.ts'
import { LoadedIds, RecentIds, idAt } from '../../execution/streams/ids.ts'

/** Ids that repeat, on both sides of the length from which they are hashed. */
const anyIds = fc.array(
  fc
    .tuple(fc.constantFrom('', 'a', '\xff'), fc.constantFrom(0, 3, 4, 39, 40, 41, 200))
    .map(([end, length]) => end.padStart(length, 'order')),
  { maxLength: 30, size: 'max' },
)
const keyOf = (id: string) => idAt(fromLatin1(id), 0, id.length)

test('loaded ids are remembered and forgotten like ids that were added one by one', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 5 }), anyIds, anyIds, (capacity, stored, later) => {
      const wanted = new RecentIds(capacity)
      const loading = new LoadedIds(capacity)
      let sequence = 2 ** 40
      for (const id of stored) {
        const page = fromLatin1(`<${id}>`)
        wanted.add(keyOf(id), ++sequence)
        loading.add(viewOf(page), 1, 1 + id.length, sequence)
        page.fill(0)
      }
      const loaded = loading.finish()
      const keys = [...stored, ...later].map(keyOf)
      for (const id of later) {
        expect(keys.map((key) => loaded.sequenceOf(key))).toEqual(keys.map((key) => wanted.sequenceOf(key)))
        wanted.add(keyOf(id), ++sequence)
        loaded.add(keyOf(id), sequence)
      }
    }),
  )
})
