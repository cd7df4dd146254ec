/**
 * Garbage collection for the files that hold the state database's long values: selects the live values to rewrite so
 * that sparse files can be deleted.
 */
import type { FileHandle } from '../../../base/index.ts'

export interface ValueFile {
  readonly number: number
  readonly handle: FileHandle
  /** The offset of the next value. No record refers to bytes after it. */
  end: number
  /** The length of the values in the file that are in use. No long value is empty. */
  usedBytes: number
  isSynced: boolean
}

export interface ValueLocation {
  readonly file: ValueFile
  readonly offset: number
  readonly length: number
  readonly checksum: number
}

/**
 * Returns the keys of about `bytesMax` bytes of values from the sparsest files. Returns none while the garbage in all
 * files is at most their live bytes plus `slackBytes`. Values that are deleted in the order of writing never cause that
 * much garbage, but a block of a slow stream may live for days among values that were deleted within seconds.
 */
export function valuesToMove(
  files: readonly ValueFile[],
  locations: ReadonlyMap<string, ValueLocation>,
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
  for (const [key, { file, length }] of locations) {
    if (bytes >= bytesMax) break
    if (!chosen.has(file)) continue
    keys.push(key)
    bytes += length
  }
  return keys
}

/** One step of shrinking a file: once the values of `keys` have moved, the file can be cut at `end`. */
export interface FileTail {
  readonly keys: readonly string[]
  readonly end: number
}

/**
 * Selects the last values of a file, about `stepBytes` and at most `roomBytes` of them. Emptying a file from its end
 * needs free room for one step only, however large the file is. Values with no garbage before them stay.
 */
export function tailOf(
  file: ValueFile,
  locations: ReadonlyMap<string, ValueLocation>,
  stepBytes: number,
  roomBytes: number,
): FileTail {
  const values: [string, ValueLocation][] = []
  locations.forEach((location, key) => {
    if (location.file === file) values.push([key, location])
  })
  const keys: string[] = []
  let bytes = 0
  for (const [key, { offset, length }] of values.sort(([, a], [, b]) => b.offset - a.offset)) {
    const end = offset + length
    if (end === file.usedBytes - bytes || bytes >= stepBytes || bytes + length > roomBytes) return { keys, end }
    keys.unshift(key)
    bytes += length
  }
  return { keys, end: 0 }
}
