/** Resolves `..` as the system does. `node:path` drops the name before it, which is wrong if that is a symbolic link. */
import { realpathSync } from 'node:fs'
import { dirname, resolve } from 'node:path'

/** Whether the path has a `..` whose meaning depends on the disk. On Windows none does. */
export function hasParentSegment(path: string): boolean {
  return process.platform !== 'win32' && path.split('/').includes('..')
}

/** The absolute path, without `..`, to which `path` leads once its missing directories are made. */
export function absolutePath(path: string): string {
  if (!hasParentSegment(path)) return resolve(path)
  let reached = path.startsWith('/') ? '/' : '.'
  for (const name of path.split('/')) reached = name === '..' ? parentOf(reached) : resolve(reached, name)
  return reached
}

function parentOf(directory: string): string {
  try {
    return dirname(realpathSync.native(directory))
  } catch {
    return resolve(directory, '..')
  }
}
