/**
 * Keeps a data directory usable for its owner when root writes into it, as under `sudo`. Only the paths that the caller names
 * change hands, and no link is followed to do so, since the owner can put anything into the directory.
 */
import { existsSync } from 'node:fs'
import { lchown, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { absolutePath } from './absolute-path.ts'
import { nodeFiles } from './node-files.ts'

/** The owner of a directory, if this process runs as root and the owner is another user. */
export async function otherOwnerOf(directory: string): Promise<{ uid: number; gid: number } | undefined> {
  if (process.geteuid?.() !== 0) return undefined
  const found = await stat(directory).catch(() => undefined)
  return found?.uid === 0 ? undefined : found
}

/** Makes a directory and its missing parents. Those that root makes go to the owner of the directory above them. */
export async function makeDirectoryForOwner(directory: string): Promise<void> {
  const missing: string[] = []
  let above = absolutePath(directory)
  for (; !existsSync(above) && dirname(above) !== above; above = dirname(above)) missing.push(above)
  await nodeFiles.makeDirectory(directory)
  await giveToOwnerOf(above, missing)
}

/** If this process runs as root, gives those of the paths that exist to the owner of the directory. */
export async function giveToOwnerOf(directory: string, paths: readonly string[]): Promise<void> {
  const owner = await otherOwnerOf(directory)
  if (owner === undefined) return
  // Some file systems have no owners, and root in a container may lack the right. The files are complete even so.
  for (const path of paths) await lchown(path, owner.uid, owner.gid).catch(() => undefined)
}
