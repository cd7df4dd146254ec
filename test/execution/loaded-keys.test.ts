import fc from 'fast-check'
import { expect, test } from 'vitest'
import { utf8 } from '../../base/index.ts'
import type { KeyEntry } from '../../execution/keys/key-index.ts'
import { LoadedKeys } from '../../execution/keys/loaded-keys.ts'
import { anyCapacity } from './capacities.ts'

/** Keys with the same suffix have the same hash. */
const keys = fc
  .tuple(fc.integer({ min: 0, max: 30 }), fc.constantFrom('', '/which ends as others do'))
  .map(([number, end]) => `key/${number}${end}`)

test('one entry for each key, in the order in which they came, also where hashes are alike', () => {
  fc.assert(
    fc.property(anyCapacity, fc.array(keys, { maxLength: 300, size: 'max' }), (capacity, all) => {
      const loaded = new LoadedKeys(capacity, 2)
      const model = new Map<string, KeyEntry>()
      for (const key of all) {
        const bytes = utf8(`<${key}>`)
        const entry = loaded.entry(bytes, 1, bytes.length - 1)
        expect([entry.key, entry.record]).toEqual([key, 0])
        expect(model.get(key) ?? entry).toBe(entry)
        model.set(key, entry)
      }
      expect(loaded.entries).toEqual([...model.values()])
    }),
  )
})
