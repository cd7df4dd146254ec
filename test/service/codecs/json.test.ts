import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { NitroError, text, utf8 } from '../../../base/index.ts'
import type { MessagePlace } from '../../../src/platform/service/codecs/codec.ts'
import { json } from '../../../src/platform/service/codecs/json.ts'

const input: MessagePlace = { service: 'shop', endpoint: 'buy', side: 'input' }
const output: MessagePlace = { ...input, side: 'output' }
const written = (value: unknown): string => text(json.encode(value, output))
const read = (message: string): unknown => json.decode(utf8(message), input)

describe('JSON', () => {
  test('gives back every JSON value as it was', async () => {
    await fc.assert(
      fc.property(fc.json(), (message) => {
        fc.pre(!message.includes('__proto__'))
        const value: unknown = JSON.parse(message)
        expect(json.decode(json.encode(value, input), input)).toStrictEqual(value)
      }),
    )
  })

  test('writes what JSON lacks as the closest text or list', () => {
    const value = {
      at: new Date('2026-01-31T12:00:00Z'),
      bytes: new Uint8Array([1, 2, 250]),
      big: 2n ** 70n,
      map: new Map([[1, new Set(['a'])]]),
      link: new URL('http://127.0.0.1/'),
      absent: undefined,
    }
    expect(JSON.parse(written(value))).toStrictEqual({
      at: '2026-01-31T12:00:00.000Z',
      bytes: 'AQL6',
      big: '1180591620717411303424',
      map: { 1: ['a'] },
      link: 'http://127.0.0.1/',
    })
  })

  test('has an empty message for no input, and null for no answer', () => {
    expect(json.encode(undefined, input)).toHaveLength(0)
    expect(json.decode(new Uint8Array(), input)).toBeUndefined()
    expect(written(undefined)).toBe('null')
  })

  test.each([
    ['{"a":a}', 'line 1, column 6: unexpected "a"'],
    ['{"a": 1,\n  "b" 2}', 'line 2, column 7: unexpected "2"'],
    ['[1, 2', 'line 1, column 6: it ends too early'],
    ['', undefined],
    ['[1,]', 'line 1, column 4: unexpected "]"'],
    ['{"a":1}}', 'line 1, column 8: unexpected "}"'],
    ["{'a':1}", 'line 1, column 2: unexpected "\'"'],
    ['{"a":01}', 'line 1, column 7: unexpected "1"'],
    ['["a\nb"]', 'line 1, column 4: unexpected "\\n"'],
    ['{,}', 'line 1, column 2: unexpected ","'],
  ])('tells the place where %j is no JSON', (message, place) => {
    if (place === undefined) expect(read(message)).toBeUndefined()
    else expect(() => read(message)).toThrow(`invalid JSON at ${place}`)
  })

  test('finds a place in every text that the engine refuses', async () => {
    const almost = fc.array(
      fc.constantFrom('{', '}', '[', ']', ',', ':', '"a"', '1', '-', '.5', 'true', 'nul', ' ', '"', '\\u00', '\\'),
    )
    await fc.assert(
      fc.property(almost, (parts) => {
        const message = parts.join('')
        fc.pre(message !== '')
        let expected: unknown
        try {
          expected = JSON.parse(message)
        } catch {
          expect(() => read(message)).toThrow(/^invalid JSON at line 1, column \d+: (unexpected "|it ends too early)/)
          return
        }
        expect(read(message)).toStrictEqual(expected)
      }),
      { numRuns: 2000 },
    )
  })

  test('refuses what could reach a prototype, however it is written', () => {
    expect(() => read('{"__proto__":{"isAdmin":true}}')).toThrow(/__proto__/)
    expect(() => read(String.raw`[{"\u005f_proto__":{}}]`)).toThrow(/__proto__/)
    expect(read('{"text":"__proto__"}')).toStrictEqual({ text: '__proto__' })
  })

  test('refuses lists that are nested without end, both ways', () => {
    expect(() => read('['.repeat(100_000) + ']'.repeat(100_000))).toThrow(/nested more than 64 deep/)
    const endless: Record<string, unknown> = {}
    endless['self'] = endless
    expect(() => written(endless)).toThrow(/contains itself, can't be sent as JSON/)
    expect(() => written({ big: 1n, endless })).toThrow(/contains itself, can't be sent as JSON/)
  })

  test('refuses text that is no UTF-8', () => {
    expect(() => json.decode(new Uint8Array([0x22, 0xc3, 0x28, 0x22]), input)).toThrow(NitroError)
  })
})
