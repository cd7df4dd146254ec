import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { isNitroError } from '../../base/index.ts'
import { Doc } from '../../crdt/index.ts'
import { Substitutes } from '../../crdt/internal.ts'
import { compareFold, foldDocument } from '../../src/documents/fold.ts'
import type { FoldMode } from '../../src/documents/fold.ts'
import { docMoves, playDocs } from '../crdt/laws/doc-history.ts'
import { cellKinds } from '../crdt/laws/doc-kinds.ts'
import { undoneKinds } from '../crdt/laws/sequence-kinds.ts'
import { must } from '../crdt/support.ts'

const none = new Uint8Array()
/** Documents have no bounded counters. */
const kinds = [...cellKinds, ...undoneKinds].filter(({ root }) => root !== 'boundedCounter')

/** Folds, and throws if that changes anything. */
function folded(base: Uint8Array, updates: readonly Uint8Array[], how: FoldMode): Uint8Array {
  const { document } = foldDocument(base, updates, how)
  expect(compareFold(base, updates, document)).toBeUndefined()
  return document
}

/** One writer after the other, each with a few changes. */
function openings(count: number, text: string): Uint8Array[] {
  const doc = new Doc({ replica: 1 })
  return Array.from({ length: count }, (_, at) => {
    const opened = doc.fork(at + 2)
    opened.text('body').insert(opened.text('body').length, text)
    opened.counter('edits').add(1)
    const update = must(opened.commit())
    doc.apply(update)
    return update
  })
}

describe('folding', () => {
  test('keeps all that can be seen of every kind of value, fold after fold', async () => {
    const property = fc.property(fc.constantFrom(...kinds), docMoves(25), fc.nat(10), (kind, moves, share) => {
      const updates = playDocs(kind, moves).bundles.map(({ bytes }) => bytes)
      const cut = Math.floor((updates.length * share) / 10)
      try {
        const first = folded(none, updates.slice(0, cut), { keepBytes: 40 })
        const second = folded(first, updates.slice(cut), { keepBytes: 40 })
        folded(second, [], 'all')
      } catch (error) {
        // An update concurrent with the compacted history cannot be merged, and the log would reject it.
        if (!isNitroError(error, 'HistoryCompacted')) throw error
      }
    })
    await fc.assert(property, { numRuns: 60 })
  })

  test('forgets the older half of too much history, and late work on the other half still merges', () => {
    const updates = openings(100, 'some words ')
    const doc = new Doc({ replica: 900 })
    const late = new Doc({ replica: 901 })
    doc.applyAll(updates)
    late.applyAll(updates.slice(0, 90))
    late.text('body').insert(0, 'late ')
    const { document, historyBytes } = foldDocument(none, updates, { keepBytes: 3_000 })
    expect(historyBytes).toBeGreaterThan(1_000)
    expect(historyBytes).toBeLessThan(3_000)
    const update = must(late.commit())
    const base = folded(document, [update], { keepBytes: 3_000 })
    doc.apply(update)
    expect(Doc.decode(base, { replica: 902 }).value()).toEqual(doc.value())
  })

  test('with all history forgotten leaves no deleted text', () => {
    const doc = new Doc({ replica: 1 })
    doc.text('note').insert(0, 'the secret word')
    const updates = [must(doc.commit())]
    doc.text('note').delete(4, 7)
    updates.push(must(doc.commit()))
    const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1')
    expect(text(folded(none, updates, { keepBytes: 1_000 }))).toContain('secret')
    expect(text(folded(none, updates, 'all'))).not.toContain('secret')
  })

  test('forgets nothing while people write at once without a quiet moment, and tells how much there is', () => {
    const [a, b] = [new Doc({ replica: 1 }), new Doc({ replica: 2 })]
    const updates: Uint8Array[] = []
    for (let i = 0; i < 40; i++) {
      const made = [a, b].map((doc) => must(doc.transact(() => doc.text('body').insert(0, 'typed at once '))))
      updates.push(...made)
      a.apply(made[1] as Uint8Array)
      // The other replica is always one change behind.
      b.apply((i === 0 ? made[0] : updates.at(-4)) as Uint8Array)
    }
    const { historyBytes, document } = foldDocument(none, updates, { keepBytes: 100 })
    expect(historyBytes).toBeGreaterThan(400)
    expect(Doc.decode(document, { replica: 3 }).settledAt.size).toBe(0)
    expect(foldDocument(document, [], 'all').historyBytes).toBeLessThan(50)
  })
})

describe('comparing', () => {
  const original = new Doc({ replica: 1 })
  original.text('note').insert(0, 'one two three')
  const updates = [must(original.commit())]

  test('finds a fold that loses a word or an update, and bytes that are no document', () => {
    const less = new Doc({ replica: 1 })
    less.text('note').insert(0, 'one three xxx')
    expect(compareFold(none, updates, less.encode())).toBe('text "note": another value')
    original.text('note').insert(0, 'zero ')
    const later = [...updates, must(original.commit())]
    expect(compareFold(none, later, folded(none, updates, 'all'))).toBe('writer 1 has 13 events instead of 18')
    expect(compareFold(none, updates, new Uint8Array([1, 2, 3]))).toContain("can't be opened")
  })

  test('finds kept history that is not what it was', () => {
    const [one, other] = ['word', 'work'].map((typed) => {
      const doc = new Doc({ replica: 1 })
      doc.text('note').insert(0, typed)
      doc.text('note').delete(0, 4)
      return must(doc.commit())
    }) as [Uint8Array, Uint8Array]
    expect(compareFold(none, [one], foldDocument(none, [other], { keepBytes: 1_000 }).document)).toContain('history')
    expect(compareFold(none, [one], foldDocument(none, [other], 'all').document)).toBeUndefined()
  })
})

test('a fold keeps a limited number of earlier writers, and notices a fold that has not kept them', () => {
  const doc = new Doc({ replica: 0 })
  const updates = Array.from({ length: 1_110 }, (_none, at) => {
    doc.core.replica = 2 ** 31 + at
    doc.core.allGiven()
    return doc.transact((one) => one.counter('views').add(1))
  })
  const [first, later] = [updates.slice(0, 1_100), updates.slice(1_100)]
  const fold = (base: Uint8Array, more: Uint8Array[], writersMax?: number): Uint8Array => {
    const { document } = foldDocument(base, more, 'all', writersMax && { day: 20_000, writersMax, orderBytesMax: 0 })
    expect(compareFold(base, more, document)).toBeUndefined()
    return document
  }
  const forgottenIn = (base: Uint8Array) => Substitutes.of(Doc.decode(base, { replica: 0 })).forgottenUpTo?.rid
  const base = fold(none, first, 200)
  expect(base.length - fold(none, first).length).toBeLessThan(660)
  const bases = [fold(base, later, 200), fold(base, later, 50), fold(base, later)]
  expect(bases.map(forgottenIn)).toEqual([undefined, 2 ** 31 + 59, 2 ** 31 + 110])
})
