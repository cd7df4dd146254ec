/** Computes the state digest of a test machine's disk. */
import { fromLatin1, hex, latin1 } from '../../base/index.ts'
import { metadataKey } from '../../execution/index.ts'
import { StateDigest } from '../../execution/machine/digest.ts'
import { nodeCrypto } from '../../src/disk/index.ts'
import type { Disk } from './harness.ts'

const salt = new Uint8Array(32).fill(7)

export function digestOf(
  disk: Disk,
  bucketSizes?: { readonly bucketRows: number; readonly bucketsMax: number },
): string {
  const digest = new StateDigest(nodeCrypto, salt, disk.get(latin1(metadataKey)) as Uint8Array, bucketSizes)
  for (;;) {
    for (const [key, value] of disk) for (const _ of digest.add(fromLatin1(key), value));
    const steps = digest.finish()
    let step = steps.next()
    while (step.done !== true) step = steps.next()
    if (step.value !== undefined) return hex(step.value)
  }
}
