import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { concatBytes, isNitroError } from '../../../base/index.ts'
import {
  FrameAnswerWriter,
  decodeFrameCommand,
  decodeFrameResults,
  decodeSignatureRule,
  decodeSignedQueryArgs,
  encodeFrameBody,
  encodeFrameCommand,
  encodeSignatureRule,
  encodeSignedQueryArgs,
  frameTextToSign,
} from '../../../execution/index.ts'
import { payloadOf } from '../harness.ts'
import { frame } from './harness.ts'

const options = { seed: 1, numRuns: 300 }
const bytes = (length) => fc.uint8Array({ minLength: length, maxLength: length })
const content = fc.record({
  user: fc.string({ unit: 'binary', maxLength: 20 }),
  publicKey: bytes(64),
  commands: fc.array(fc.uint8Array(), { minLength: 1 }),
})
const results = fc.array(fc.record({ isStored: fc.boolean(), result: fc.uint8Array() }))
const query = fc.record({ nonce: bytes(16), program: fc.string(), method: fc.string(), args: fc.uint8Array() })
const rule = fc.oneof(
  fc.record({ isRequired: fc.boolean() }),
  fc.record({ isRequired: fc.constant(true), except: fc.string({ minLength: 1 }) }),
)

const encodeFrame = (value) => encodeFrameCommand(encodeFrameBody(value), value.signature ?? new Uint8Array(64))

function encodeResults(list) {
  const writer = new FrameAnswerWriter()
  for (const { isStored, result } of list) writer.add(isStored, result)
  return payloadOf(writer.take())
}

test.each([
  ['a frame', content, encodeFrame, decodeFrameCommand],
  ['the results of a frame', results, encodeResults, decodeFrameResults],
  ['a verified read', query, encodeSignedQueryArgs, decodeSignedQueryArgs],
  ['the rule of signatures', rule, encodeSignatureRule, decodeSignatureRule],
])('%s has one encoding, and other bytes are malformed', async (_, values, encode, decode) => {
  await fc.assert(
    fc.property(values, fc.nat(), fc.uint8Array({ maxLength: 2 }), (value, place, inserted) => {
      const encoded = encode(value)
      expect(decode(encoded)).toMatchObject(value)
      const at = place % (encoded.length + 1)
      const changed = concatBytes([encoded.subarray(0, at), inserted, encoded.subarray(at + 1)])
      let decoded
      try {
        decoded = decode(changed)
      } catch (error) {
        if (isNitroError(error, 'MalformedFrame')) return
        throw error
      }
      expect(encode(decoded)).toEqual(changed)
    }),
    options,
  )
})

test('a frame has from one command to as many as an entry, and a name that a user can have', () => {
  const commands = (length) => Array.from({ length }, () => Uint8Array.of(1))
  expect(decodeFrameCommand(frame('a'.repeat(256), commands(1024))).commands).toHaveLength(1024)
  for (const refused of [frame('a', []), frame('a', commands(1025)), frame('a'.repeat(257), commands(1))])
    expect(() => decodeFrameCommand(refused)).toThrow('signed frame')
})

test('the signature covers its purpose, the cluster and all of the frame before it', () => {
  const command = frame('ada', [Uint8Array.of(1)])
  const clusterId = new Uint8Array(32).fill(5)
  expect(Buffer.from(frameTextToSign(clusterId, decodeFrameCommand(command).body))).toEqual(
    Buffer.concat([Buffer.from('\x12nitrostate frame 1'), clusterId, command.subarray(3, -64)]),
  )
})
