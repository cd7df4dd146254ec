/**
 * BFT members sign a fold only if they get the same bytes, whatever their version of Node, and whatever updates a
 * Byzantine member has written. The gate runs this file on the oldest, the recommended and the newest Node.
 */
import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import { emptyBytes, isNitroError } from '../../base/index.ts'
import { Doc, Ledger } from '../../crdt/index.ts'
import { compareFold, foldDocument } from '../../src/documents/fold.ts'
import { playDocs } from '../crdt/laws/doc-history.ts'
import { cellKinds } from '../crdt/laws/doc-kinds.ts'
import { forge } from '../crdt/laws/forge.ts'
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

test('folds of concurrent edits of every type have fixed bytes', () => {
  const steps = ['edit', 'edit', 'edit', 'pull'] as const
  const histories = [...cellKinds, ...sequenceKinds, ...undoneKinds].map((kind, seed) => {
    const dice = diceOf(seed)
    const moves = Array.from({ length: 40 }, () => ({ replica: dice(3), what: steps[dice(4)], seed: dice(2 ** 30) }))
    return playDocs(kind, moves).bundles.map(({ bytes }) => bytes)
  })
  expect(hashOfFolds(histories)).toBe('HASH')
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
      doc.map('map').set(word, { [word]: 0.1 * at, tiny: 5e-324, huge: 1e21 })
      doc.counter(word).add(at + 1)
    }),
  )
  expect(hashOfFolds([updates])).toBe('HASH')
})

/** Forges updates for a base, and returns those that the log would store. */
function forgedUpdates(base: Uint8Array, dice): Uint8Array[] {
  const [ledger, doc] = [Ledger.of(base), Doc.decode(base, { replica: 0 })]
  return Array.from({ length: 6 }).flatMap(() => {
    const update = forge(dice, doc.version())
    try {
      const judged = ledger.judge(update, true)
      if (judged.unknown === 0 || judged.latestMs > 2 ** 40) return []
      ledger.admit(judged)
    } catch (error) {
      if (!isNitroError(error)) throw error
      return []
    }
    doc.apply(update)
    return [update]
  })
}

test('forged updates that the log stores can be folded, again and again', () => {
  const faults: string[] = []
  let stored = 0
  for (let seed = 0; seed < 100; seed++) {
    const dice = diceOf(seed)
    let base = new Doc({ replica: 0 }).encode()
    try {
      for (let round = 0; round < 3; round++) {
        const updates = forgedUpdates(base, dice)
        const { document } = foldDocument(base, updates, modes[dice(3)])
        expect(compareFold(base, updates, document)).toBeUndefined()
        stored += updates.length
        base = document
      }
    } catch (error) {
      faults.push(`seed ${seed}: ${String(error)}`)
    }
  }
  expect(faults).toEqual([])
  expect(stored).toBeGreaterThan(100)
})
