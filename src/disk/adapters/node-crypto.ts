/**
 * Implements the `Crypto` port (SHA-256 and CRC-32) with node:crypto and node:zlib, which are an order of magnitude
 * faster than JavaScript.
 */
import { createHash, hash } from 'node:crypto'
import { crc32 } from 'node:zlib'
import type { Crypto, Sha256 } from '../../../base/index.ts'

export const nodeCrypto: Crypto = {
  // Uses the one-shot API: incremental hash objects are slow to collect, and many of them cause long pauses.
  sha256: (data) => hash('sha256', data, 'buffer'),
  createSha256(): Sha256 {
    const steps = createHash('sha256')
    return {
      update: (data) => void steps.update(data),
      digest: () => steps.digest(),
    }
  },
  crc32: (data, seed = 0) => crc32(data, seed),
}
