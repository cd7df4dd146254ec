/**
 * Real Ed25519 signatures whose results are cached. All members of a cluster in one process verify the same votes, and clusters with
 * the same seed sign the same messages in every test.
 */
import type { Keys } from '../../base/index.ts'
import { nodeKeys } from '../../src/disk/index.ts'

const resultsMax = 20_000
const signatures = new Map<string, Uint8Array>()
const verdicts = new Map<string, boolean>()

function cached<T>(results: Map<string, T>, inputs: readonly Uint8Array[], compute: () => T): T {
  const key = inputs.map((bytes) => Buffer.from(bytes).toString('base64')).join()
  const result = results.get(key) ?? compute()
  if (results.size === resultsMax) results.clear()
  results.set(key, result)
  return result
}

export const cachedKeys: Keys = {
  ...nodeKeys,
  pair(seed) {
    const pair = nodeKeys.pair(seed)
    return {
      ...pair,
      sign: (message) => Buffer.from(cached(signatures, [pair.publicKeys, message], () => pair.sign(message))),
    }
  },
  verify: (...inputs) => cached(verdicts, inputs, () => nodeKeys.verify(...inputs)),
}
