/**
 * Member keys for simulated BFT clusters. A hash replaces real signatures, which would take much of a run's time. That
 * is sound because no simulated member forges a signature.
 */
import { concatBytes, equalBytes, hex } from '../../../base/index.ts'
import type { Keys } from '../../../base/index.ts'
import { nodeCrypto, nodeKeys } from '../../storage/index.ts'

function signatureOf(publicKeys: Uint8Array, message: Uint8Array): Uint8Array {
  const half = nodeCrypto.sha256(concatBytes([publicKeys, message]))
  return concatBytes([half, half])
}

export const simulatedSignatures: Pick<Keys, 'pair' | 'verify'> = {
  pair(seed) {
    const real = nodeKeys.pair(seed)
    const { publicKeys } = real
    return { publicKeys, open: (sealed) => real.open(sealed), sign: (message) => signatureOf(publicKeys, message) }
  },
  verify: (publicKeys, message, signature) => equalBytes(signature, signatureOf(publicKeys, message)),
}

export const simulatedKeys: Keys = { ...nodeKeys, ...simulatedSignatures }

/** Nothing is sealed for an operator, so there is no second key. */
const ofOperator = new Uint8Array(64).fill(7, 0, 32)

/** The key with which the operator signs membership changes of a BFT cluster. */
export const operatorKey = {
  /** The option `operator` of all members. */
  publicKey: hex(ofOperator.subarray(0, 32)),
  sign: (message: Uint8Array): Uint8Array => signatureOf(ofOperator, message),
}
