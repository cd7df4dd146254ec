import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { concatBytes, helloFields, isNitroError, NitroError } from '../../base/index.ts'
import { decodeHandshake, encodeHello, encodeRefusal, type Hello } from '../../net/index.ts'
import type { HelloFields } from '../../net/session/hello-fields.ts'
import { peer } from './peers.ts'

const bytes = (minLength: number, maxLength: number) => fc.uint8Array({ minLength, maxLength })
const anyHello: fc.Arbitrary<Hello> = fc.record({
  protocolMin: fc.constant(1),
  protocolMax: fc.integer({ min: 1, max: 255 }),
  role: fc.constantFrom('peer', 'client'),
  channel: fc.constantFrom('control', 'bulk', 'client'),
  clusterId: bytes(0, 64),
  name: fc.string({ maxLength: 60, unit: 'binary' }),
  incarnation: fc.oneof(bytes(0, 0), bytes(16, 16)),
  startId: bytes(8, 16),
  address: fc.string({ maxLength: 100 }),
  formatMin: fc.integer({ min: 0, max: 3 }),
  formatMax: fc.integer({ min: 3, max: 65_535 }),
  flags: fc.array(fc.string({ maxLength: 16 }), { maxLength: 64 }),
  extra: bytes(0, 300),
})
const anyFields: fc.Arbitrary<HelloFields> = fc.record(
  {
    keys: bytes(64, 64),
    joinProofs: fc.integer({ min: 1, max: 4 }).chain((count) => bytes(32 * count, 32 * count)),
    callee: bytes(16, 16),
    release: fc.constantFrom('1.2.3', '0.6.0-dev+a1'),
    capabilities: fc.uniqueArray(fc.nat(127), { minLength: 1, maxLength: 64 }).map((all) => all.sort((a, b) => a - b)),
  },
  { requiredKeys: [] },
)

