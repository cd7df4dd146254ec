/** Each built-in type, at a random path and in each format, arrives as docs/reference/values.md says or is refused with that path. */
import { createSecretKey } from 'node:crypto'
import { Readable } from 'node:stream'
import { runInNewContext } from 'node:vm'
import * as fc from 'fast-check'
import { describe, expect, onTestFinished, test } from 'vitest'
import { decodeValue, runningProgram, type Value } from '../../../base/index.ts'
import { ownValue } from '../../../crdt/codec/values.ts'
import { encodeWithin } from '../../../net/gossip/values.ts'
import type { Codec } from '../../../src/platform/service/codecs/codec.ts'
import { json } from '../../../src/platform/service/codecs/json.ts'
import { msgpack } from '../../../src/platform/service/codecs/msgpack.ts'
import { protobuf } from '../../../src/platform/service/codecs/protobuf.ts'
import { bytes, text } from '../../../src/platform/service/codecs/raw.ts'

const place = { service: 'shop', endpoint: 'echo', side: 'input' } as const
const through = (codec: Codec) => (value: unknown) => codec.decode(codec.encode(value, place), place)
const struct = protobuf(`syntax = "proto3"; import "google/protobuf/struct.proto";
  service Shop { rpc Echo (google.protobuf.Struct) returns (google.protobuf.Struct); }`)

class Point {
  x = 1
}
class TaggedPoint extends Point {
  readonly [Symbol.toStringTag] = 'TaggedPoint'
}
class Empty {
  describe() {
    return 'empty'
  }
}
class Private {
  readonly #cents = 5
  cents() {
    return this.#cents
  }
}

/** What arrives in each format. A format that is missing refuses the value. */
interface Sample {
  value: unknown
  msgpack?: unknown
  json?: unknown
  canonical?: unknown
}
const converted = (value: unknown, result: unknown): Sample => ({ value, msgpack: result, json: result })
const base64 = (value: Uint8Array) => Buffer.from(value).toString('base64')

const sendable: fc.Arbitrary<Sample>[] = [
  fc
    .oneof(fc.string({ unit: 'grapheme' }), fc.maxSafeInteger(), fc.boolean(), fc.constant(null))
    .map((value) => ({ value, msgpack: value, json: value, canonical: value })),
  fc.bigInt().map((value) => ({ value, msgpack: value, json: String(value), canonical: value })),
  fc.uint8Array().map((data) => ({ value: Buffer.from(data), msgpack: data, json: base64(data), canonical: data })),
  fc.uint8Array().map((data) => ({ value: data.buffer, msgpack: data, json: base64(data) })),
  fc.date({ noInvalidDate: true }).map((value) => ({ value, msgpack: value, json: value.toISOString() })),
  fc.uniqueArray(fc.integer()).map((items) => ({ value: new Set(items), msgpack: new Set(items), json: items })),
  fc
    .array(fc.tuple(fc.nat(), fc.string()))
    .map((pairs) => ({ value: new Map(pairs), msgpack: new Map(pairs), json: Object.fromEntries(pairs) })),
  ...[
    { value: new Map([[{ id: 1 }, 2]]), msgpack: new Map([[{ id: 1 }, 2]]) },
    converted(new URL('http://127.0.0.1/'), 'http://127.0.0.1/'),
    converted(new Point(), { x: 1 }),
    converted(new TaggedPoint(), { x: 1 }),
    converted(new Empty(), {}),
    { ...converted(runInNewContext('({ inner: {} })'), { inner: {} }), canonical: { inner: {} } },
    { value: runInNewContext('new Map([[1, 2]])'), msgpack: new Map([[1, 2]]), json: { 1: 2 } },
    converted(Object.assign(new Error('declined'), { code: 7 }), { code: 7, name: 'Error', message: 'declined' }),
    converted(new TypeError('wrong'), { name: 'TypeError', message: 'wrong' }),
    converted(new AggregateError([1]), { name: 'AggregateError', message: '' }),
    converted(new DOMException('late', 'TimeoutError'), { name: 'TimeoutError', message: 'late' }),
    converted(runInNewContext('new RangeError("far")'), { name: 'RangeError', message: 'far' }),
    converted(new Error('cut 😀'.slice(0, 5)), { name: 'Error', message: 'cut \ufffd' }),
  ].map((sample) => fc.constant(sample)),
]

const typedArrays = [
  Int8Array,
  Uint8ClampedArray,
  Int16Array,
  Uint16Array,
  Int32Array,
  Uint32Array,
  Float32Array,
  Float64Array,
  BigInt64Array,
  BigUint64Array,
]
const unsendable: unknown[] = [
  () => 1,
  Symbol('a'),
  new Date(Number.NaN),
  Promise.resolve(1),
  /a/,
  Object.assign(/a/, { note: 1 }),
  new WeakMap(),
  new WeakSet(),
  new WeakRef(place),
  new FinalizationRegistry(() => undefined),
  ...[1, 'text', true, 1n, Symbol('a')].map((primitive): unknown => Object(primitive)),
  ...typedArrays.map((Type) => new Type(1)),
  new DataView(new ArrayBuffer(1)),
  new SharedArrayBuffer(1),
  [1].values(),
  new Map([[1, 2]]).keys(),
  'a'.matchAll(/a/g),
  (function* () {
    yield 1
  })(),
  (async function* () {
    yield 1
  })(),
  new Blob(['a']),
  new File(['a'], 'a.txt'),
  new FormData(),
  new Headers({ a: '1' }),
  new URLSearchParams('a=1'),
  new Response('a'),
  new Request('http://127.0.0.1/'),
  new ReadableStream(),
  Readable.from(['a']),
  new AbortController().signal,
  new Event('a'),
  new TextDecoder(),
  new Intl.Locale('de'),
  new Intl.NumberFormat('de'),
  createSecretKey(Buffer.alloc(16)),
  new Private(),
  Object.create({ inherited: 1 }),
  runInNewContext('new WeakMap()'),
]

