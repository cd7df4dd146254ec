/** The bytes that release 0.2.0 sends and stores as MessagePack, DNS and tar. No change of code or library may alter them. */
import { createHash } from 'node:crypto'
import { chmodSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { hex } from '../base/index.ts'
import { listFolder, pack } from '../src/platform/runner/sources/folder.ts'
import { decodeMsgpack } from '../src/messages/codecs/msgpack-decoder.ts'
import { encodeMsgpack } from '../src/messages/codecs/msgpack-encoder.ts'
import { announcementOf } from '../src/platform/service/discovery/announcement.ts'
import { decodeDns, encodeDns } from '../src/platform/service/discovery/dns-message.ts'
import { decodeCall, encodeCall } from '../src/wire/envelopes.ts'
import { encodeAuditEvent } from '../src/node/admin/audit-stream.ts'
import { folderWith } from './runner/folders.ts'

test('an envelope keeps its bytes', () => {
  const numbers = [0, 127, 128, 256, 65_536, 2 ** 32, -1, -32, -40_000, 0.5]
  const params = { numbers, text: 'é😀'.repeat(6), bytes: Uint8Array.of(1, 2), flags: [true, false, null] }
  const call = { id: 1, method: 'm', params }
  expect(hex(encodeCall(call))).toMatchInlineSnapshot(
    `"83a2696401a66d6574686f64a16da6706172616d7384a76e756d626572739a007fcc80cd0100ce00010000cb41f0000000000000ffe0d2ffff63c0cb3fe0000000000000a474657874d924c3a9f09f9880c3a9f09f9880c3a9f09f9880c3a9f09f9880c3a9f09f9880c3a9f09f9880a56279746573c4020102a5666c61677393c3c2c0"`,
  )
  expect(decodeCall(Uint8Array.from(encodeCall(call)))).toEqual(call)
})

test('an audit event keeps its bytes, and stays readable if a name has half of a surrogate pair', () => {
  const event = { act: 'user.add', user: 'a\uD800', count: 300, atMs: 1_700_000_000_000 }
  expect(hex(encodeAuditEvent(event))).toMatchInlineSnapshot(
    `"84a3616374a8757365722e616464a475736572a461efbfbda5636f756e74cd012ca461744d73cb4278bcfe56800000"`,
  )
  expect(decodeMsgpack(encodeAuditEvent(event))).toEqual({ ...event, user: 'a\uFFFD' })
})

test('the values of calls, events and records keep their bytes', () => {
  const numbers = [-0, -33, 2 ** 32, -(2 ** 40), 1n, 2n ** 63n, 2n ** 70n]
  const values = [...numbers, undefined, new Date(1_500), new Map([[1, 'a']]), new Set([2]), { a: Uint8Array.of(3) }]
  expect(values.map((value) => hex(encodeMsgpack(value)))).toMatchInlineSnapshot(`
    [
      "cb8000000000000000",
      "d0df",
      "cf0000000100000000",
      "d3ffffff0000000000",
      "d7420000000000000001",
      "cf8000000000000000",
      "d84200000000000000400000000000000000",
      "d40000",
      "c70cff1dcd65000000000000000001",
      "c900000004019201a161",
      "c900000002029102",
      "81a161c40103",
    ]
  `)
  expect(decodeMsgpack(encodeMsgpack(values))).toStrictEqual(values)
})

// Release 0.2.0 sends the same bytes without the cache-flush bit, and ignores that bit when it reads.
test('an announcement by multicast DNS keeps its bytes', () => {
  const instance = { id: 'i', service: 's', version: '1', user: undefined, metadata: { zone: 'é' } }
  const packets = ['10.0.0.1:80', '[2001:db8::1]:80'].map((address) => {
    const records = announcementOf({ ...instance, address }, 'n', 'i-0')
    const message = { id: 0, isResponse: true, questions: [], records }
    expect(decodeDns(encodeDns(message))).toEqual({
      ...message,
      records: records.map((one) => ({ ...one, isUnique: undefined })),
    })
    return hex(encodeDns(message))
  })
  expect(packets).toMatchInlineSnapshot(`
    [
      "0000840000000004000000000b5f6e6974726f7374617465045f746370056c6f63616c00000c00010000003c001c03692d300b5f6e6974726f7374617465045f746370056c6f63616c0003692d300b5f6e6974726f7374617465045f746370056c6f63616c00002180010000003c001100000000005003692d30056c6f63616c0003692d300b5f6e6974726f7374617465045f746370056c6f63616c00001080010000003c0028046e733d6e09736572766963653d730469643d690976657273696f6e3d31096d2e7a6f6e653dc3a903692d30056c6f63616c00000180010000003c00040a000001",
      "0000840000000004000000000b5f6e6974726f7374617465045f746370056c6f63616c00000c00010000003c001c03692d300b5f6e6974726f7374617465045f746370056c6f63616c0003692d300b5f6e6974726f7374617465045f746370056c6f63616c00002180010000003c001100000000005003692d30056c6f63616c0003692d300b5f6e6974726f7374617465045f746370056c6f63616c00001080010000003c0028046e733d6e09736572766963653d730469643d690976657273696f6e3d31096d2e7a6f6e653dc3a903692d30056c6f63616c00001c80010000003c001020010db8000000000000000000000001",
    ]
  `)
})

test('the archive of a folder keeps its bytes, by whose hash a cluster recognizes unchanged code', async () => {
  const long = `${'ä/'.repeat(40)}index.js`
  const folder = folderWith({ 'run.sh': '#!/bin/sh', [long]: 'text', empty: '' })
  chmodSync(join(folder, 'run.sh'), 0o755)
  symlinkSync(long, join(folder, 'link'))
  const { bytes } = await pack(await listFolder(folder))
  expect(createHash('sha256').update(gunzipSync(bytes)).digest('hex')).toMatchInlineSnapshot(
    `"955f85a5e8f5e0f2d90d8aaee26472507cde3f0be1c67c3d024f5c138e85905f"`,
  )
})