describe('handshake codec', () => {
  test('a hello survives encoding', async () => {
    await fc.assert(
      fc.property(anyHello, (hello) => {
        expect(decodeHandshake(encodeHello(hello), hello)).toEqual({ kind: 'hello', hello })
      }),
    )
  })

  test('the tagged fields survive encoding', async () => {
    await fc.assert(
      fc.property(anyHello, anyFields, fc.integer({ min: 2, max: 255 }), (base, fields, protocolMax) => {
        const hello = { ...base, protocolMax }
        const frame = encodeHello({ ...hello, ...fields })
        const two = { protocolMin: 1, protocolMax: 2 }
        expect(decodeHandshake(frame, two)).toEqual({ kind: 'hello', hello: { ...hello, ...fields } })
        expect(frame.length - encodeHello(hello).length).toBeLessThanOrEqual(1024)
      }),
    )
  })

  test.each([
    ['unknown, which is skipped', [100, 2, 7, 7], undefined],
    ['that stands twice', [6, 1, 1, 6, 1, 1], 'MalformedFrame'],
    ['out of order', [100, 0, 6, 1, 1], 'MalformedFrame'],
    ['cut off', [2, 64, 1], 'MalformedFrame'],
    ['too long', [2, 65, ...new Uint8Array(65)], 'MalformedFrame'],
    ['too long for all fields together', [100, 0x80, 8, ...new Uint8Array(1024)], 'MalformedFrame'],
    ['with capabilities out of order', [6, 2, 5, 1], 'MalformedFrame'],
    ['with no join proof', [helloFields.joinProofs, 0], 'MalformedFrame'],
    ['with a part of a join proof', [helloFields.joinProofs, 33, ...new Uint8Array(33)], 'MalformedFrame'],
    ['with five join proofs', [helloFields.joinProofs, 0xa0, 1, ...new Uint8Array(160)], 'MalformedFrame'],
    ['with a short callee', [helloFields.callee, 15, ...new Uint8Array(15)], 'MalformedFrame'],
    ['with no capability', [6, 0], 'MalformedFrame'],
    ['with a line break in the release', [10, 2, 49, 10], 'MalformedFrame'],
  ])('a field %s', (_what, field, code) => {
    const plain = { ...peer('n1'), keys: new Uint8Array(0), capabilities: [], release: undefined }
    const frame = concatBytes([encodeHello(plain), Uint8Array.from(field)])
    const decode = (): unknown => decodeHandshake(frame, peer('n2'))
    if (code === undefined) expect(decode()).toMatchObject({ kind: 'hello', hello: { name: 'n1' } })
    else expect(decode).toThrow(expect.objectContaining({ code }))
  })

  test('decoding any bytes, or a damaged hello, gives a value or a typed error', async () => {
    const valid = encodeHello(peer('n1'))
    const damaged = fc
      .array(fc.tuple(fc.nat(valid.length - 1), fc.nat(255)), { minLength: 1, maxLength: 4 })
      .map((edits) => edits.reduce((frame, [at, value]) => frame.with(at, value), valid))
    const refusal = encodeRefusal(new NitroError('Overloaded', 'busy', { details: { a: 1, b: ['x'] } }), 1, 1)
    const damagedRefusal = fc
      .tuple(fc.nat(refusal.length - 1), fc.nat(255))
      .map(([at, value]) => refusal.with(at, value))
    await fc.assert(
      fc.property(fc.oneof(bytes(0, 200), damaged, damagedRefusal), (frame) => {
        try {
          decodeHandshake(frame, { protocolMin: 1, protocolMax: 1 })
          return true
        } catch (error) {
          return isNitroError(error, 'MalformedFrame')
        }
      }),
      { numRuns: 2_000 },
    )
  })

  test('every truncation is malformed, but one between two tagged fields', () => {
    const hello = peer('n1')
    const valid = encodeHello(hello)
    const unnamed = { ...hello, release: undefined }
    const shorter = [unnamed, { ...unnamed, capabilities: [] }, { ...unnamed, capabilities: [], keys: undefined }]
    const whole = shorter.map((one) => encodeHello(one).length)
    for (let length = 0; length < valid.length; length++) {
      const decode = (): unknown => decodeHandshake(valid.subarray(0, length), hello)
      if (whole.includes(length)) expect(decode()).toMatchObject({ kind: 'hello' })
      else expect(decode).toThrow('malformed')
    }
  })

  test('of a hello without a common version only the range is read', () => {
    const future = encodeHello(peer('n1', { protocolMin: 5, protocolMax: 9 })).slice(0, 8)
    expect(decodeHandshake(future, peer('n2'))).toEqual({ kind: 'foreign', protocolMin: 5, protocolMax: 9 })
  })

  test.each([
    ['incarnation', { incarnation: new Uint8Array(15) }],
    ['start id', { startId: new Uint8Array(7) }],
    ['cluster id', { clusterId: new Uint8Array(65) }],
    ['name', { name: 'x'.repeat(257) }],
    ['flag', { flags: ['x'.repeat(65)] }],
    ['flags', { flags: Array.from({ length: 65 }, String) }],
    ['extra', { extra: new Uint8Array(33 * 1024) }],
    ['versions', { protocolMin: 3, protocolMax: 2 }],
    ['formats', { formatMin: 3, formatMax: 2 }],
  ])('a hello of ours with a bad %s is InvalidArgument', (_what, more) => {
    expect(() => encodeHello(peer('n1', more))).toThrow(expect.objectContaining({ code: 'InvalidArgument' }))
  })

  test('an error code of a later version is still readable', () => {
    const error = new NitroError('Closed', 'm')
    Object.assign(error, { code: 'FromTheFuture' })
    expect(decodeHandshake(encodeRefusal(error, 1, 1), peer('n1'))).toMatchObject({
      error: { code: 'ConnectionClosed', details: { code: 'FromTheFuture' } },
    })
  })

  test('details too large for a refusal are left out, the rest arrives', () => {
    const error = new NitroError('Closed', 'é'.repeat(5_000), { details: { big: 'x'.repeat(100_000), small: 1 } })
    const told = decodeHandshake(encodeRefusal(error, 1, 1), peer('n1'))
    expect(told).toMatchObject({ kind: 'refusal', error: { code: 'Closed', details: { small: 1 } } })
  })
})
