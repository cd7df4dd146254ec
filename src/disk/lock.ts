/**
 * An exclusive lock on a directory, across processes. It holds an empty LevelDB database open, because LevelDB takes a
 * file lock on it.
 */
import type { Files, Kv, KvFactory } from '../../base/index.ts'
import { NitroError, isNitroError } from '../../base/index.ts'

/** The name of the lock's database within the locked directory. */
export const lockName = 'lock'

/**
 * Locks a directory until the result is closed or the process ends. `lock/` holds no data, so a damaged lock database is
 * made anew. Throws `DirectoryLocked` when another process has the lock; `DiskFull`, `DirectoryUnusable`.
 */
export async function lockDirectory(files: Files, kv: KvFactory, directory: string): Promise<Kv> {
  const path = `${directory}/${lockName}`
  // A missing database is created without removing anything, since another process may just have created and locked it.
  for (const create of [false, true]) {
    try {
      return await kv.open(path, { create })
    } catch (error) {
      if (isNitroError(error, 'DirectoryLocked')) {
        const message =
          error.details['isThisProcess'] === true
            ? `this process already uses ${directory}: close its node first, or keep one node across hot reloads`
            : `another process uses the directory ${directory}`
        throw new NitroError('DirectoryLocked', message, {
          details: { path },
          cause: error,
        })
      }
      if (!isNitroError(error, 'StateDamaged')) throw error
    }
  }
  // The locked file itself stays: a new one could be locked a second time.
  for (const name of await files.list(path)) if (name !== 'LOCK') await files.remove(`${path}/${name}`)
  return kv.open(path, { create: true })
}
