import * as fc from 'fast-check'
import { Packr } from 'msgpackr'
import { describe, expect, test } from 'vitest'
import { fromHex, NitroError } from '../../../base/index.ts'
import type { MessagePlace } from '../../../src/platform/service/codecs/codec.ts'
import { msgpack } from '../../../src/platform/service/codecs/msgpack.ts'
import { anyText } from '../support/texts.ts'

const place: MessagePlace = { service: 'shop', endpoint: 'buy', side: 'input' }
const encode = (value: unknown): Uint8Array => msgpack.encode(value, place)
const decode = (bytes: Uint8Array): unknown => msgpack.decode(bytes, place)
const hexBytes = (digits: string): Uint8Array => fromHex(digits.replaceAll(' ', '')) as Uint8Array
const foreign = new Packr({ useRecords: false, variableMapSize: true, int64AsType: 'number' })

/** Fields that are undefined are left out, and a name that reaches the prototype is refused, so neither is drawn. */
const key = anyText.filter((name) => name !== '__proto__')
const values = fc.letrec((tie) => ({
  scalar: fc.oneof(
    anyText,
    fc.string({ maxLength: 300 }),
    fc.integer(),
    fc.maxSafeInteger(),
    fc.double(),
    fc.bigInt(),
    fc.bigInt({ min: -(2n ** 66n), max: 2n ** 66n }),
    fc.boolean(),
    fc.constant(null),
    fc.date({ noInvalidDate: true }),
    fc.uint8Array({ maxLength: 300 }),
  ),
  value: fc.oneof(
    { maxDepth: 4, withCrossShrink: true },
    tie('scalar'),
    fc.array(fc.oneof(tie('value'), fc.constant(undefined)), { maxLength: 20 }),
    fc.dictionary(key, tie('value'), { maxKeys: 20, noNullPrototype: true }),
    fc
      .uniqueArray(fc.tuple(tie('scalar'), tie('value')), { maxLength: 5, selector: ([name]) => name })
      .map((pairs) => new Map(pairs)),
    fc.uniqueArray(tie('scalar'), { maxLength: 5 }).map((items) => new Set(items)),
  ),
})).value

