/** The tree of RFC 6962, and a client's check of a member's answer. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ByteWriter, concatBytes, fromHex, hex } from '../../base/index.ts'
import {
  MerkleTree,
  checkAnswer,
  decodeReceiptedAnswer,
  headText,
  leafHash,
  writeReceiptedAnswer,
} from '../../src/proofs/index.ts'
import { portablePorts } from '../../src/proofs/portable.ts'
import { decodeReceipt } from '../../src/proofs/receipt.ts'
import { nodeCrypto, nodeKeys } from '../../src/disk/index.ts'
import { codeOf } from '../replica/support.ts'

const sha256 = (data) => new Uint8Array(nodeCrypto.sha256(data))
const hashes = (count) => Array.from({ length: count }, (_, at) => sha256(Uint8Array.of(0, at)))

/** The recursive definitions of the RFC. */
const splitOf = (size) => 2 ** Math.ceil(Math.log2(size) - 1)
function rootOf(leaves) {
  if (leaves.length === 1) return leaves[0]
  const split = splitOf(leaves.length)
  return sha256(concatBytes([Uint8Array.of(1), rootOf(leaves.slice(0, split)), rootOf(leaves.slice(split))]))
}
function pathOf(at, leaves) {
  if (leaves.length === 1) return []
  const split = splitOf(leaves.length)
  const [left, right] = [leaves.slice(0, split), leaves.slice(split)]
  return at < split ? [...pathOf(at, left), rootOf(right)] : [...pathOf(at - split, right), rootOf(left)]
}

test('every range of leaves gives the root and the audit paths of the RFC', () => {
  for (let size = 1; size <= 13; size++) {
    const leaves = hashes(size)
    const whole = new MerkleTree(sha256, leaves)
    const root = hex(rootOf(leaves))
    const paths = leaves.map((_, at) => pathOf(at, leaves).map(hex).join())
    for (let first = 0; first < size; first++) {
      for (let end = first + 1; end <= size; end++) {
        const part = new MerkleTree(sha256, leaves.slice(first, end), first, size, whole.proofOf(first, end - first))
        const found = paths.slice(first, end).map((_, at) =>
          part
            .proofOf(first + at, 1)
            .map(hex)
            .join(),
        )
        expect([hex(part.root), found]).toEqual([root, paths.slice(first, end)])
      }
    }
  }
})

const pairs = [1, 2, 3, 4, 5].map((id) => nodeKeys.pair(new Uint8Array(32).fill(id)))
const signers = {
  clusterId: new Uint8Array(32).fill(9),
  votersOf: (epoch) => (epoch === 0 ? [1, 2, 3, 4] : []),
  isSignedBy: (id, _, text, signature) => id <= 4 && nodeKeys.verify(pairs[id - 1].publicKeys, text, signature),
}
const frame = { user: 'ada', publicKey: new Uint8Array(64), commands: [Uint8Array.of(1), Uint8Array.of(2)] }
const outcomes = [true, false].map((isStored) => ({ isStored, result: Uint8Array.of(0, 7) }))

function answerOf({ by = [1, 3], epoch = 0, others = 3, ...changes } = {}) {
  const own = frame.commands.map((command, at) => leafHash(sha256, frame, command, outcomes[at]))
  const tree = new MerkleTree(sha256, [...hashes(others), ...own, ...hashes(others)])
  const head = { epoch, index: 300, logTime: 5, wallTime: 6, leaves: tree.size, root: tree.root }
  const signatures = by.map((signer) => ({
    signer,
    signature: pairs[signer - 1].sign(headText(signers.clusterId, head)),
  }))
  const writer = new ByteWriter()
  const proof = tree.proofOf(others, 2)
  writeReceiptedAnswer(writer, { head: { ...head, signatures }, first: others, outcomes, proof, ...changes })
  return writer.take()
}

const check = (bytes, sent = frame, by = signers) => checkAnswer(decodeReceiptedAnswer(bytes), sent, by, sha256)

test('an answer with two of four signatures is accepted, also if its frame is alone in the tree', () => {
  expect(check(answerOf()).outcomes).toEqual(outcomes)
  expect(check(answerOf({ others: 0 })).outcomes).toEqual(outcomes)
})

test.each([
  ['no signature', { by: [] }],
  ['one signature', { by: [1] }],
  ['one signature twice', { by: [1, 1] }],
  ['signatures out of order', { by: [3, 1] }],
  ['the signature of a stranger', { by: [1, 5] }],
  ['a bad signature after enough good ones', { by: [1, 2, 5] }],
  ['an unknown epoch without signatures', { by: [], epoch: 1 }],
  ['a position beyond the tree', { first: 3 + 8 }],
  ['no proof', { proof: [] }],
  ['no outcomes', { outcomes: [] }],
  ['its outcomes exchanged', { outcomes: outcomes.toReversed() }],
])('an answer with %s is refused', (_, changes) => {
  expect(codeOf(() => check(answerOf(changes)))).toBe('ReceiptInvalid')
})

test('an answer fits no other user, key, commands or cluster', () => {
  const [one, two] = frame.commands
  const frames = [
    { user: 'eve' },
    { publicKey: new Uint8Array(64).fill(1) },
    { commands: [two, one] },
    { commands: [one] },
  ]
  for (const other of frames) expect(codeOf(() => check(answerOf(), { ...frame, ...other }))).toBe('ReceiptInvalid')
  expect(codeOf(() => check(answerOf(), frame, { ...signers, clusterId: new Uint8Array(32) }))).toBe('ReceiptInvalid')
})

test('a damaged answer is refused, and a damaged receipt makes its decoder throw nothing unexpected', async () => {
  const answer = answerOf()
  const receipt = check(answer).receiptOf(1, Uint8Array.of(2))
  const damage = fc.tuple(fc.nat(), fc.nat(3), fc.uint8Array({ maxLength: 9 }))
  const damaged = (bytes, [at, removed, added]) =>
    concatBytes([bytes.subarray(0, at % bytes.length), added, bytes.subarray((at % bytes.length) + removed)])
  await fc.assert(
    fc.property(damage, (how) => {
      fc.pre(hex(damaged(answer, how)) !== hex(answer))
      expect(codeOf(() => check(damaged(answer, how)))).toBe('ReceiptInvalid')
      try {
        decodeReceipt(damaged(receipt, how))
      } catch (error) {
        expect(['ReceiptInvalid', 'MalformedFrame']).toContain(error.code)
      }
    }),
    { numRuns: 500 },
  )
})

test('the portable check takes a signature that members take and strict rules refuse, and throws for none', () => {
  const neutral = fromHex(`01${'00'.repeat(31)}`)
  const signature = concatBytes([neutral, new Uint8Array(32)])
  expect(portablePorts.verify(neutral, Uint8Array.of(1), signature)).toBe(true)
  expect(portablePorts.verify(pairs[0].publicKeys, Uint8Array.of(1), new Uint8Array(64).fill(255))).toBe(false)
})
