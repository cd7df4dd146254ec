/** The operators of a run with verifying clients: the founder alone, or four of whom three sign each change. */
import { hex } from '../../../base/index.ts'
import { asPublicKeys } from '../../../src/proofs/operators.ts'
import { changeText, decodeChange, withSignatures } from '../../../src/proofs/signed-change.ts'
import type { Change, Operator, OperatorSignature } from '../../../src/proofs/signed-change.ts'
import type { Cluster } from '../../simulator/cluster/cluster.ts'
import { signatureOf } from '../../../src/testing/ports/keys.ts'
import type { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { keyOf } from './keys.ts'

export const operatorNamed = (name: string): Operator => ({ name, key: keyOf(name).slice(0, 32) })

export const founder: Operator = { name: 'founder', key: new Uint8Array(32).fill(7) }

export const fourOperators: readonly Operator[] = [founder, ...['olga', 'otto', 'owen'].map(operatorNamed)]

export function signaturesOf(signers: readonly Operator[], text: Uint8Array): OperatorSignature[] {
  return signers.map(({ key }) => ({ key, signature: signatureOf(asPublicKeys(key), text) }))
}

export class Operators {
  list: readonly Operator[] = [founder]
  /** The changes that they have agreed on, by their text in hexadecimal. */
  readonly approved = new Map<string, Uint8Array>()
  private readonly random: SeededRandom

  /** Takes over the signing of the cluster's changes of members. */
  constructor(world: Cluster) {
    this.random = world.random.split('operators')
    const alone = world.signChange
    world.signChange = (change) => (this.list.length === 1 ? this.approve(alone(change)) : this.sign(change))
  }

  /** Signs with as few keys as are needed. */
  sign(change: Change): Uint8Array {
    const absent = this.list.length === 1 ? undefined : this.random.pick(this.list)
    const text = changeText(change)
    return this.approve(
      withSignatures(text, signaturesOf(change.operators ?? this.list.filter((one) => one !== absent), text)),
    )
  }

  private approve(signed: Uint8Array): Uint8Array {
    this.approved.set(hex(decodeChange(signed).text), signed)
    return signed
  }
}
