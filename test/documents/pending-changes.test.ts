import { expect, test } from 'vitest'
import { Doc } from '../../crdt/index.ts'
import { spansIn } from '../../crdt/internal.ts'
import { PendingChanges, newWriter, rangeOf } from '../../src/documents/pending-changes.ts'

test('a change that is sent singly, although a committed one builds on it already, is still acknowledged', () => {
  const [ours, theirs] = [1, 2].map((replica) => new Doc({ replica }))
  const changes = new PendingChanges()
  const writer = newWriter(1)
  for (let from = 0; from < 3; from++) {
    theirs.apply(ours.transact((doc) => doc.text('t').insert(0, 'a')))
    changes.add({ ...rangeOf(writer, from + 1, 20), from })
  }
  changes.separate(changes.next(ours))
  ours.apply(theirs.transact((doc) => doc.text('t').insert(0, 'b')))
  expect(spansIn(changes.next(ours).update)).toMatchObject([{ rid: 1, seq: 0, length: 1 }])
})
