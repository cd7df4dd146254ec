import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { Codec, MessagePlace } from '../../../src/platform/service/codecs/codec.ts'
import { codecTable } from '../../../src/platform/service/codecs/table.ts'
import { anyText } from '../support/texts.ts'

const place: MessagePlace = { service: 'shop', endpoint: 'buy', side: 'input' }

describe('the table of codecs', () => {
  test('finds them by name and by media type', () => {
    const table = codecTable()
    expect(table.named('json')).toBe(table.ofType('Application/JSON; charset=utf-8'))
    expect(table.named('msgpack')).toBe(table.ofType('application/x-msgpack'))
    expect(table.ofType('image/png')).toBeUndefined()
    expect(() => table.named('xml')).toThrow('there is no codec "xml", only json, msgpack, text, bytes')
  })

  test('prefers those that an app adds', () => {
    const own: Codec = { ...codecTable().named('json'), types: ['application/json', 'application/x-own'] }
    expect(codecTable([own]).named('json')).toBe(own)
    expect(codecTable([own]).ofType('application/x-own')).toBe(own)
  })
})

describe('the codecs text and bytes', () => {
  const { named } = codecTable()

  test('give back what they were given', async () => {
    const text = named('text')
    await fc.assert(fc.property(anyText, (one) => text.decode(text.encode(one, place), place) === one))
    const bytes = named('bytes')
    await fc.assert(
      fc.property(fc.uint8Array(), (one) => {
        expect(bytes.decode(bytes.encode(one, place), place)).toStrictEqual(one)
      }),
    )
  })

  test('refuse values that are neither', () => {
    expect(() => named('text').encode({ a: 1 }, place)).toThrow("can't be sent as text")
    expect(() => named('bytes').encode(3, place)).toThrow("can't be sent as bytes")
    expect(() => named('text').decode(new Uint8Array([0xff]), place)).toThrow('no UTF-8')
  })
})
