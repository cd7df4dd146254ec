import { expect, test } from 'vitest'
import type { Store } from '../../src/api/index.ts'
import { deleteCounted } from '../../src/platform/dashboard/data/counted-keys.ts'
import { openShop } from './fixture.ts'

const namesIn = async (store: Store): Promise<string[]> =>
  (await store.range({ start: 'a', end: 'c' })).entries.map((one) => one.keyText())

async function filled(count: number) {
  const { store } = (await openShop()).node
  const names = Array.from({ length: count }, (_, at) => `a/${String(at).padStart(3, '0')}`)
  await Promise.all([...names, 'b'].map((name) => store.put(name, 'old')))
  return { store, names, revision: (await store.range({ prefix: 'a/' })).revision }
}

test('counted keys that nobody has touched are deleted in one revision', async () => {
  const { store, revision } = await filled(300)
  await deleteCounted(store, 'a/', revision)
  expect(await namesIn(store)).toEqual(['b'])
  expect((await store.range({ prefix: 'a/' })).revision).toBe(revision + 1)
})

test.each([3, 10_000])('keys written after the count stay, in pages of %i', async (keysMax) => {
  const { store, names, revision } = await filled(300)
  const later = [...names.filter((_, at) => at % 2 === 1 || at < 7), 'a/', 'a/100x', 'a/z']
  await Promise.all(later.map((name) => store.put(name, 'new')))
  await deleteCounted(store, 'a/', revision, keysMax)
  expect(await namesIn(store)).toEqual([...later.toSorted(), 'b'])
})

test('a key that is written between the read and the delete stays', async () => {
  const { store, revision } = await filled(5)
  const intruders = ['a/001x', 'a/003']
  const range: Store['range'] = async (options) => {
    const page = await store.range(options)
    if (intruders.length > 0) await store.put(intruders.shift()!, 'new')
    return page
  }
  await deleteCounted({ range, txn: () => store.txn() }, 'a/', revision)
  expect(await namesIn(store)).toEqual(['a/001x', 'a/003', 'b'])
})
