/** Encrypts a scratch file with a key that stays in memory. AES in counter mode lets any part be read alone. */
import { createCipheriv, randomBytes } from 'node:crypto'

const counterBytes = 16

/** Returns a function that encrypts or decrypts the bytes at an offset of the file. Each offset may be written only once. */
export function scratchCipher(): (bytes: Uint8Array, offset: number) => Uint8Array {
  const key = randomBytes(32)
  return (bytes, offset) => {
    const counter = Buffer.alloc(counterBytes)
    counter.writeBigUInt64BE(BigInt(Math.floor(offset / counterBytes)), 8)
    const cipher = createCipheriv('aes-256-ctr', key, counter)
    cipher.update(new Uint8Array(offset % counterBytes))
    return cipher.update(bytes)
  }
}
