/** The reasons for a MessagePack decoder of our own. If msgpackr gains limits, these tests fail and ours can go. */
import { Packr, Unpackr } from 'msgpackr'
import { expect, test } from 'vitest'
import { readMsgpack } from '../../base/index.ts'

const theirs = new Unpackr({ useRecords: false, moreTypes: false, structuredClone: false })
const ours = (bytes: Uint8Array) =>
  readMsgpack(bytes, {
    depthMax: 64,
    isLossless: true,
    copiesBytes: true,
    extensions: new Map(),
    refusal: (reason, offset) => new Error(`${offset}: ${reason}`),
  })

test('deep nesting overflows the stack in msgpackr, and is refused here at the limit', () => {
  const bytes = new Uint8Array(1_000_000).fill(0x91)
  expect(() => theirs.unpack(bytes)).toThrow(/call stack/)
  expect(() => ours(bytes)).toThrow('65: the message is nested more than 64 deep')
})

test('msgpackr applies its extensions even with their options off, and they are refused here', () => {
  const pattern = new Packr({ moreTypes: true }).pack(/(a+)+$/)
  const record = new Packr({ useRecords: true }).pack({ a: 1 })
  expect([theirs.unpack(pattern), theirs.unpack(record)]).toEqual([/(a+)+$/, { a: 1 }])
  expect(() => ours(pattern)).toThrow('there is no extension')
  expect(() => ours(record)).toThrow('there is no extension')
})
