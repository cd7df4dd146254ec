/** Wraps `node:crypto` to encrypt secret settings with AES-256-GCM (NIST SP 800-38D). */
import { createCipheriv, createDecipheriv, createHmac } from 'node:crypto'
import { concatBytes, utf8 } from '../../../../base/index.ts'

const cipher = 'aes-256-gcm'
const tagBytes = 16

/** A nonce must be used for one message only. */
export const nonceBytes = 12

/** Derives a 32-byte key for one purpose. */
export function deriveKey(key: Uint8Array, purpose: string): Uint8Array {
  return createHmac('sha256', key).update(utf8(purpose)).digest()
}

/** Returns the ciphertext followed by its tag, which also authenticates `associatedData`. */
export function encrypt(
  key: Uint8Array,
  nonce: Uint8Array,
  message: Uint8Array,
  associatedData: Uint8Array,
): Uint8Array {
  const to = createCipheriv(cipher, key, nonce).setAAD(associatedData)
  return concatBytes([to.update(message), to.final(), to.getAuthTag()])
}

/** Returns undefined if the key, the associated data or the ciphertext does not match. */
export function decrypt(
  key: Uint8Array,
  nonce: Uint8Array,
  encrypted: Uint8Array,
  associatedData: Uint8Array,
): Uint8Array | undefined {
  if (encrypted.length < tagBytes) return undefined
  const from = createDecipheriv(cipher, key, nonce, { authTagLength: tagBytes }).setAAD(associatedData)
  from.setAuthTag(encrypted.subarray(-tagBytes))
  try {
    return concatBytes([from.update(encrypted.subarray(0, -tagBytes)), from.final()])
  } catch {
    return undefined
  }
}
