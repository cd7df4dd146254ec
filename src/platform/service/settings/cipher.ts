/** Authenticated encryption, by the platform: AES-256-GCM (NIST SP 800-38D). Nothing else here knows node:crypto. */
import { createCipheriv, createDecipheriv, createHmac } from 'node:crypto'
import { concatBytes, utf8 } from '../../../../base/index.ts'

const cipher = 'aes-256-gcm'
const tagBytes = 16

/** A nonce must be used for one message only. */
export const nonceBytes = 12

/** 32 bytes that follow from a key and a purpose. */
export function deriveKey(key: Uint8Array, purpose: string): Uint8Array {
  return createHmac('sha256', key).update(utf8(purpose)).digest()
}

/** The encrypted message and its tag, which also covers `place`. */
export function encrypt(key: Uint8Array, nonce: Uint8Array, message: Uint8Array, place: Uint8Array): Uint8Array {
  const to = createCipheriv(cipher, key, nonce).setAAD(place)
  return concatBytes([to.update(message), to.final(), to.getAuthTag()])
}

/** Undefined if the key, the place or a byte is another one. */
export function decrypt(
  key: Uint8Array,
  nonce: Uint8Array,
  encrypted: Uint8Array,
  place: Uint8Array,
): Uint8Array | undefined {
  if (encrypted.length < tagBytes) return undefined
  const from = createDecipheriv(cipher, key, nonce, { authTagLength: tagBytes }).setAAD(place)
  from.setAuthTag(encrypted.subarray(-tagBytes))
  try {
    return concatBytes([from.update(encrypted.subarray(0, -tagBytes)), from.final()])
  } catch {
    return undefined
  }
}