describe('MessagePack', () => {
  test('gives back every value as it was', async () => {
    await fc.assert(
      fc.property(values, (value) => {
        expect(decode(encode(value))).toStrictEqual(value)
      }),
    )
  })

  test('reads what another implementation writes, and the other way round', async () => {
    // Through text and back: msgpackr has no -0.
    const plain = fc.json().filter((text) => !text.includes('__proto__'))
    await fc.assert(
      fc.property(plain, (text) => {
        const value: unknown = JSON.parse(text)
        expect(decode(foreign.pack(value))).toStrictEqual(value)
        expect(foreign.unpack(encode(value))).toStrictEqual(value)
      }),
    )
  })

  test('never fails but with InvalidArgument, whatever the bytes are', async () => {
    const bytes = fc.oneof(
      fc.uint8Array({ maxLength: 200 }),
      fc.tuple(values, fc.nat(), fc.nat(255)).map(([value, at, byte]) => {
        const message = encode(value).slice()
        message[at % message.length] = byte
        return message
      }),
    )
    await fc.assert(
      fc.property(bytes, (message) => {
        try {
          decode(message)
        } catch (error) {
          expect(error).toBeInstanceOf(NitroError)
          expect(error).toMatchObject({ code: 'InvalidArgument' })
        }
      }),
      { numRuns: 2000 },
    )
  })

  test.each([
    ['a list of 4 billion items', 'dd ff ff ff ff 01'],
    ['a map of 4 billion fields', 'df ff ff ff ff a1 61 01'],
    ['a text longer than the message', 'db ff ff ff ff 61'],
    ['a text that is no UTF-8', 'a2 c3 28'],
    ['two messages', '01 02'],
    ['a key that is a list', '81 90 01'],
    ['a type that the format does not have', 'c1'],
    ['an unknown extension', 'd4 63 00'],
  ])('refuses %s', (_what, digits) => {
    expect(() => decode(hexBytes(digits))).toThrow(/^invalid MessagePack at byte \d+: /)
  })

  test('lets no message change a prototype', () => {
    expect(() => decode(hexBytes('81 a9 5f 5f 70 72 6f 74 6f 5f 5f 80'))).toThrow(/__proto__/)
    expect(() => decode(hexBytes('81 d9 09 5f 5f 70 72 6f 74 6f 5f 5f 80'))).toThrow(/__proto__/)
  })

  test('refuses lists that are nested without end, both ways', () => {
    expect(() => decode(new Uint8Array(100_000).fill(0x91))).toThrow(/nested more than 64 deep/)
    const endless: unknown[] = []
    endless.push(endless)
    expect(() => encode(endless)).toThrow(/contains itself, can't be sent as MessagePack/)
  })

  test('refuses Sets that are nested directly in each other', () => {
    const message = Buffer.alloc(6 * 50_000)
    for (let at = 0; at < message.length; at += 6) {
      message.set([0xc9, 0, 0, 0, 0, 2], at)
      message.writeUInt32BE(message.length - at - 6, at + 1)
    }
    expect(() => decode(message)).toThrow(/nested more than 64 deep/)
  })

  test.each([-0, 1n, new Set([1]), new Map([[1, 2]])])('keeps %o, which msgpackr would change', (value) => {
    expect(decode(encode(value))).toStrictEqual(value)
    expect(decode(foreign.pack(value))).not.toStrictEqual(value)
  })

  test('reads integers of 64 bits as numbers, if numbers can hold them', () => {
    expect(decode(hexBytes('cf 00 00 01 8b cf e5 68 00'))).toBe(1_700_000_000_000)
    expect(decode(hexBytes('d3 ff ff ff ff ff ff ff fe'))).toBe(-2)
    expect(decode(hexBytes('cf ff ff ff ff ff ff ff ff'))).toBe(2n ** 64n - 1n)
  })

  test('leaves out fields that are undefined', () => {
    expect(decode(encode({ a: undefined, b: 1 }))).toStrictEqual({ b: 1 })
    const many = Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`field${i}`, i % 2 === 0 ? undefined : i]))
    expect(Object.keys(decode(encode(many)) as object)).toHaveLength(50)
  })

  test('writes objects of classes as their fields, or as they say themselves', () => {
    class Point {
      x = 1
      readonly add = undefined
    }
    expect(decode(encode(new Point()))).toStrictEqual({ x: 1 })
    expect(decode(encode({ link: new URL('http://127.0.0.1/') }))).toStrictEqual({ link: 'http://127.0.0.1/' })
    expect(decode(encode(new Uint8Array([1]).buffer))).toStrictEqual(new Uint8Array([1]))
  })

  test.each([
    ['a function', () => 1],
    ['a symbol', Symbol('a')],
    ['a Float32Array', new Float32Array(1)],
    ['an invalid Date', new Date(Number.NaN)],
  ])('refuses to write %s', (what, value) => {
    expect(() => encode({ value })).toThrow(`${what} can't be sent as MessagePack`)
    expect(decode(encode('the next message'))).toBe('the next message')
  })

  test('keeps messages apart, also when a value encodes another one while it is encoded', () => {
    const inner = { toJSON: () => [...encode('inner')] }
    class Outer {
      toJSON = inner.toJSON
    }
    const messages = [encode('first'), encode([new Outer(), 'x'.repeat(50_000)]), encode('last')]
    expect(messages.map(decode)).toStrictEqual(['first', [[...encode('inner')], 'x'.repeat(50_000)], 'last'])
  })

  test('gives bytes that do not change with the memory that the message lay in', () => {
    const message = Buffer.from(encode(new Uint8Array([1, 2, 3])))
    const bytes = decode(message)
    message.fill(0)
    expect(bytes).toStrictEqual(new Uint8Array([1, 2, 3]))
  })
})
