/** Where long values lie, and which of them should move so that their files can go. */
import type { FileHandle } from '../../../base/index.ts'

export interface ValueFile {
  readonly number: number
  readonly handle: FileHandle
  /** Offset of the next value; no record ever named bytes after it. */
  end: number
  /** The length of the values in the file that are in use. No long value is empty. */
  usedBytes: number
  isSynced: boolean
}

export interface ValueLocation {
  readonly file: ValueFile
  readonly offset: number
  readonly length: number
}

/**
 * The keys of values of about `bytesMax` together that lie in the emptiest files; none as long as those files waste no more than they hold,
 * and `slackBytes`. Values that go in the order in which they came never waste that much. But a block of a slow stream may stay for days
 * among values that were gone in seconds.
 */
export function valuesToMove(
  files: readonly ValueFile[],
  places: ReadonlyMap<string, ValueLocation>,
  slackBytes: number,
  bytesMax: number,
): string[] {
  const held = files.filter(({ usedBytes }) => usedBytes > 0)
  if (held.reduce((sum, { end, usedBytes }) => sum + end - 2 * usedBytes, 0) <= slackBytes) return []
  const sparse = held.filter(({ end, usedBytes }) => end > 2 * usedBytes)
  const chosen = new Set<ValueFile>()
  let bytes = 0
  for (const file of sparse.sort((a, b) => a.usedBytes / a.end - b.usedBytes / b.end)) {
    if (bytes >= bytesMax) break
    chosen.add(file)
    bytes += file.usedBytes
  }
  const keys: string[] = []
  bytes = 0
  for (const [key, { file, length }] of places) {
    if (bytes >= bytesMax) break
    if (!chosen.has(file)) continue
    keys.push(key)
    bytes += length
  }
  return keys
}
