/** The option `verify` in Node, whose own SHA-256 and Ed25519 are many times faster than the portable ones. */
import { createHash, createPublicKey, verify } from 'node:crypto'
import type { KeyObject } from 'node:crypto'
import { concatBytes, fromHex } from '../../../base/index.ts'
import type { ProofPorts } from '../../proofs/index.ts'
import type { Verification } from '../platform.ts'
import { verificationWith } from './open.ts'

/** The DER prefix of an Ed25519 public key (RFC 8410). */
const keyPrefix = fromHex('302a300506032b6570032100') as Uint8Array
const parsedKeys = new WeakMap<Uint8Array, KeyObject>()

function keyIn(publicKeys: Uint8Array): KeyObject {
  const known = parsedKeys.get(publicKeys)
  if (known !== undefined) return known
  const der = Buffer.from(concatBytes([keyPrefix, publicKeys.subarray(0, 32)]))
  const key = createPublicKey({ key: der, format: 'der', type: 'spki' })
  parsedKeys.set(publicKeys, key)
  return key
}

const proofs: ProofPorts = {
  crypto: { sha256: (data) => new Uint8Array(createHash('sha256').update(data).digest()) },
  verify: (publicKeys, text, signature) => verify(null, text, keyIn(publicKeys), signature),
}

export const verification: Verification = verificationWith({ proofs, loadDeploys: () => import('./deploys.ts') })
