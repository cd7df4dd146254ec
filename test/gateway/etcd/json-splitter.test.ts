import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { JsonSplitter } from '../../../src/platform/gateway/etcd/json/json-splitter.ts'

/** Feeds a text in chunks of `pieceBytes`, and returns the complete objects and the remainder. */
function split(text: string, pieceBytes: number, bytesMax = 1_000): { texts: string[]; rest: string } {
  const splitter = new JsonSplitter(bytesMax)
  const texts: string[] = []
  const bytes = Buffer.from(text)
  for (let at = 0; at < bytes.length; at += pieceBytes) {
    splitter.push(bytes.subarray(at, at + pieceBytes), (one) => texts.push(one))
  }
  return { texts, rest: splitter.rest }
}

test('objects are found whole, in whatever pieces they come', async () => {
  const text = fc.string({ unit: fc.constantFrom('{', '}', '"', '\\', 'a', 'é', '😀'), maxLength: 6 })
  const object = fc.dictionary(text, fc.oneof(text, fc.dictionary(text, text, { maxKeys: 2 })), { maxKeys: 3 })
  await fc.assert(
    fc.property(fc.array(object, { maxLength: 4 }), fc.integer({ min: 1, max: 9 }), (objects, pieceBytes) => {
      const texts = objects.map((one) => JSON.stringify(one))
      const found = split(`${texts.join('\n')} `, pieceBytes, 1 << 20)
      expect(found.rest).toBe('')
      expect(found.texts.map((one) => one.trimStart())).toEqual(texts)
    }),
  )
})

test('what ends within an object is the rest', () => {
  expect(split('{"a":"}\\"}"} {"b":', 1)).toEqual({ texts: ['{"a":"}\\"}"}'], rest: '{"b":' })
})

describe('an object may have as many bytes as is said, and no more', () => {
  test.each([1, 7, 1_000])('in pieces of %i', (pieceBytes) => {
    const object = (bytes: number): string => `{"a":"${'x'.repeat(bytes - 8)}"}`
    expect(split(object(100).repeat(3), pieceBytes, 100).texts.length).toBe(3)
    if (pieceBytes < 100) expect(() => split(object(101), pieceBytes, 100)).toThrow('more than 100 bytes')
    expect(() => split('{'.repeat(101), pieceBytes, 100)).toThrow('more than 100 bytes')
  })
})

test('a quarter of a megabyte that comes byte by byte is taken in at once, not after half a minute', () => {
  const text = `{"a":"${'x'.repeat(1 << 18)}"}`
  expect(split(text, 1, 2 << 20)).toEqual({ texts: [text], rest: '' })
})
