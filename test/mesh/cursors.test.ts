/** Cursors are untrusted input, because any reader of a document can send them. */
import { expect, test } from 'vitest'
import { Doc } from '../../crdt/index.ts'
import type { Anchor } from '../../crdt/index.ts'

const odd = [1.5, -1, '1', 1n, NaN, 1e99, null, undefined, {}]

test('what is no anchor has no position', () => {
  const text = new Doc({ replica: 1 }).text('body')
  text.insert(0, 'hello')
  const anchor = text.anchorAt(2, 'after')
  for (const value of odd) {
    for (const cursor of [value, { ...anchor, seq: value }, { ...anchor, rid: value }])
      expect(text.positionOf(cursor as Anchor)).toBeUndefined()
  }
})
