/** What a member hands to a fold. */
import { expect, test } from 'vitest'
import { documentKinds } from '../../execution/format/document-codec.ts'
import { readWholeDocument } from '../../src/replica/documents/read-document.ts'
import { VirtualTime } from '../net/schedulers.ts'

test.each([
  [750, 30],
  [751, 0],
])('a base of %i bytes out of 1,000 leaves %i for the order of insertions', async (bytes, orderBytesMax) => {
  const time = new VirtualTime()
  const documents = {
    documentBytes: 1_000,
    retention: { day: 1, writersMax: 5, orderBytesMax: 30 },
    base: () => ({ kind: documentKinds.nitro, created: 1, upTo: 1, document: new Uint8Array(bytes).fill(1) }),
    updates: () => ({ created: 1, upTo: 1, updates: [], more: false }),
  }
  const { retention } = await time.until(readWholeDocument(() => documents, time, 'n', 1))
  expect(retention).toEqual({ day: 1, writersMax: 5, orderBytesMax })
})