const paths = fc.array(fc.oneof(fc.nat(2), fc.constantFrom('a', 'items')), { maxLength: 5 })

function nested(path: (string | number)[], leaf: unknown) {
  const wrap = (inner: unknown, step: string | number) =>
    typeof step === 'number' ? [...Array.from({ length: step }, () => 'other'), inner] : { other: 1, [step]: inner }
  return { root: path.reduceRight(wrap, leaf) }
}

describe.each([
  ['MessagePack', 'msgpack', through(msgpack)],
  ['JSON', 'json', through(json)],
  ['Protocol Buffers', 'json', through(struct)],
  ['a document', 'canonical', (value: unknown) => ownValue(value as Value)],
  ['presence', 'canonical', (value: unknown) => decodeValue(encodeWithin(value, 'presenceBytes'))],
] as const)('in %s', (_name, format, send) => {
  test('each built-in type arrives with its content, or is refused with its path', async () => {
    for (const [seed, samples] of [
      ...sendable,
      ...unsendable.map((value) => fc.constant<Sample>({ value })),
    ].entries()) {
      const property = fc.property(samples, paths, (sample, path) => {
        const sent = nested(path, sample.value)
        const steps = path.map((step) => (typeof step === 'number' ? `[${step}]` : `.${step}`)).join('')
        if (format in sample) expect(send(sent)).toEqual(nested(path, sample[format]))
        else expect(() => send(sent)).toThrow(`(at root${steps}`)
      })
      await fc.assert(property, { seed, numRuns: 20 })
    }
  })

  test('a value of which nothing would be left is refused', () => {
    for (const value of unsendable) {
      expect(() => send(value)).toThrow(expect.objectContaining({ code: 'NotCanonical' }))
      const converting = Object.assign(new Point(), { toJSON: () => value })
      expect(() => send(converting)).toThrow(expect.objectContaining({ code: 'NotCanonical' }))
    }
  })
})

test.each([json, msgpack])('an error whose fields $name cannot carry arrives as its name and message', (codec) => {
  const circular = new Error('declined')
  const errors = [
    Object.assign(new Error('declined'), { body: 'a'.repeat(100_000), retry: Promise.resolve() }),
    Object.assign(new Error('declined'), { toJSON: () => ({ config: { adapter() {} } }) }),
    Object.assign(circular, { left: circular, right: circular }),
  ]
  for (const error of errors)
    expect(through(codec)(['first', error, 'last'])).toEqual(['first', { name: 'Error', message: 'declined' }, 'last'])
})

test("a program's method gets the results and messages that its log was written with", () => {
  runningProgram.method = {}
  onTestFinished(() => void (runningProgram.method = undefined))
  const coded = Object.assign(new Error('declined'), { code: 7 })
  const sent = through(json)([coded, Number.NaN, new Date(Number.NaN)])
  expect(sent).toEqual([{ code: 7, message: 'declined' }, null, null])
  expect(() => through(msgpack)([new Error('declined')])).toThrow(/^an Error can't be sent as MessagePack \(at \[0]\)$/)
  expect(() => through(msgpack)(Object.assign(coded, { retry() {} }))).toThrow('(at retry)')
})

test.each<[string, Codec, unknown]>([
  ["Infinity can't be sent as JSON; write null or a string (at a[0])", json, { a: [Infinity] }],
  ["NaN can't be sent as JSON", json, { a: Number.NaN }],
  [
    'two keys of the same name',
    json,
    new Map<unknown, number>([
      [1, 1],
      ['1', 2],
    ]),
  ],
  ['send only data (at save)', json, { id: 1, save() {} }],
  ["a RegExp can't be sent as JSON", json, { a: { toJSON: () => ({ b: /a/ }) } }],
  ['await it first', msgpack, { a: Promise.resolve(1) }],
  ['(at tea[1])', msgpack, new Map([['tea', new Set([1, /a/])]])],
  ['lone surrogate', msgpack, '\ud83d'],
  ["can't be sent as text", text, '\ud83d'],
  ["can't be sent as bytes", bytes, '\ud83d'],
  ['a key that has no string form', json, new Map([[Object.create(null), 1]])],
  ['a field named __proto__', msgpack, JSON.parse('{"__proto__":1}')],
  [
    'nested more than 64 deep',
    msgpack,
    nested(
      Array.from({ length: 62 }, () => 0),
      new Set([1]),
    ),
  ],
])('the sender is told: %s', (message, codec, value) => {
  expect(() => codec.encode(value, place)).toThrow(message)
})

test('JSON leaves out the bound methods of an instance', () => {
  expect(through(json)(Object.assign(new Point(), { move: () => 1 }))).toEqual({ x: 1 })
})
