/** A journal is loaded with the updates of other journals that it builds on, and with no others. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { Doc } from '../../crdt/index.ts'
import { neededUpdates } from '../../src/documents/offline/needed-updates.ts'

const writer = fc.nat(3)

/** Each change has a key of its own, and may follow a merge. `past` has the keys that its author had, with its own. */
function changesOf(steps) {
  const docs = [1, 2, 3, 4].map((replica) => new Doc({ replica }))
  return steps.map(([author, other], key) => {
    const doc = docs[author]
    if (other !== author) doc.merge(docs[other])
    doc.map('keys').set(String(key), true)
    return { update: doc.commit(), past: [...doc.map('keys').keys()].map(Number) }
  })
}

test('exactly the missing ancestors are chosen, in whichever order they are stored', async () => {
  const steps = fc.array(fc.tuple(writer, writer, fc.boolean(), fc.nat()), { minLength: 1, maxLength: 20 })
  await fc.assert(
    fc.property(steps, fc.nat(5), (all, known) => {
      const changes = changesOf(all)
      const updatesOf = (keys) => keys.map((key) => changes[key].update)
      const keys = [...changes.keys()]
      const doc = new Doc({ replica: 9 })
      doc.load(updatesOf(keys.slice(0, known)))
      const own = keys.filter((key) => all[key][2])
      const others = keys.filter((key) => !own.includes(key)).sort((a, b) => all[a][3] - all[b][3])
      const isMissing = (key) => key >= known && own.some((one) => changes[one].past.includes(key))
      expect(neededUpdates(doc, updatesOf(own), updatesOf(others))).toEqual(updatesOf(others.filter(isMissing)))
    }),
  )
})

test('another copy of an update that the journal has is not chosen, nor is a damaged one', () => {
  const [first, second, third] = changesOf([
    [0, 0],
    [1, 0],
    [1, 1],
  ]).map(({ update }) => update)
  const others = [second.slice(0, 3), second.slice(), first]
  expect(neededUpdates(new Doc({ replica: 9 }), [second, third], others)).toEqual([first])
})
