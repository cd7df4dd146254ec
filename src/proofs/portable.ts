/** SHA-256 and Ed25519 in plain JavaScript, for checking proofs where `node:crypto` is missing. */
import { ed25519 } from '@noble/curves/ed25519.js'
import { portableSha256 } from '../../base/index.ts'
import type { Hash } from './merkle-tree.ts'

export interface ProofPorts {
  readonly crypto: { readonly sha256: Hash }
  /** `publicKeys` begins with the 32 bytes of an Ed25519 key. */
  readonly verify: (publicKeys: Uint8Array, text: Uint8Array, signature: Uint8Array) => boolean
}

export const portablePorts: ProofPorts = {
  crypto: { sha256: portableSha256 },
  // ZIP 215 accepts every signature that OpenSSL accepts. With stricter rules, a Byzantine member could make a signature
  // that honest members put into a receipt, and that fails here.
  verify: (publicKeys, text, signature) =>
    signature.length === 64 &&
    publicKeys.length >= 32 &&
    ed25519.verify(signature, text, publicKeys.subarray(0, 32), { zip215: true }),
}
