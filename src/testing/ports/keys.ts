/**
 * The keys of members and users in simulated BFT clusters. A hash replaces real signatures, which would take much of a run's time. That
 * is sound because no simulated process signs with a key that it does not have.
 */
import { concatBytes, equalBytes, hex } from '../../../base/index.ts'
import type { Keys, Signatures } from '../../../base/index.ts'
import { nodeCrypto, nodeKeys, nodeSignatures } from '../../disk/index.ts'

/** The signature of whoever has the private half of these 64 bytes. */
export function signatureOf(publicKeys: Uint8Array, message: Uint8Array): Uint8Array {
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

/**
 * Signs login tokens, whose real signatures would differ from run to run, and verifies them and users' frames. Real
 * signatures count too, so that a test may use any signer.
 */
export const simulatedUserSignatures: Signatures = {
  ...nodeSignatures,
  pair(secret) {
    const { publicKey } = nodeSignatures.pair(secret)
    return { publicKey, sign: (message) => signatureOf(publicKey, message) }
  },
  verify: (publicKey, message, signature) =>
    simulatedSignatures.verify(publicKey, message, signature) || nodeSignatures.verify(publicKey, message, signature),
}

/** Nothing is sealed for an operator, so there is no second key. */
const ofOperator = new Uint8Array(64).fill(7, 0, 32)

/** The key with which the operator signs membership changes of a BFT cluster. */
export const operatorKey = {
  /** The option `operator` of all members. */
  publicKey: hex(ofOperator.subarray(0, 32)),
  sign: (message: Uint8Array): Uint8Array => signatureOf(ofOperator, message),
}
