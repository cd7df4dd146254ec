/** The changes that Byzantine members submit without the consent of enough operators. Up to two of four operators help them. */
import { ByteWriter, utf8 } from '../../../../base/index.ts'
import { encodeKeyArgs } from '../../../../execution/index.ts'
import { changeText, decodeChange, signChange, withSignatures } from '../../../../src/proofs/signed-change.ts'
import type { OperatorSignature } from '../../../../src/proofs/signed-change.ts'
import { operatorKey } from '../../../../src/testing/ports/keys.ts'
import { encoded, sha256, stolenKey } from '../keys.ts'
import { operatorNamed, signaturesOf } from '../operators.ts'
import { administrator } from '../users.ts'
import { trust } from './commands.ts'
import type { Knowledge } from './knowledge.ts'

const strangers = ['s1', 's2', 's3'].map(operatorNamed)

export function falseChange({ parts: { log, operators, users }, random }: Knowledge): Uint8Array {
  const { list } = operators
  const helpers = list.slice(0, Math.floor(list.length / 2))
  const members = { clusterId: users.clusterId, epoch: log.epoch, joining: [], leaving: [] }
  const change = {
    ...members,
    orders: [encoded(trust('addKey', encodeKeyArgs({ user: administrator, key: stolenKey })))],
  }
  const text = changeText(change)
  const few = signaturesOf(helpers, text)
  const elsewhere = changeText({ ...change, clusterId: sha256(utf8('another cluster')) })
  const takeover = changeText({ ...change, operators: strangers })
  const applied = [...operators.approved.values()].filter((signed) => decodeChange(signed).epoch < log.epoch)
  return random.pick([
    withSignatures(text, few),
    withSignatures(text, signaturesOf([...helpers, ...strangers], text)),
    withSignatures(text, [...signaturesOf(list, elsewhere), ...few]),
    withSignatures(elsewhere, signaturesOf(list, elsewhere)),
    withSignatures(takeover, signaturesOf(strangers, takeover)),
    withRepeats(text, [...few, ...few]),
    ...(helpers.length > 0 ? [signChange(members, operatorKey.sign)] : []),
    ...applied.slice(-1),
  ])
}

function withRepeats(text: Uint8Array, signatures: readonly OperatorSignature[]): Uint8Array {
  const writer = new ByteWriter(1024)
  writer.raw(text)
  writer.uint(signatures.length)
  for (const { key, signature } of signatures) {
    writer.raw(key)
    writer.raw(signature)
  }
  return writer.take()
}
