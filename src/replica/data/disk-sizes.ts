/** Scales the default sizes down on a small disk, so that log and garbage leave most of it to the data. */
import { defaultSizes } from '../ports/ports.ts'
import type { ReplicaSizes } from '../ports/ports.ts'

/** Sizes that differ from their defaults were chosen by the user, and stay. The log sizes its segments itself. */
export function sizesForDisk(sizes: ReplicaSizes, totalBytes: number): ReplicaSizes {
  const fit = (name: 'flushBytes' | 'logRetainBytes' | 'valueFileBytes', share: number): number =>
    sizes[name] === defaultSizes[name] ? Math.min(sizes[name], Math.ceil(totalBytes * share)) : sizes[name]
  return {
    ...sizes,
    flushBytes: fit('flushBytes', 1 / 64),
    logRetainBytes: fit('logRetainBytes', 1 / 16),
    valueFileBytes: fit('valueFileBytes', 1 / 64),
  }
}
