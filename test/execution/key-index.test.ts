import { deepStrictEqual } from 'node:assert'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { fromLatin1 } from '../../base/index.ts'
import { KeyIndex } from '../../execution/keys/key-index.ts'
import { KeyTable } from '../../execution/keys/key-table.ts'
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

test('an index finds, counts and lists its keys while it grows and shrinks', () => {
  fc.assert(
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
