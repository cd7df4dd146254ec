/** The folder in which a recovery keeps its copies, and what the next attempt needs of it. */
import { hex, utf8 } from '../../../base/index.ts'
import { copyDirectory, lockName, nodeCrypto, nodeFiles } from '../../disk/index.ts'

const savedCallsName = 'saved-calls'

/** Removes all but the lock and the saved calls. */
export async function removeCopies(scratch: string): Promise<void> {
  for (const name of await nodeFiles.list(scratch))
    if (name !== lockName && name !== savedCallsName) await nodeFiles.remove(`${scratch}/${name}`)
}

/**
 * Makes the folder for the saved calls of one member, which begins with those of its directory. A call that leaves endless
 * work behind ends the process, and the next attempt gets past that call only if it finds its outcome here.
 */
export async function savedCallsFolder(scratch: string, directory: string): Promise<string> {
  const owner = (await nodeFiles.readFile(`${directory}/identity`)) ?? utf8(directory)
  const folder = `${scratch}/${savedCallsName}/${hex(nodeCrypto.sha256(owner))}`
  if ((await nodeFiles.list(folder)).length === 0) await copyDirectory(directory, [savedCallsName], folder)
  return folder
}
