/** Opens the key of an invite in plain JavaScript: Web Crypto cannot compute a public key from a private one everywhere. */
import { p256 } from '@noble/curves/nist.js'
import type { DeviceKey } from '../../../base/index.ts'

/** `secret` is the private P-256 key, 32 bytes. */
export function openInviteKey(secret: Uint8Array): DeviceKey {
  return { publicKey: p256.getPublicKey(secret, false).slice(1), sign: async (message) => p256.sign(message, secret) }
}
