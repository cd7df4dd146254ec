/** The parser of Hocuspocus' messages, and the counting of acknowledgements. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import * as Y from 'yjs'
import { Acknowledgements } from '../../../src/platform/gateway/yjs/acknowledgements.ts'
import { decodeKeyedMessage, encodeKey } from '../../../src/platform/gateway/yjs/hocuspocus-messages.ts'
import { decodeMessage, encodeMessage } from '../../../src/platform/gateway/yjs/messages.ts'

const text = fc.string({ unit: 'grapheme', maxLength: 200 })

test('a token is read with its key, and is never mistaken for a message of y-websocket', async () => {
  await fc.assert(
    fc.property(text, text, (name, token) => {
      const key = `a${name}`
      const frame = Uint8Array.of(...encodeKey(key), 2, 0, ...encodeKey(token), ...encodeKey('4.8.0'))
      expect(decodeKeyedMessage(frame)).toEqual({ key, message: { type: 'token', token } })
      expect(() => decodeMessage(frame)).toThrow(/./)
    }),
  )
})

test('an update is read whole, and not at all if it is cut off or followed by more', async () => {
  await fc.assert(
    fc.property(text, fc.uint8Array(), fc.nat(), (key, bytes, cut) => {
      const frame = Uint8Array.of(...encodeKey(key), ...encodeMessage('update', bytes))
      expect(decodeKeyedMessage(frame)).toEqual({ key, message: { type: 'update', bytes } })
      expect(() => decodeKeyedMessage(frame.subarray(0, cut % frame.length))).toThrow(/./)
      expect(() => decodeKeyedMessage(Uint8Array.of(...frame, 0))).toThrow(/./)
    }),
  )
})

test('before the first answer, a later insertion is acknowledged when it is saved, and a deletion after a pause', () => {
  const doc = new Y.Doc()
  const updates: Uint8Array[] = []
  doc.on('update', (update) => updates.push(update))
  doc.getText().insert(0, 'queued')
  const request = decodeMessage(encodeMessage('ask', Y.encodeStateVector(doc)))
  doc.getText().insert(0, 'later')
  doc.getText().delete(0, 1)
  const owed = new Acknowledgements()
  owed.received(request, 1)
  for (const [at, bytes] of updates.entries()) owed.received({ type: 'update', bytes }, 2 + at)
  owed.received({ type: 'answer', bytes: Uint8Array.of(0, 0) }, 5)

  const whileUnsaved = [owed.tick(), owed.tick()]
  const whenSaved = owed.saved(5)
  owed.received({ type: 'update', bytes: updates[2] }, 6)

  expect([whileUnsaved, whenSaved, owed.saved(6)]).toEqual([[0, 0], 2, 1])
  expect([owed.tick(), owed.tick(), owed.tick()]).toEqual([0, 1, 0])
})
