/** The sizes of the changes that are found in a journal. */
import { expect, test } from 'vitest'
import { Doc } from '../../crdt/index.ts'
import { StoredChanges } from '../../src/documents/offline/stored-changes.ts'
import { newWriter, rangeOf } from '../../src/documents/pending-changes.ts'

test.each([1, 20])('an update of %i writers counts once among the pending bytes', (writers) => {
  const doc = new Doc({ replica: 0 })
  for (let replica = 1; replica <= writers; replica++)
    doc.apply(doc.fork(replica).transact((one) => one.text('t').insert(0, `written by ${replica}`)))
  const update = doc.since(new Map())
  const stored = new StoredChanges([update])
  const changes = [...doc.version()].flatMap(([replica, upTo]) => stored.divide(rangeOf(newWriter(replica), upTo, 0)))
  const bytes = changes.reduce((sum, change) => sum + change.bytes, 0)
  expect(changes).toHaveLength(writers)
  expect(bytes).toBeGreaterThanOrEqual(update.length)
  // Each share is rounded up.
  expect(bytes).toBeLessThan(update.length + writers)
})
