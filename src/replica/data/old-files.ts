/**
 * Sets aside the files of a discovered replica that can no longer be the member it was, so that it can join as a new one.
 *
 * Creating the folder `set-aside/moving` (or `discarding`) records the decision. The next start moves the files there and
 * then renames (or removes) the folder, all before it makes a new identity. So a crash at any point only repeats the work.
 */
import { equalBytes, isNitroError, replaceFile } from '../../../base/index.ts'
import type { Files, Logger } from '../../../base/index.ts'
import { readIdentity } from '../../disk/index.ts'
import { readMembership } from '../members/membership-file.ts'
import { lostWritesName, memberFileNames } from './member-files.ts'

/** All that belongs to one member. Whatever else is in the data directory stays where it is. */
const ownNames = memberFileNames(({ setAside }) => setAside !== 'stay')
const copiedNames = memberFileNames(({ setAside }) => setAside === 'copy')
const dataNames = [...memberFileNames(({ madeBy }) => madeBy === 'entry'), 'seed']
const healable: ReadonlySet<string> = new Set(['Removed', 'LogDamaged', 'IdentityLost', 'QuorumLost'])

const isSystemError = (error: unknown): boolean =>
  isNitroError(error, 'DiskFailed') || isNitroError(error, 'DirectoryUnusable')

export class OldFiles {
  /** Whether files have been set aside that the replica has not made up for yet. */
  exist = false
  private readonly files: Files
  private readonly logger: Logger
  private readonly dataDir: string
  private readonly folder: string

  constructor({ files, logger }: { readonly files: Files; readonly logger: Logger }, dataDir: string) {
    this.files = files
    this.logger = logger
    this.dataDir = dataDir
    this.folder = `${dataDir}/set-aside`
  }

  /** Records that the next start is to be that of a new member, if that cures the error. Returns whether it does. */
  async markAfter(error: unknown): Promise<boolean> {
    if (!isNitroError(error) || !healable.has(error.code)) return false
    const { dataDir, files, folder } = this
    const names = await files.list(dataDir)
    // A `log` or `state` without either file may be the application's own.
    if (!names.includes('identity') && !names.includes('membership')) return false
    if (names.includes(lostWritesName)) return false
    const hasData = dataNames.some((name) => names.includes(name))
    await files.makeDirectory(`${folder}/${error.code === 'QuorumLost' || !hasData ? 'discarding' : 'moving'}`)
    await files.syncDirectory(folder)
    await files.syncDirectory(dataDir)
    this.logger.warn({ code: error.code, reason: error.message }, 'this replica will start again as a new member')
    return true
  }

  /** Carries out what {@link markAfter} has recorded. Call it with the directory locked, before its identity is read. */
  async open(): Promise<void> {
    const { files, folder } = this
    const names = await files.list(folder)
    if (names.includes('moving')) {
      const path = `${folder}/${1 + Math.max(0, ...names.map(Number).filter(Number.isInteger))}`
      await this.moveTo(`${folder}/moving`)
      await files.rename(`${folder}/moving`, path)
      this.logger.warn({ path }, 'set the files of the old member aside')
    }
    if (names.includes('discarding')) {
      await this.moveTo(`${folder}/discarding`)
      await files.remove(`${folder}/discarding`)
      this.logger.warn({}, 'discarded the files of the old member')
    }
    // Also after a crash, or the record could come back once the new member has data.
    if ((await files.list(this.dataDir)).includes('set-aside')) await files.syncDirectory(folder)
    await this.refresh()
  }

  private async moveTo(path: string): Promise<void> {
    const { dataDir, files, folder } = this
    await files.syncDirectory(folder)
    await files.syncDirectory(dataDir)
    for (const name of await files.list(dataDir)) {
      if (!ownNames.includes(name)) continue
      const from = `${dataDir}/${name}`
      // A file that is too damaged to be read can still be renamed.
      const bytes = copiedNames.includes(name) ? await files.readFile(from).catch(() => undefined) : undefined
      if (bytes === undefined) {
        await files.remove(`${path}/${name}`)
        await files.rename(from, `${path}/${name}`)
      } else {
        await replaceFile(files, path, name, bytes)
        await files.remove(from)
      }
    }
    await files.syncDirectory(path)
    await files.syncDirectory(dataDir)
  }

  /** Notices files that an operator has deleted. */
  async refresh(): Promise<void> {
    this.exist = (await this.files.list(this.folder)).length > 0
  }

  /** Deletes the files of earlier members of this cluster. Those of another cluster may be the last copy of its data. */
  async deleteThoseOf(clusterId: Uint8Array): Promise<void> {
    const { files, folder } = this
    for (const name of await files.list(folder)) {
      const path = `${folder}/${name}`
      const failures: unknown[] = []
      const failed = (error: unknown): undefined => void failures.push(error)
      const owner =
        (await readIdentity(files, path).catch(failed))?.clusterId ??
        (await readMembership(files, path).catch(failed))?.configuration.clusterId
      if (owner === undefined && failures.some(isSystemError))
        this.logger.warn({ path }, 'kept files that could not be read; the next start tries again')
      else if (owner === undefined || equalBytes(owner, clusterId)) await files.remove(path)
      else this.logger.warn({ path }, 'kept the files of another cluster; delete them when they are no longer needed')
    }
    if ((await files.list(folder)).length === 0) await this.discard()
    this.exist = false
  }

  async discard(): Promise<void> {
    await this.files.remove(this.folder)
    await this.files.syncDirectory(this.dataDir)
    this.exist = false
    this.logger.info({ path: this.folder }, 'deleted the files that were set aside')
  }
}
