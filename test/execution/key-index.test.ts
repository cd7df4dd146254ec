import { deepStrictEqual } from 'node:assert'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { fromLatin1, hash128 } from '../../base/index.ts'
import { KeyIndex } from '../../execution/keys/key-index.ts'
import { KeySet } from '../../execution/keys/key-set.ts'
import { sortKeys } from '../../execution/keys/key-sort.ts'
import { KeyTable } from '../../execution/keys/key-table.ts'
import { viewOf } from '../../execution/keys/record.ts'
import { anyCapacity } from './capacities.ts'

/** Keys that are prefixes of each other, end in zeros, differ in one bit, and share long beginnings or ends. */
const anyKey = fc
  .array(fc.constantFrom('\0', '\x01', '\x7f', '\x80', '\xff', 'abc', '/which-many-keys-have/'), { maxLength: 5 })
  .map((parts) => parts.join(''))
const ranges = fc.array(fc.tuple(anyKey, fc.option(anyKey, { nil: undefined })), { minLength: 10 })

class Model {
  readonly texts = new Set<string>()
  readonly keys: KeyTable
  readonly index: KeyIndex

  constructor(capacity?: number) {
    this.keys = new KeyTable(capacity && 64 * capacity)
    this.index = new KeyIndex(this.keys, capacity, 64)
  }

  /** Adds a missing key, and removes one that is there. */
  toggle(text: string): void {
    const { index, keys, texts } = this
    const bytes = fromLatin1(`<${text}>`)
    const known = index.find(bytes, 1, bytes.length - 1)
    deepStrictEqual(known && keys.text(known), texts.has(text) ? text : undefined)
    if (known === undefined) {
      if (texts.size % 2 === 0) index[texts.size % 8 === 0 ? 'add' : 'addNext'](keys.add(fromLatin1(text)))
      else if (texts.size % 4 === 1) index.addMissed(keys.add(fromLatin1(text)))
      keys.retain(index.findOrAdd(bytes, 1, bytes.length - 1))
      texts.add(text)
    } else {
      index.remove(known)
      keys.release(known)
      keys.defragment()
      texts.delete(text)
    }
    deepStrictEqual(index.get(text) !== undefined, texts.has(text))
  }

  check(start: string, end: string | undefined): void {
    const wanted = [...this.texts].filter((text) => text >= start && (end === undefined || text < end)).sort()
    const up: string[] = []
    const down: string[] = []
    this.index.ascend(start, end, (key) => up.push(this.keys.text(key)) > 0)
    this.index.descend(start, end, (key) => down.push(this.keys.text(key)) > 0)
    deepStrictEqual([this.index.count(start, end), up, down.reverse()], [wanted.length, wanted, wanted])
  }
}

test('an index finds, counts and lists its keys while it grows and shrinks', async () => {
  await fc.assert(
    fc.property(anyCapacity, fc.array(anyKey, { maxLength: 2500, size: 'max' }), ranges, (capacity, texts, asked) => {
      const model = new Model(capacity)
      const toggleAndCheck = (some: readonly string[]): void => {
        for (const text of some) model.toggle(text)
        for (const [start, end] of [...asked, ['', undefined], ['', '']] as const) model.check(start, end)
        expect([model.index.size, model.index.keyBytes]).toEqual([model.texts.size, [...model.texts].join('').length])
      }
      toggleAndCheck(texts)
      toggleAndCheck([...model.texts].filter((_, at) => at % 8 !== 0))
      toggleAndCheck(texts.slice(0, 500).sort())
      toggleAndCheck(texts.slice(0, 100))
      toggleAndCheck([...model.texts])
    }),
    { numRuns: 30 },
  )
})

const manyKeys = fc.array(anyKey, { maxLength: 600, size: 'max' })

test('an index that was filled at once answers and changes like one that has grown', async () => {
  await fc.assert(
    fc.property(anyCapacity, manyKeys, manyKeys, ranges, (capacity, stored, later, asked) => {
      const model = new Model(capacity)
      for (const text of stored) model.texts.add(text)
      const list = Int32Array.from(model.texts, (text) => model.keys.add(fromLatin1(text)))
      for (const key of list) model.keys.retain(key)
      model.index.fill(list)
      expect([model.index.size, model.index.keyBytes]).toEqual([model.texts.size, [...model.texts].join('').length])
      for (const toggled of [[], later, stored]) {
        for (const text of toggled) model.toggle(text)
        for (const [start, end] of [...asked, ['', undefined]]) model.check(start, end)
      }
    }),
    { numRuns: 30 },
  )
})

test('keys are sorted like their texts, even those that differ only in zeros at their ends', async () => {
  const part = fc.constantFrom('\0', '\0\0\0\0\0', '\x01', '\xff', 'abc', 'p'.repeat(300))
  const key = fc.array(part, { maxLength: 4 }).map((parts) => parts.join(''))
  const distinct = fc.uniqueArray(key, { maxLength: 150, size: 'max' })
  await fc.assert(
    fc.property(anyCapacity, distinct, (capacity, texts) => {
      const keys = new KeyTable(capacity && 64 * capacity)
      const list = Int32Array.from(texts, (text) => keys.add(fromLatin1(text)))
      sortKeys(keys, list, capacity)
      deepStrictEqual(
        Array.from(list, (one) => keys.text(one)),
        texts.toSorted(),
      )
    }),
  )
})

test('a set gives each key one number, also when the key finds no slot', async () => {
  await fc.assert(
    fc.property(anyCapacity, manyKeys, (probesMax, texts) => {
      const set = new KeySet(new KeyTable(), probesMax)
      const numbers = new Map([...new Set(texts)].map((text, at) => [text, at + 1]))
      for (const text of [...texts, ...texts]) {
        const bytes = fromLatin1(`<${text}>`)
        deepStrictEqual(set.findOrAdd({ bytes, data: viewOf(bytes) }, 1, bytes.length - 1), numbers.get(text))
      }
    }),
    { numRuns: 30 },
  )
})

test('a set tells apart keys with the same hash', () => {
  const set = new KeySet(new KeyTable())
  const [first, second] = ['key14724', 'key123802'].map((text) => fromLatin1(text))
  expect(hash128(first)[0]).toBe(hash128(second)[0])
  const numbers = [first, second, first, second].map((bytes) =>
    set.findOrAdd({ bytes, data: viewOf(bytes) }, 0, bytes.length),
  )
  expect(numbers).toEqual([1, 2, 1, 2])
})

test('the longest keys are kept whole, and bounds may be longer still', () => {
  const model = new Model(2)
  const long = 'k'.repeat(0xfffe)
  for (const end of ['c', 'a', '', 'd', 'b', 'a']) model.toggle(long + end)
  model.check('', undefined)
  expect(model.index.count(`${long}b${long}`, `${long}d${long}`)).toBe(2)
})

test('keys that arrive in order fill their chunks, and sparse chunks are joined', () => {
  const model = new Model(16)
  const texts = Array.from({ length: 1502 }, (_, at) => String(1000 + at))
  for (const text of texts) model.toggle(text)
  expect(model.index['chunks']).toHaveLength(101)
  model.toggle(texts.pop()!)
  expect(model.index['chunks']).toHaveLength(101)
  for (const text of texts.filter((_, at) => at % 16 !== 0)) model.toggle(text)
  expect(model.index['chunks'].length).toBeLessThanOrEqual(25)
})
