/** Implements `Files.track` by the numbers of device and inode, which the system cannot reuse while the file is open. */
import { type BigIntStats, promises, statSync } from 'node:fs'
import { resolve } from 'node:path'
import { logFiles } from './node-file-handle.ts'
import { runRepeatable } from './thread-pool.ts'

const missing = 'missing'
const missingCodes: ReadonlySet<unknown> = new Set(['ENOENT', 'ENOTDIR', 'ESTALE'])

export function trackFile(path: string): () => Promise<boolean> {
  // The process may change its working directory, and that directory may be renamed. Neither takes the file away.
  const paths = new Set([path, resolve(path)])
  const logFile = [...logFiles].findLast((one) => paths.has(resolve(one.path)))
  let original: string | undefined
  try {
    original = idOf(statSync(path, { bigint: true }))
  } catch (error) {
    original = idAfter(error)
  }
  return async () => {
    for (const one of paths) {
      const found = await runRepeatable<BigIntStats>(
        'commits',
        () => promises.stat(one, { bigint: true }),
        (thread) => thread.call('statSync', one, { bigint: true }),
      ).then(idOf, idAfter)
      // A file of the log goes on in a copy when the thread pool fills.
      if (logFile?.copyStats !== undefined && found === idOf(logFile.copyStats)) original = found
      original ??= found
      if (found === undefined || (found !== missing && found === original)) return true
    }
    return false
  }
}

function idOf({ dev, ino }: BigIntStats): string {
  return `${dev}:${ino}`
}

/** Returns undefined for an error that says nothing about the file. */
function idAfter(error: unknown): string | undefined {
  return missingCodes.has((error as NodeJS.ErrnoException).code) ? missing : undefined
}
