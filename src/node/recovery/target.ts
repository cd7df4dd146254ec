/**
 * The data directory that a recovery makes. While it has the folder `recovery.tmp` and no identity, no server starts on it,
 * and the next recovery may remove what an earlier one has written.
 */
import { basename, dirname } from 'node:path'
import type { Kv } from '../../../base/index.ts'
import { recoveryName } from '../../replica/index.ts'
import { levelFactory, lockDirectory, lockName, makeDirectoryForOwner, nodeFiles } from '../../disk/index.ts'
import { checkRestoreTarget, restoredNames } from '../restore.ts'
import type { RecoverOptions } from './options.ts'
import { removeCopies } from './scratch.ts'

export class Target {
  /** Holds the copies. */
  readonly scratch: string
  private readonly dataDir: string
  private readonly isNew: boolean
  /** Whether an earlier recovery into this directory was interrupted. */
  private readonly wasUnfinished: boolean
  private lock: Kv | undefined

  /** Changes nothing. Throws `InvalidArgument` if the directory is not empty, or the member is not valid. */
  static async check(dataDir: string, { listen, name }: RecoverOptions): Promise<Target> {
    const names = await nodeFiles.list(dataDir)
    const hasServed = names.includes('identity') && names.includes(lockName)
    const wasUnfinished = names.includes(recoveryName) && !hasServed
    const others = wasUnfinished ? names.filter((one) => !restoredNames.includes(one)) : names
    await checkRestoreTarget({ dataDir, name, listen }, { ...nodeFiles, list: () => Promise.resolve(others) })
    const isNew = !(await nodeFiles.list(dirname(dataDir))).includes(basename(dataDir))
    return new Target(dataDir, isNew, wasUnfinished)
  }

  private constructor(dataDir: string, isNew: boolean, wasUnfinished: boolean) {
    this.scratch = `${dataDir}/${recoveryName}`
    this.dataDir = dataDir
    this.isNew = isNew
    this.wasUnfinished = wasUnfinished
  }

  /** Throws `DirectoryLocked` if another recovery writes to this directory. */
  async open(): Promise<void> {
    await makeDirectoryForOwner(this.dataDir)
    await nodeFiles.makeDirectory(this.scratch)
    this.lock = await lockDirectory(nodeFiles, levelFactory, this.scratch)
    await this.removeRestored()
    await removeCopies(this.scratch)
  }

  /** After a failure the directory is as it was: missing, empty, or marked as unfinished. */
  async close(isComplete: boolean): Promise<void> {
    if (this.lock === undefined) return
    try {
      if (!isComplete) await this.removeRestored()
      await removeCopies(this.scratch)
    } finally {
      await this.lock.close()
    }
    if (isComplete || !this.wasUnfinished) await nodeFiles.remove(this.scratch)
    if (this.isNew && (await nodeFiles.list(this.dataDir)).length === 0) await nodeFiles.remove(this.dataDir)
  }

  private async removeRestored(): Promise<void> {
    for (const name of restoredNames) await nodeFiles.remove(`${this.dataDir}/${name}`)
  }
}
