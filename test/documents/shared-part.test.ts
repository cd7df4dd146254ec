/** What a device sends to a peer that asks for the events that it lacks. */
import { expect, test } from 'vitest'
import { Doc } from '../../crdt/index.ts'
import { spansLackedBy, updateOfSpans } from '../../crdt/internal.ts'
import { newWriter } from '../../src/documents/pending-changes.ts'
import { sharedPartOf } from '../../src/documents/shared-changes.ts'

test.each([
  [0, {}],
  [2, { own: 'ab' }],
  [4, { own: 'abcd', later: 'y' }],
])('with %i of four events shared, it has all that does not build on the others', (shared, expected) => {
  const [doc, apart, peer] = [1, 2, 9].map((replica) => new Doc({ replica }))
  doc.text('own').insert(0, 'abcd')
  const later = doc.fork(3)
  later.text('later').insert(0, 'y')
  apart.text('apart').insert(0, 'x')
  for (const other of [later, apart]) doc.merge(other)
  const spans = sharedPartOf(doc, spansLackedBy(doc, peer.version()), [{ ...newWriter(1), shared }])
  peer.apply(updateOfSpans(doc, spans))
  expect([peer.value(), peer.pending]).toEqual([{ apart: 'x', ...expected }, 0])
})
