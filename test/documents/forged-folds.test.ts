/** A document that can't be folded fills up and refuses all changes, so no update that a BFT log stores may cause that. */
import { expect, test } from 'vitest'
import { emptyBytes, isNitroError } from '../../base/index.ts'
import { Doc, Ledger } from '../../crdt/index.ts'
import { compareFold, foldDocument } from '../../src/documents/fold.ts'
import { forge } from '../crdt/laws/forge.ts'
import { diceOf } from '../crdt/laws/history.ts'

const modes = ['all', { keepBytes: 100 }, { keepBytes: 256 << 10 }] as const

/** Forges updates for a base, and returns those that the log would store. */
function forgedUpdates(base: Uint8Array, dice): Uint8Array[] {
  const [ledger, doc] = [Ledger.of(base), Doc.decode(base, { replica: 0 })]
  return Array.from({ length: 6 }).flatMap(() => {
    const update = forge(dice, doc.version())
    try {
      const judged = ledger.judge(update, () => base)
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
  for (let seed = 0; seed < 300; seed++) {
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

test('a writer whose count is forgotten cannot give the name of its comment again', () => {
  const doc = new Doc({ replica: 5_000 })
  doc.transact(() => doc.text('body').insert(0, 'text'))
  doc.apply(doc.fork(1).transact((own) => own.text('body').mark(0, 2, 'note', 'mine', { many: true })))
  const base = doc.encode()
  for (let at = 0; at < 1_100; at++) {
    doc.apply(Doc.decode(base, { replica: 2 ** 31 + at }).transact((own) => own.counter('visits').add(1)))
  }
  doc.transact(() => doc.counter('visits').add(1))
  const { document } = foldDocument(doc.encode(), [], 'all')
  const [again, fresh] = [1, 2].map((replica) => {
    const own = Doc.decode(document, { replica })
    return own.transact(() => own.text('body').insert(0, 'x'))
  })
  const ledger = Ledger.of(document)
  expect(() => ledger.judge(again, () => document)).toThrow('a writer that is forgotten')
  expect(ledger.judge(fresh, () => document).unknown).toBe(1)
})

test('a forged removal of a part of a comment removes all of it', () => {
  const doc = new Doc({ replica: 1 })
  const text = doc.text('body')
  text.insert(0, 'text')
  const name = text.mark(0, 4, 'note', 'mine', { many: true })
  const made = doc.commit()
  const { content } = text.place
  content.marks.items[0] = { ...content.marks.items[0], end: content.anchorAt(2, 'before') }
  const removal = doc.transact(() => text.removeMark(name))
  const { document } = foldDocument(emptyBytes, [made, removal], 'all')
  expect(Doc.decode(document, { replica: 0 }).text('body').spans()).toEqual([])
})
