import { expect, test } from 'vitest'
import { Doc, differenceOf } from '../../crdt/index.ts'

type Edit = (doc: Doc) => void

const marked =
  (end: number, many = false): Edit =>
  (doc) => {
    doc.text('it').insert(0, 'abc')
    doc.text('it').mark(0, end, 'bold', true, { many })
  }

const moved =
  (from: number): Edit =>
  (doc) => {
    doc.movableList('it').push('same', 'same', 'same')
    doc.movableList('it').move(from, 2 - from)
  }

/** Pairs of edits with the same number of events, so that only the visible content differs. */
const pairs: readonly [what: string, one: Edit, other: Edit, found: string][] = [
  [
    'text',
    (doc) => doc.text('it').insert(0, 'ab'),
    (doc) => doc.text('it').insert(0, 'ac'),
    'text "it": another value',
  ],
  [
    'names of characters',
    (doc) => doc.text('it').insert(0, 'ab'),
    (doc) => {
      doc.text('it').insert(0, 'b')
      doc.text('it').insert(0, 'a')
    },
    'text "it": another name at 0',
  ],
  ['ranges of marks', marked(2), marked(3), 'text "it": other marks'],
  ['kinds of marks', marked(2), marked(2, true), 'text "it": other marks'],
  ['names of elements', moved(0), moved(2), 'movable list "it": another name at 0'],
  ['values', (doc) => doc.map('it').set('k', 1), (doc) => doc.map('it').set('k', 2), 'map "it": another value'],
  ['kinds', (doc) => doc.register('it').set(1), (doc) => doc.multiValue('it').set(1), 'register "it": is gone'],
  [
    'values within maps',
    (doc) => doc.map('it').map('a').set('k', 1),
    (doc) => doc.map('it').map('a').set('k', 2),
    'it/map "a": another value',
  ],
  ['epochs', (doc) => doc.fence('map', 'it', 1), (doc) => doc.fence('map', 'it', 2), 'map "it": another epoch'],
  [
    'places in trees',
    (doc) => doc.tree('it').create(doc.tree('it').create('')),
    (doc) => {
      doc.tree('it').create('')
      doc.tree('it').create('')
    },
    'other nodes below the root',
  ],
  ['events', (doc) => doc.counter('it').add(1), () => undefined, '0 writers are known instead of 1'],
]

test.each(pairs)('two documents that differ in %s are told apart', (_what, one, other, found) => {
  const [a, b, same] = [one, other, one].map((edit) => {
    const doc = new Doc({ replica: 1 })
    edit(doc)
    doc.commit()
    return doc
  }) as [Doc, Doc, Doc]
  expect(differenceOf(a, b, 1_000)).toContain(found)
  expect(differenceOf(a, same, 1_000)).toBeUndefined()
})

test('concurrent values that are hidden count, and old writers only as long as few are known', () => {
  const docs = [1, 2, 3].map((replica) => new Doc({ replica, wallMs: () => replica }))
  const [a, b, c] = docs as [Doc, Doc, Doc]
  a.map('it').set('k', 1)
  b.map('it').set('k', 2)
  c.merge(b)
  b.merge(a)
  c.merge(a)
  expect(differenceOf(b, c, 1_000)).toBeUndefined()
  c.map('it').set('k', 2)
  c.commit()
  expect(differenceOf(b, c, 1_000)).toBe('writer 3 has 1 events instead of 0')
  const settled = Doc.decode(c.encode(), { replica: 9 })
  const fewer = new Doc({ replica: 3, wallMs: () => 3 })
  fewer.map('it').set('k', 2)
  fewer.commit()
  expect(differenceOf(settled, fewer, 3)).toBe('1 writers are known instead of 3')
  expect(differenceOf(settled, fewer, 1)).toBeUndefined()
})
