/**
 * Transcoding the store's records directly into an etcd RangeResponse gives the same bytes as encoding it from objects.
 */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ByteWriter } from '../../../base/index.ts'
import { RangePage } from '../../../execution/codec.ts'
import type { KvEntry } from '../../../execution/codec.ts'
import { rangeResponseOf } from '../../../src/platform/gateway/etcd/services/kv-requests.ts'
import { codecOf } from '../../../src/platform/gateway/etcd/schema/messages.ts'
import { replyWithPage } from '../../../src/platform/gateway/etcd/schema/range-encoder.ts'

const codec = codecOf('RangeResponse')
/** Numbers around the borders where their encoding grows by a byte. */
const number = fc.oneof(
  fc.constantFrom(0, 1, 126, 127, 128, 16_382, 16_383, 16_384, 2 ** 31 - 1, 2 ** 32, 2 ** 49 - 2, 2 ** 49 - 1),
  fc.nat(),
)
const bytes = (...lengths: number[]): fc.Arbitrary<Uint8Array> =>
  fc.tuple(fc.constantFrom(...lengths), fc.nat(255)).map(([length, byte]) => new Uint8Array(length).fill(byte))
const record: fc.Arbitrary<KvEntry> = fc.record({
  key: bytes(1, 8, 127, 128, 300),
  // The longest values exceed the buffer that most responses share.
  value: bytes(0, 1, 126, 127, 128, 256, 16_383, 16_384, 40_000),
  createRevision: number,
  modRevision: number,
  version: number,
  lease: number,
})

function payloadOf(revision: number, count: number, more: boolean, records: readonly KvEntry[]): Uint8Array {
  const writer = new ByteWriter()
  writer.uint(revision)
  writer.uint(count)
  writer.u8(more ? 1 : 0)
  writer.uint(records.length)
  for (const { key, value, createRevision, modRevision, version, lease } of records) {
    writer.blob(key)
    for (const one of [createRevision, modRevision, version, lease]) writer.uint(one)
    writer.blob(value)
  }
  return writer.take()
}

test('an answer is written alike from records and from objects', async () => {
  await fc.assert(
    fc.property(fc.array(record, { maxLength: 12 }), number, fc.boolean(), (records, revision, more) => {
      const count = records.length + (more ? revision : 0)
      const header = { cluster_id: 2 ** 51, member_id: 1, revision, raft_term: 7 }
      const wanted = codec.encode(rangeResponseOf({ records, more, count }, header))
      const shown: Uint8Array[] = []
      const page = RangePage.ofRange(payloadOf(revision, count, more, records))
      const reply = (message: Uint8Array): void => {
        shown.push(message.slice())
        // Another response, encoded while this one is being read, must not overwrite it.
        replyWithPage(page, {}, { reply: () => {} })
        expect(Buffer.compare(message, wanted)).toBe(0)
      }
      replyWithPage(page, header, { reply })
      expect(shown.map((message) => Buffer.compare(message, wanted))).toEqual([0])
      expect(codec.decode(wanted).kvs).toHaveLength(records.length)
    }),
    { numRuns: 300 },
  )
})

test('records are there as objects for who asks for them', () => {
  const records = [
    { key: Uint8Array.of(1), value: Uint8Array.of(2), createRevision: 3, modRevision: 4, version: 5, lease: 6 },
  ]
  const page = RangePage.ofRange(payloadOf(9, 1, false, records))
  expect(page).toMatchObject({ revision: 9, count: 1, more: false, length: 1 })
  expect(page.records).toEqual(records)
})

test('a piece of a snapshot is read back as it was, although its memory is used again', async () => {
  const { decode, encode } = codecOf('SnapshotResponse')
  await fc.assert(
    fc.property(bytes(1, 127, 128, 65_540), number, fc.nat(1), (blob, revision, remaining) => {
      const message = { header: { revision }, remaining_bytes: remaining, version: '3.5.0' }
      const lent = blob.slice()
      const encoded = encode({ ...message, blob: lent })
      lent[0] ^= 1
      const read = decode(encoded)
      expect(read).toMatchObject(message)
      expect(Buffer.compare(read.blob, blob)).toBe(0)
    }),
  )
})
