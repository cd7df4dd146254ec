/** Lets Node keep the compiled code of the executable between runs. */
import { lstatSync, mkdirSync } from 'node:fs'
import module from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** Switches the cache on, unless the user has configured it by Node's own variables. */
export function useCompileCache(): void {
  const { NODE_COMPILE_CACHE, NODE_DISABLE_COMPILE_CACHE } = process.env
  const user = process.geteuid?.()
  if (user === undefined || NODE_COMPILE_CACHE || NODE_DISABLE_COMPILE_CACHE) return
  const directory = privateCacheDirectory(tmpdir(), user)
  if (directory !== undefined) module.enableCompileCache(directory)
}

/**
 * Makes the user's directory for the cache in `parent`. Returns undefined if that fails, or if others have access to it.
 * Node's default directory is shared by all users of the machine, and whoever can write to the cache decides what runs.
 */
export function privateCacheDirectory(parent: string, user: number): string | undefined {
  const directory = join(parent, `nitrostate-compile-cache-${user}`)
  try {
    if (lstatSync(directory, { throwIfNoEntry: false }) === undefined) mkdirSync(directory, 0o700)
    const stats = lstatSync(directory)
    return stats.isDirectory() && stats.uid === user && (stats.mode & 0o077) === 0 ? directory : undefined
  } catch {
    return undefined
  }
}
