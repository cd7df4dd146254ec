/** Encrypts a scratch file with a key that stays in memory. AES in counter mode lets any part be read alone. */
import { createCipheriv } from 'node:crypto'
import { systemRandom } from '../../../base/index.ts'
import type { Random } from '../../../base/index.ts'

const counterBytes = 16

/** Returns a function that encrypts or decrypts the bytes at an offset of the file. Each offset may be written only once. */
export function scratchCipher(random: Random = systemRandom): (bytes: Uint8Array, offset: number) => Uint8Array {
  const key = random.bytes(32)
  return (bytes, offset) => {
    const counter = Buffer.alloc(counterBytes)
    counter.writeBigUInt64BE(BigInt(Math.floor(offset / counterBytes)), 8)
    const cipher = createCipheriv('aes-256-ctr', key, counter)
    cipher.update(new Uint8Array(offset % counterBytes))
    return cipher.update(bytes)
  }
}
