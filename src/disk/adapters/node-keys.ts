/**
 * Implements the `Keys` port for members' key pairs with node:crypto: Ed25519 signatures, sealing with X25519, and
 * AES-256-GCM encryption.
 */
import {
  createCipheriv,
  createDecipheriv,
  createHmac,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  sign,
  verify,
} from 'node:crypto'
import type { KeyObject } from 'node:crypto'
import { concatBytes, hex, utf8 } from '../../../base/index.ts'
import type { KeyPair, Keys } from '../../../base/index.ts'

const publicBytes = 32
/** The last byte of each algorithm's OID, and below it the DER prefixes of a 32-byte key (RFC 8410). */
const algorithms = { x25519: '6e', ed25519: '70' } as const
const privateHead = (last: string): string => `302e020100300506032b65${last}04220420`
const publicHead = (last: string): string => `302a300506032b65${last}032100`
const cipher = 'aes-256-gcm'
const nonceBytes = 12
const tagBytes = 16

export const nodeKeys: Keys = {
  pair(seed): KeyPair {
    const signing = privateKey('ed25519', derive(seed, 'nitrostate sign'))
    const sealing = privateKey('x25519', derive(seed, 'nitrostate seal'))
    const publicKeys = concatBytes([publicPart(signing), publicPart(sealing)])
    return {
      publicKeys,
      sign: (message) => sign(null, message, signing),
      open(sealed) {
        if (sealed.length < publicBytes) return undefined
        const sender = sealed.subarray(0, publicBytes)
        const shared = sharedSecret(sealing, sender, sender, publicKeys)
        return shared && decrypt(shared, sealed.subarray(publicBytes))
      },
    }
  },
  verify(publicKeys, message, signature) {
    return verify(null, message, verificationKey(publicKeys), signature)
  },
  seal(publicKeys, message, once) {
    const sealing = privateKey('x25519', once)
    const sender = publicPart(sealing)
    const shared = sharedSecret(sealing, publicKeys.subarray(publicBytes), sender, publicKeys)
    if (shared === undefined) throw new TypeError('these are no public keys')
    return concatBytes([sender, encrypt(shared, message)])
  },
  encrypt,
  decrypt,
  derive,
}

/**
 * Caches parsed public keys for as long as their bytes are alive, because members verify the same few signers
 * repeatedly.
 */
const parsedKeys = new WeakMap<Uint8Array, KeyObject>()

function verificationKey(publicKeys: Uint8Array): KeyObject {
  let key = parsedKeys.get(publicKeys)
  if (key === undefined) {
    key = publicKey('ed25519', publicKeys.subarray(0, publicBytes))
    parsedKeys.set(publicKeys, key)
  }
  return key
}

function derive(seed: Uint8Array, label: string): Uint8Array {
  return createHmac('sha256', seed).update(utf8(label)).digest()
}

/** The nonce follows from the message, so it is never used for two messages. */
function encrypt(secret: Uint8Array, message: Uint8Array): Uint8Array {
  const nonce = createHmac('sha256', derive(secret, 'nitrostate nonce'))
    .update(message)
    .digest()
    .subarray(0, nonceBytes)
  const to = createCipheriv(cipher, derive(secret, 'nitrostate encrypt'), nonce)
  return concatBytes([nonce, to.update(message), to.final(), to.getAuthTag()])
}

function decrypt(secret: Uint8Array, bytes: Uint8Array): Uint8Array | undefined {
  if (bytes.length < nonceBytes + tagBytes) return undefined
  const from = createDecipheriv(cipher, derive(secret, 'nitrostate encrypt'), bytes.subarray(0, nonceBytes), {
    authTagLength: tagBytes,
  })
  from.setAuthTag(bytes.subarray(-tagBytes))
  try {
    return concatBytes([from.update(bytes.subarray(nonceBytes, -tagBytes)), from.final()])
  } catch {
    return undefined
  }
}

/**
 * Derives the shared secret of two key pairs for one message. Undefined for a public key that yields none (RFC 7748,
 * section 6.1).
 */
function sharedSecret(
  own: KeyObject,
  other: Uint8Array,
  sender: Uint8Array,
  receiver: Uint8Array,
): Uint8Array | undefined {
  try {
    const shared = diffieHellman({ privateKey: own, publicKey: publicKey('x25519', other) })
    return createHmac('sha256', shared).update(sender).update(receiver).digest()
  } catch {
    return undefined
  }
}

function privateKey(algorithm: keyof typeof algorithms, bytes: Uint8Array): KeyObject {
  const der = Buffer.from(`${privateHead(algorithms[algorithm])}${hex(bytes)}`, 'hex')
  return createPrivateKey({ key: der, format: 'der', type: 'pkcs8' })
}

function publicKey(algorithm: keyof typeof algorithms, bytes: Uint8Array): KeyObject {
  const der = Buffer.from(`${publicHead(algorithms[algorithm])}${hex(bytes)}`, 'hex')
  return createPublicKey({ key: der, format: 'der', type: 'spki' })
}

function publicPart(key: KeyObject): Uint8Array {
  return createPublicKey(key).export({ format: 'der', type: 'spki' }).subarray(-publicBytes)
}
