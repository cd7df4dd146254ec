/** The offline check of receipts that members, or a forger with their keys, have made without a cluster. */
import { expect, test } from 'vitest'
import { NitroError, concatBytes, hex } from '../../base/index.ts'
import { errorResult, okStatus } from '../../execution/index.ts'
import { headText, leafHash } from '../../src/proofs/index.ts'
import { encodeReceipt } from '../../src/proofs/receipt.ts'
import { verifyReceipt } from '../../src/proofs/verify-receipt.ts'
import { nodeCrypto } from '../../src/disk/index.ts'
import { put } from '../execution/harness.ts'
import { endOf, founded, member, pairOf, signed } from './history.ts'

const epochs = founded()
epochs.learn(endOf(epochs, signed(epochs, { joining: [member(5)] }, [0])))
const author = { user: 'ada', publicKey: new Uint8Array(64) }
const command = put('k', 'v')

/** The parts of the receipt for a command that is alone in its tree. */
function partsOf({ of = epochs, epoch = 1, by = [1, 5], result = Uint8Array.of(okStatus) } = {}) {
  const outcome = { isStored: false, result }
  const root = leafHash((data) => nodeCrypto.sha256(data), author, command, outcome)
  const head = { epoch, index: 9, logTime: 1, wallTime: 2, leaves: 1, root }
  const signatures = by.map((signer) => ({ signer, signature: pairOf(signer).sign(headText(of.clusterId, head)) }))
  const history = of.historyUpTo(epoch)
  return { history, head: { ...head, signatures }, author, command, outcome, position: 0, path: [] }
}

function verdictOn(receipt: Uint8Array, options = {}): string {
  try {
    return `signed by ${verifyReceipt(receipt, { clusterId: hex(epochs.clusterId), ...options }).signers.join()}`
  } catch (error) {
    return `${error.code}: ${error.message}`
  }
}

const good = partsOf()
const bytes = encodeReceipt(good)
const early = partsOf({ epoch: 0, by: [1, 2] })

test('a receipt is accepted with the signatures of f + 1 members of its epoch', () => {
  expect([bytes, encodeReceipt(early)].map((one) => verdictOn(one))).toEqual(['signed by n1,n5', 'signed by n1,n2'])
})

test.each([
  ['another command', { ...good, command: put('k', 'w') }, 'not what was signed'],
  ['another user', { ...good, author: { ...author, user: 'eve' } }, 'not what was signed'],
  ['one signature', partsOf({ by: [1] }), '1 of 5 members'],
  ['the signature of a later member', partsOf({ epoch: 0 }), 'signatures is wrong'],
  ['the members of another cluster', partsOf({ of: founded([1, 2, 3, 6]), epoch: 0, by: [1, 2] }), 'another cluster'],
  ['a history beyond its epoch', { ...early, history: good.history }, 'ends at another epoch'],
])('a receipt with %s is refused', (_, parts, why) => {
  expect(verdictOn(encodeReceipt(parts))).toMatch(new RegExp(`^ReceiptInvalid: .*${why}`))
})

test('a receipt is refused if one member has made up an epoch, with another member of its own', () => {
  const forged = founded()
  const { block, certificate } = endOf(forged, signed(forged, { joining: [member(5)] }, [0]), [1, 2, 3])
  const votes = certificate.votes.map((vote) => ({ ...vote, signature: certificate.votes[0].signature }))
  forged.hasSigned = () => true
  forged.learn({ block, certificate: { ...certificate, votes }, tail: [] })
  expect(verdictOn(encodeReceipt(partsOf({ of: forged })))).toMatch(/^ReceiptInvalid: .*too few votes/)
})

test('a receipt has one encoding', () => {
  // The flag `isStored` is followed by the result with its length, and by the position.
  for (const other of [
    concatBytes([bytes, Uint8Array.of(0)]),
    bytes.with(0, 0),
    bytes.with(4, 2),
    bytes.with(bytes.length - 4, 2),
  ])
    expect(verdictOn(other)).toMatch(/^ReceiptInvalid/)
})

test('a receipt of an epoch before the least one is refused, and so is a least epoch that is no whole number', () => {
  expect(verdictOn(bytes, { minEpoch: 1 })).toBe('signed by n1,n5')
  expect(verdictOn(bytes, { minEpoch: 2 })).toMatch(/^ReceiptInvalid: .*at least 2/)
  for (const minEpoch of [Number.NaN, 0.5, -1]) expect(verdictOn(bytes, { minEpoch })).toMatch(/^InvalidArgument/)
})

test('the receipt of a refusal is accepted only if the caller asks for those', () => {
  const refusal = encodeReceipt(partsOf({ result: errorResult(new NitroError('PermissionDenied', '')) }))
  expect(verdictOn(refusal)).toMatch(/^ReceiptInvalid: .*PermissionDenied/)
  expect(verdictOn(refusal, { allowRefusal: true })).toBe('signed by n1,n5')
})

test('the id of the cluster may have a line end', () => {
  expect(verdictOn(bytes, { clusterId: `${hex(epochs.clusterId)}\n` })).toBe('signed by n1,n5')
})
