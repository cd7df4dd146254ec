import { describe, expect, test } from 'vitest'
import { ByteReader, ByteWriter } from '../../../base/index.ts'
import { readMessage, writeMessage } from '../../../consensus/simplex/codec.ts'
import type { Block, Certificate, Message, Vote, VoteKind } from '../../../consensus/simplex/types.ts'

const hash = 'h'.repeat(32)
const voteOf = (kind: VoteKind, signer = 1): Vote => {
  const signature = new Uint8Array(64).fill(signer)
  return { kind, epoch: 2, view: 5, hash: kind === 'nullify' ? '' : hash, clock: 1, wall: 2, signer, signature }
}
const certificateOf = (kind: VoteKind): Certificate => {
  const votes = [1, 2, 3].map((signer) => voteOf(kind, signer))
  return { kind, epoch: 2, view: 5, hash: kind === 'nullify' ? '' : hash, votes }
}
const block: Block = {
  epoch: 2,
  view: 6,
  parentView: 5,
  parentHash: hash,
  index: 9,
  logTime: 3,
  wallTime: 4,
  batches: [hash, hash],
  change: new Uint8Array([1, 2]),
}
const messages: readonly Message[] = [
  { type: 'vote', vote: voteOf('nullify') },
  { type: 'certificate', certificate: certificateOf('finalize') },
  { type: 'proposal', proposal: { block, proof: [certificateOf('notarize')], vote: voteOf('notarize') } },
  { type: 'want', hash, index: 7 },
  { type: 'chain', blocks: [block, { ...block, heir: 3 }], certificate: certificateOf('finalize') },
  { type: 'batch', bytes: Uint8Array.of(1, 2, 3) },
]

function bytesOf(message: Message): Uint8Array {
  const writer = new ByteWriter()
  writeMessage(writer, message)
  return writer.take()
}

const malformed = expect.objectContaining({ code: 'MalformedFrame' })

describe.each(messages.map((message) => [message.type, message] as const))('a message of type %s', (_type, message) => {
  test('comes back as it was written', () => {
    expect(readMessage(new ByteReader(bytesOf(message)))).toEqual(message)
  })

  test('is malformed wherever it is cut off', () => {
    const bytes = bytesOf(message)
    for (let end = 0; end < bytes.length; end++)
      expect(() => readMessage(new ByteReader(bytes.slice(0, end))), `${end} bytes`).toThrow(malformed)
  })
})

test('what is too long or out of range is malformed', () => {
  const many = <T>(count: number, one: T): T[] => Array.from({ length: count }, () => one)
  const read = (message: Message) => (): Message => readMessage(new ByteReader(bytesOf(message)))
  const certificate = certificateOf('finalize')
  const blocksOf = (count: number): Message => ({ type: 'chain', blocks: many(count, block), certificate: undefined })
  const batchesOf = (count: number): Message => {
    return { type: 'chain', blocks: [{ ...block, batches: many(count, hash) }], certificate: undefined }
  }
  const votesOf = (count: number): Message => {
    return { type: 'certificate', certificate: { ...certificate, votes: many(count, voteOf('finalize')) } }
  }
  for (const [of, most] of [
    [blocksOf, 4096],
    [batchesOf, 64],
    [votesOf, 100],
  ] as const) {
    expect(read(of(most))).not.toThrow()
    expect(read(of(most + 1))).toThrow(malformed)
  }
  const bytes = bytesOf({ type: 'vote', vote: voteOf('nullify') })
  for (const [at, value] of [
    [0, 6],
    [1, 3],
    [9, 255],
  ] as const) {
    const wrong = bytes.slice()
    wrong[at] = value
    expect(() => readMessage(new ByteReader(wrong)), `${value} at ${at}`).toThrow(malformed)
  }
})
