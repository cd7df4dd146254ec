/**
 * CRDT encodings from releases without undo operations, which undid a deletion by inserting a copy, still open and
 * merge unchanged.
 */
import { describe, expect, test } from 'vitest'
import { Doc } from '../../crdt/index.ts'

const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text.replaceAll(/\s/g, ''), 'base64'))

const updates = [
  `
    AQABAQEBABIABAABAWMAAAsBbQAADAF0AAANAWwAASAAEgFrCAF2FAEIAAEADwAKAQMBCgEDAgoBAwMAIAEoAAAAC2EgYm9sZCB3b3JkAQsEYm9s
    ZAICAQICAQYADgEIAAEADAADAQgBYgMD
  `,
  'AQABARQBAAgBAwALAW0AAAwBdAAADQFsAAAQAgYABAIBAAYACgIDAQMPAAcBEQQAAAAABwEBAAEABQA=',
  'AQACAQASAgEBAQQCAAADAAoBbwAACwFtAAAMAXQAAkAAAwACCgIIAAgBJRsDMjozCARsZWFmCgAAAAECAREIAWMJAQQMAAACZXIA',
  'AQABAR0BAAgBAwALAW0AAAwBdAAADQFsAAASAgEEAgEAAAoCAwEDDwoBAwIADgEQBAEABAAFYm9sZCAACQEAAAEAAwADAQ==',
].map(bytes)
const stored = bytes(
  `
    TgEAyAEBAAIBAQIBAgAkAAEEAgASBQABAWMAAAoBbwAACwFtAAAMAXQAAA0BbAADIAASAWsIAXYgARUKAggACAElGwMyOjMIBGxlYWY0BQgGAAEE
    AAECAQECAA8BBwAKAQMBCgEDAgoBAwMKAgMBAw8KAgMBAw8KAQMCAScBEQgBYzEEKBEQBAARAAECAQgBCAASYSBib2xkIHdvcmRib2xkIGVyAQsE
    Ym9sZAICAQICAQYAGAMIAQAABQADAAwBCQEGAAMBCAFiAwMDAQ==
  `,
)
const compacted = bytes(
  `
    TgEA4AEBAUECASUCBQACAgEBYwABAWsBARIAAQgBdgAKAW8AAQACAgMDMjozAAElAQMyOjMAASUAAQMyOjMBAgQAAggEbGVhZgIBAQIBAgAkAAEE
    AgASAwALAW0AAAwBdAAADQFsAAA0BQgGAAEEAAECAQECAA8BBwAKAQMBCgEDAgoBAwMKAgMBAw8KAgMBAw8KAQMCAScBEQgBYy4EKBEQBAARAAEC
    AQgBCAECBA1hIHdvcmRib2xkIGVyAQsEYm9sZAICAQICAQYAGAMIAQAABQADAAwBCQEGAQAACAFiAwMDAQ==
  `,
)
const value = { c: { k: 'v' }, l: [1, 'b', 3], m: [1, 2, 'c'], o: [['2:3', 'leaf', []]], t: 'a bold erword' }

describe('what earlier versions wrote', () => {
  test('opens with the same value and marks, and has the same bytes afterwards', () => {
    for (const document of [stored, compacted]) {
      const doc = Doc.decode(document, { replica: 7 })
      expect(doc.value()).toEqual(value)
      expect(doc.text('t').spans()).toMatchObject([{ start: 7, end: 9 }])
      expect(doc.encode()).toEqual(document)
    }
  })

  test('merges in any order, and goes on in a document in which something is taken back', () => {
    for (const order of [updates, updates.toReversed()]) {
      const doc = new Doc({ replica: 7 })
      for (const update of order) doc.apply(update)
      expect(doc.value()).toEqual(value)
      expect(doc.encode()).toEqual(stored)
      const stack = doc.undoStack()
      doc.text('t').delete(0, 7)
      doc.list('l').delete(1)
      doc.commit()
      stack.undo()
      expect(doc.value()).toEqual(value)
      const copy = Doc.decode(doc.encode(), { replica: 8 })
      expect(copy.value()).toEqual(value)
      for (const update of updates) copy.apply(update)
      expect(copy.encode()).toEqual(doc.encode())
    }
  })
})
