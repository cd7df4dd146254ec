/** Measures the progress of a merge or a restore by the bytes that it has read. */
import type { Files } from '../../../base/index.ts'

/** Returns files whose reads report the share of `paths` that is done. A path that is read twice is listed twice. */
export async function withReadProgress(
  files: Files,
  paths: readonly string[],
  onProgress: ((share: number) => void) | undefined,
): Promise<Files> {
  if (onProgress === undefined) return files
  let totalBytes = 0
  let doneBytes = 0
  for (const path of paths) {
    const file = await files.open(path, { readOnly: true })
    try {
      totalBytes += await file.size()
    } finally {
      await file.close()
    }
  }
  const open: Files['open'] = async (path, options) => {
    const file = await files.open(path, options)
    const read = file.read.bind(file)
    file.read = async (...args) => {
      const bytes = await read(...args)
      doneBytes += bytes.length
      onProgress(Math.min(1, doneBytes / totalBytes))
      return bytes
    }
    return file
  }
  return Object.create(files, { open: { value: open } }) as Files
}
