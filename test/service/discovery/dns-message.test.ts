import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { isNitroError } from '../../../base/index.ts'
import { announcementOf, announcementsIn } from '../../../src/platform/service/discovery/announcement.ts'
import { decodeDns, encodeDns } from '../../../src/platform/service/discovery/dns-message.ts'
import type { DnsMessage } from '../../../src/platform/service/discovery/dns-message.ts'

const u16 = fc.integer({ min: 0, max: 0xffff })
const name = fc.array(
  fc.string({ minLength: 1, maxLength: 12, unit: 'grapheme' }).filter((label) => !label.includes('.')),
  { maxLength: 5 },
)
const data = fc.oneof(
  fc.record({ type: fc.constant('A' as const), address: fc.ipV4() }),
  fc.record({
    type: fc.constant('AAAA' as const),
    address: fc.ipV6().map((address) => new URL(`http://[${address}]`).hostname.slice(1, -1)),
  }),
  fc.record({ type: fc.constant('PTR' as const), target: name }),
  fc.record({ type: fc.constant('SRV' as const), priority: u16, weight: u16, port: u16, target: name }),
  fc.record({ type: fc.constant('TXT' as const), texts: fc.array(fc.string({ maxLength: 80 }), { minLength: 1 }) }),
)
const record = fc
  .tuple(data, name, fc.integer({ min: 0, max: 2 ** 32 - 1 }))
  .map(([one, name, ttlSeconds]) => ({ ...one, name, ttlSeconds }))
const message: fc.Arbitrary<DnsMessage> = fc.record({
  id: u16,
  isResponse: fc.boolean(),
  questions: fc.array(fc.record({ name, type: fc.constantFrom('PTR', 'NSEC', 'ANY') }), { maxLength: 3 }),
  records: fc.array(record, { maxLength: 8 }),
})

/** Reads a packet as far as it goes. */
function read(packet: Uint8Array): void {
  try {
    announcementsIn(decodeDns(packet), 'default', () => true)
  } catch (error) {
    if (!isNitroError(error, 'MalformedFrame')) throw error
  }
}

describe('messages of the DNS', () => {
  test('refuse a line break in a name', () => {
    const questions = [{ name: ['a\u2028', 'b'], type: 'PTR' }] as const
    expect(() => encodeDns({ id: 0, isResponse: false, questions, records: [] })).toThrow('line break')
  })

  test('are read as they were written', async () => {
    const isFitting = (one: DnsMessage): boolean => {
      try {
        return encodeDns(one).length > 0
      } catch {
        return false
      }
    }
    const check = (one: DnsMessage): void => {
      expect(decodeDns(encodeDns(one))).toEqual(one)
    }
    await fc.assert(fc.property(message.filter(isFitting), check))
  })

  test('may be anything: a reader finds out, and goes on', async () => {
    await fc.assert(fc.property(fc.uint8Array({ maxLength: 600 }), read), { numRuns: 2_000 })
    const changed = fc.tuple(message, fc.array(fc.tuple(fc.nat(), fc.integer({ min: 0, max: 255 })), { maxLength: 8 }))
    await fc.assert(
      fc.property(changed, ([one, changes]) => {
        let packet: Uint8Array
        try {
          packet = encodeDns(one)
        } catch {
          return
        }
        for (const [at, byte] of changes) packet[at % packet.length] = byte
        read(packet)
        read(packet.subarray(0, changes.length * 7))
      }),
      { numRuns: 2_000 },
    )
  })

  test('have names that end like earlier ones', () => {
    const header = [0, 7, 0x84, 0, 0, 1, 0, 1, 0, 0, 0, 0]
    const question = [1, 0x61, 2, 0x62, 0x63, 0, 0, 12, 0, 1]
    const answer = [1, 0x78, 0xc0, 14, 0, 12, 0, 1, 0, 0, 0, 9, 0, 2, 0xc0, 12]
    expect(decodeDns(Uint8Array.from([...header, ...question, ...answer]))).toEqual({
      id: 7,
      isResponse: true,
      questions: [{ name: ['a', 'bc'], type: 'PTR' }],
      records: [{ name: ['x', 'bc'], ttlSeconds: 9, type: 'PTR', target: ['a', 'bc'] }],
    })
  })

  test.each([
    ['a name that leads to itself', [0xc0, 12]],
    ['a name that leads forward', [0xc0, 40]],
    ['a label of an unknown kind', [0x80, 0]],
    ['a name without an end', [1, 0x61]],
  ])('are refused for %s', (_, bytes) => {
    const packet = Uint8Array.from([0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, ...bytes])
    expect(() => decodeDns(packet)).toThrow('malformed DNS message')
  })

  test('are refused for too many parts before any is read', () => {
    expect(() => decodeDns(Uint8Array.from([0, 0, 0, 0, 255, 255, 0, 0, 0, 0, 0, 0]))).toThrow('too many parts')
  })
})

const instance = { id: 'i', service: 's', version: '1', user: undefined, metadata: {}, address: '10.0.0.1:80' }
const response = (records) => encodeDns({ id: 0, isResponse: true, questions: [], records })

test.each([
  ...['::', '::1', 'fe80::1', '2001:db8::1:0:0:1', '1:0:0:2::3', '1:2:3:4:5:6:7:8'].map((text) => [text, text]),
  ['fe80::1%eth0', 'fe80::1'],
  ['::ffff:1.2.3.4', '::ffff:102:304'],
])('the address %s arrives as %s', (address, expected) => {
  const { records } = decodeDns(response([{ name: ['a'], ttlSeconds: 1, type: 'AAAA', address }]))
  expect(records).toMatchObject([{ address: expected }])
})

test('a packet that is cut off anywhere is refused', () => {
  const packet = response(announcementOf(instance, 'n', 'i'))
  for (let length = 0; length < packet.length; length++) {
    expect(() => decodeDns(packet.subarray(0, length)), `${length} of ${packet.length} bytes`).toThrow(
      'malformed DNS message',
    )
  }
})

test('an instance is found although its label has a dot', () => {
  const text = Buffer.from(response(announcementOf(instance, 'n', 'v1_2'))).toString('latin1')
  const packet = Buffer.from(text.replaceAll('v1_2', 'v1.2'), 'latin1')
  expect(announcementsIn(decodeDns(packet), 'n', () => true)).toMatchObject([{ label: 'v1.2', instance }])
})

test('the data of unused record types is skipped without being parsed, and all lengths are checked first', () => {
  const decode = (...records: string[]) =>
    decodeDns(Buffer.from(`000084000000000${records.length}00000000${records.join('')}`, 'hex'))
  const [nsec, address] = ['00002f000100000001', '000001000100000001']
  expect(decode(`${nsec}0002c0ff`, `${address}00040a000001`).records).toMatchObject([{ address: '10.0.0.1' }])
  expect(() => decode(`${nsec}ffff00`)).toThrow('longer than its packet')
  expect(() => decode(`${address}00050a00000100`)).toThrow('has the wrong length')
})
