/**
 * BFT members sign a fold only if they get the same bytes, whatever their version of Node.
 * The gate runs this file on the oldest and the newest Node that is supported.
 */
import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import { emptyBytes } from '../../base/index.ts'
import { Doc } from '../../crdt/index.ts'
import { foldDocument } from '../../src/documents/fold.ts'
import { playDocs } from '../crdt/laws/doc-history.ts'
import { cellKinds } from '../crdt/laws/doc-kinds.ts'
import { diceOf } from '../crdt/laws/history.ts'
import { sequenceKinds, undoneKinds } from '../crdt/laws/sequence-kinds.ts'

const modes = ['all', { keepBytes: 100 }, { keepBytes: 256 << 10 }] as const

/** If a hash here changes, members of two releases no longer sign each other's folds. */
function hashOfFolds(histories: readonly (readonly Uint8Array[])[]): string {
  const hash = createHash('sha256')
  for (const updates of histories) {
    for (const mode of modes) {
      const half = updates.length >> 1
      const base = foldDocument(emptyBytes, updates.slice(0, half), modes[2]).document
      const { document, historyBytes } = foldDocument(base, updates.slice(half), mode)
      hash.update(document).update(String(historyBytes))
    }
  }
  return hash.digest('hex').slice(0, 32)
}

test.each([
  ['without', 'd05221185e5e96fcfc02f1e3eb75dc90'],
  ['with', 'cd75a4f801eb8ef973e7f23c0a96de49'],
])('folds of concurrent edits of every type, %s fractions, have fixed bytes', (how, hash) => {
  const steps = ['edit', 'edit', 'edit', 'pull'] as const
  const histories = [...cellKinds, ...sequenceKinds, ...undoneKinds].map((kind, seed) => {
    const dice = diceOf(seed)
    const moves = Array.from({ length: 40 }, () => ({ replica: dice(3), what: steps[dice(4)], seed: dice(2 ** 30) }))
    const edit: typeof kind.edit = (doc, given) =>
      kind.edit(doc, Object.assign(given, { hasNoFractions: how === 'without' }))
    return playDocs({ ...kind, edit }, moves).bundles.map(({ bytes }) => bytes)
  })
  expect(hashOfFolds(histories)).toBe(hash)
})

test('folds have fixed bytes for text that collation, Unicode tables or compression would treat differently', () => {
  const collated = [
    'a',
    'B',
    'z',
    '10',
    '9',
    '\u00e4',
    'a\u0308',
    '\u0130',
    '\u0131',
    '\u00df',
    '\ufeff',
    '\uffff',
    '\0',
  ]
  const recent = ['\u{1fae8}', '\u{2ebf0}', '\u{10d50}', '\u{16ea0}', '\u{10ffff}', '\u{1f469}\u200d\u{1f4bb}']
  const updates = [...collated, ...recent].map((word, at) =>
    new Doc({ replica: at + 1, wallMs: () => 1_000 }).transact((doc) => {
      doc.text('body').insert(0, word.repeat(2_000))
      doc.map('map').set(word, { [word]: at, huge: 2n ** 70n })
      doc.counter(word).add(at + 1)
    }),
  )
  expect(hashOfFolds([updates])).toBe('05589624b2571c370e97734ffa7113fa')
})
