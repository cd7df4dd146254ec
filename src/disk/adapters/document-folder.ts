/**
 * Opens a client's offline storage for documents on the real file system, and identifies the current process for its
 * locks.
 */
import { resolve } from 'node:path'
import { systemRandom } from '../../../base/index.ts'
import type { DocumentStorage } from '../../documents/index.ts'
import { FolderStorage } from '../documents/folder.ts'
import type { ThisProcess } from '../documents/process-locks.ts'
import { levelFactory } from './level.ts'
import { nodeFiles } from './node-files.ts'

/** When this process began, by a clock that all threads and processes of the machine share. */
const startedMs = Math.round(Number(process.hrtime.bigint()) / 1e6 - process.uptime() * 1000)
const toleranceMs = 20

/** Process ids are reused, in containers at every start. The id together with the start time is unique. */
const thisProcess: ThisProcess = {
  name: `${process.pid}-${startedMs}`,
  has(holder) {
    const [pid, began] = holder.split('-').map(Number)
    return pid === process.pid && Math.abs((began ?? 0) - startedMs) <= toleranceMs
  },
}

/** Opens a folder in which a device keeps documents. Throws `DiskFull`, `DirectoryUnusable`, `DiskFailed`. */
export function openFolder(path: string): Promise<DocumentStorage> {
  return FolderStorage.open(resolve(path), {
    files: nodeFiles,
    kv: levelFactory,
    random: systemRandom,
    process: thisProcess,
  })
}
