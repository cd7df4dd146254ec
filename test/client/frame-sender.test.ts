/** How a verifying client treats a faulty signer, and true receipts that a member can cause again and again. */
import { expect, test } from 'vitest'
import { ByteWriter, NitroError } from '../../base/index.ts'
import { errorResult, okStatus } from '../../execution/codec.ts'
import { FrameSender } from '../../src/client/verify/frame-sender.ts'
import { MerkleTree, headText, leafHash, writeReceiptedAnswer } from '../../src/proofs/index.ts'
import { nodeCrypto } from '../../src/disk/index.ts'
import { seededRandom } from '../net/schedulers.ts'
import { founded, pairOf, ports } from '../proofs/history.ts'
import { signerFor } from '../support/signers.ts'

const epochs = founded()
const { clusterId } = epochs
const signer = signerFor('ada')
const sha256 = (data) => nodeCrypto.sha256(data)
const commandAt = (at) => Uint8Array.of(at)

function answerWith(outcomes) {
  const leaves = outcomes.map((outcome, at) => leafHash(sha256, signer, commandAt(at), outcome))
  const { root, size } = new MerkleTree(sha256, leaves)
  const head = { epoch: 0, index: 9, logTime: 0, wallTime: 0, leaves: size, root }
  const signatures = [1, 2].map((id) => ({ signer: id, signature: pairOf(id).sign(headText(clusterId, head)) }))
  const writer = new ByteWriter()
  writer.u8(okStatus)
  writeReceiptedAnswer(writer, { head: { ...head, signatures }, first: 0, outcomes, proof: [] })
  return writer.take()
}

function senderWith({ submit, doubt, ...others }) {
  const link = { address: 'n1:1', connectionOfMember: () => ({ submit, abandonRequests: () => undefined }) }
  const scheduler = { endOfTurn: queueMicrotask, after: () => ({ cancel: () => undefined }) }
  return new FrameSender({
    settings: {
      ports: { clock: { monotonicMs: () => 0 }, random: seededRandom(1), scheduler },
      logger: { debug: () => undefined, warn: () => undefined },
    },
    clusterId,
    signer,
    proofs: ports,
    links: { all: [link], doubt },
    light: { trusted: epochs },
    left: () => undefined,
    ...others,
  })
}

/** Sends a frame with a command for each outcome, and resolves with whether its member is left for the answer. */
async function isLeftFor(outcomes) {
  let isDoubted = false
  const answered = []
  await new Promise((resolve) => {
    const submit = (_, owner) => resolve(owner.completed(0, answerWith(outcomes)))
    const sender = senderWith({ submit, doubt: () => (isDoubted = true) })
    for (const at of outcomes.keys()) {
      sender.submit({
        isUrgent: false,
        sizeBytes: 1,
        isOpen: () => answered[at] === undefined,
        encode: () => commandAt(at),
        answered: (outcome) => (answered[at] = outcome),
      })
    }
  })
  expect(answered).toEqual(outcomes)
  return isDoubted
}

const refusal = (code, details = {}) => ({
  isStored: false,
  result: errorResult(new NitroError(code, '', { details })),
})
const ok = { isStored: true, result: Uint8Array.of(okStatus) }
const noFuel = refusal('Overloaded', { resource: 'fuel' })
const noRoom = refusal('Overloaded', { resource: 'answer' })

test.each([
  ['no fuel for any command', [noFuel, noFuel]],
  ['no fuel for the last command', [ok, noFuel]],
  ['no room in the answer for any command', [noRoom]],
  ['no room in the session for any command', [refusal('LimitExceeded', { name: 'sessionAnswerBytes' })]],
])('a member is left for a receipt that shows %s', async (_, outcomes) => {
  expect(await isLeftFor(outcomes)).toBe(true)
})

test.each([
  ['success', [ok]],
  ['no room for the last command', [ok, noRoom]],
  ['a refusal that the session has stored', [{ ...noFuel, isStored: true }]],
  ['a lasting refusal', [refusal('PermissionDenied')]],
  ['the date for the next open', [refusal('Unavailable', { date: 3 })]],
])('a member is kept for a receipt that shows %s', async (_, outcomes) => {
  expect(await isLeftFor(outcomes)).toBe(false)
})

test.each([
  ['DER', new Uint8Array(71), 'not DER'],
  ['an ArrayBuffer', new ArrayBuffer(64), 'must return a Uint8Array'],
])('a signer that returns %s is told what to return', async (_, signature, advice) => {
  const sender = senderWith({ signer: { ...signer, sign: async () => signature } })
  const error = await new Promise((resolve) =>
    sender.submit({ isUrgent: false, sizeBytes: 1, isOpen: () => true, encode: () => commandAt(0), failed: resolve }),
  )
  expect(error).toMatchObject({ code: 'AuthFailed', message: expect.stringContaining(advice) })
})
