/**
 * Stores a client's documents and their pending changes in a folder, so that they are available offline and after a
 * restart. Several processes can share the folder.
 *
 *   documents/NAME                    the saved state of a document
 *   changes/XX/NAME~NUMBER~HOLDER     a list of changes; XX is a hash of the name, which keeps directories small
 *   changes/XX/NAME~NUMBER.mirror     its second copy
 *   changes/XX/NAME~NUMBER.damaged-X  a list as it was when neither copy could be read to its end; it is never removed
 *   processes/HOLDER/                 a process that uses the folder
 *
 * A list belongs to the holder in its file name. Another process takes it over with a rename, which can succeed for
 * only one process.
 */
import { NitroError, checksum32, fromLatin1, isNitroError, messageOf } from '../../../base/index.ts'
import type { Files } from '../../../base/index.ts'
import type { ChangeList, DocumentStorage } from '../../documents/index.ts'
import { decodeContent, decodeList, encodeFile, headBytesMax } from './file-format.ts'
import { FolderList } from './folder-list.ts'
import { Mirror, mirrorSuffix } from './mirror.ts'
import { ProcessLocks, noHolder } from './process-locks.ts'
import type { ProcessLockPorts } from './process-locks.ts'
import { fileNameOf, nameOfFile } from './file-names.ts'

/** The error codes that callers of a `DocumentStorage` expect. Other errors are converted to one of these. */
const documentedCodes: ReadonlySet<string> = new Set([
  'Closed',
  'DiskFull',
  'DirectoryUnusable',
  'DiskFailed',
  'UnsupportedFormat',
])

export class FolderStorage implements DocumentStorage {
  readonly files: Files
  private readonly path: string
  private readonly locks: ProcessLocks
  private readonly running = new Set<Promise<unknown>>()
  private readonly createdDirectories = new Set<string>()
  private written = 0
  private begun = 0
  private isClosed = false

  private constructor(path: string, files: Files, locks: ProcessLocks) {
    this.path = path
    this.files = files
    this.locks = locks
  }

  /** Opens a folder, and makes it if it is missing. Throws `DiskFull`, `DirectoryUnusable`, `DiskFailed`. */
  static async open(path: string, ports: ProcessLockPorts): Promise<FolderStorage> {
    try {
      await ports.files.makeDirectory(`${path}/documents`)
      return new FolderStorage(path, ports.files, await ProcessLocks.enter(`${path}/processes`, ports))
    } catch (error) {
      throw knownError(error, path)
    }
  }

  read(name: string): Promise<Uint8Array | undefined> {
    return this.run(async () => {
      const bytes = await this.files.readFile(this.recordOf(name))
      const content = bytes && decodeContent(bytes)
      // A damaged record is treated as missing, because the cluster has its content.
      return content?.name === name ? content.items[0] : undefined
    })
  }

  write(name: string, record: Uint8Array): Promise<void> {
    return this.run(async () => {
      await this.writeAtomically(encodeFile(name, [record]), `${this.path}/documents`, fileNameOf(name))
    })
  }

  remove(name: string): Promise<void> {
    return this.run(async () => {
      await this.files.remove(this.recordOf(name))
      await this.files.syncDirectory(`${this.path}/documents`)
    })
  }

  names(prefix: string): Promise<readonly string[]> {
    return this.run(async () => {
      const directory = `${this.path}/documents`
      const names = await this.namesOf((await this.files.list(directory)).map((file) => [directory, file, file]))
      return names.filter((name) => name.startsWith(prefix)).sort()
    })
  }

  begin(name: string): Promise<ChangeList> {
    const number = `${this.locks.own.slice(-8)}${(this.begun++).toString(36)}`
    return this.run(async () => new FolderList(this, name, number, 0))
  }

  takeOver(name: string): Promise<readonly ChangeList[]> {
    return this.run(async () => {
      const directory = this.changesOf(name)
      const taken: ChangeList[] = []
      for (const { file, document, number } of await this.orphanedLists(directory, fileNameOf(name))) {
        const bytes = await this.files.readFile(`${directory}/${file}`)
        if (bytes === undefined) continue
        const { items = [], end = 0 } = decodeList(name, bytes, await this.mirrorOf(name, number).read()) ?? {}
        // A file without items is damaged. It is renamed to have no holder, so it is reported once and then ignored.
        const to = items.length === 0 ? damagedName(name, number, bytes) : `${document}~${number}~${this.locks.own}`
        const isMine = await this.tryRename(`${directory}/${file}`, `${directory}/${to}`)
        if (isMine)
          taken.push(
            new FolderList(this, name, number, items.length === 0 ? 0 : end, end < bytes.length || items.length === 0),
          )
      }
      await this.removeStrayMirrors(directory)
      return taken
    })
  }

  /** A crash or an older release may have removed only the list. */
  private async removeStrayMirrors(directory: string): Promise<void> {
    const files = await this.files.list(directory)
    const lists = new Set(files.map((file) => file.replace(/(~[^~]*)(~.*|\.damaged-.*)$/, '$1')))
    for (const file of files)
      if (file.endsWith(mirrorSuffix) && !lists.has(file.slice(0, -mirrorSuffix.length)))
        await this.files.remove(`${directory}/${file}`)
  }

  peek(name: string): Promise<readonly (readonly Uint8Array[])[]> {
    return this.run(async () => {
      const directory = this.changesOf(name)
      const lists: (readonly Uint8Array[])[] = []
      for (const file of await this.files.list(directory)) {
        const [document, number = '', holder] = file.split('~')
        if (document !== fileNameOf(name) || holder === undefined) continue
        const bytes = await this.files.readFile(`${directory}/${file}`)
        // Another process may have renamed the list just now.
        if (bytes === undefined) return this.peek(name)
        lists.push(decodeList(name, bytes, await this.mirrorOf(name, number).read())?.items ?? [])
      }
      return lists
    })
  }

  left(): Promise<readonly string[]> {
    return this.run(async () => {
      const found: [directory: string, file: string, document: string][] = []
      for (const group of await this.files.list(`${this.path}/changes`)) {
        const directory = `${this.path}/changes/${group}`
        for (const { file, document } of await this.orphanedLists(directory)) found.push([directory, file, document])
      }
      return [...new Set(await this.namesOf(found))]
    })
  }

  async close(): Promise<void> {
    if (this.isClosed) return
    this.isClosed = true
    await Promise.allSettled(this.running)
    await this.locks.leave().catch((error: unknown) => {
      throw knownError(error, this.path)
    })
  }

  /** The file of a list that this process holds. */
  fileOf(name: string, number: string): string {
    return `${this.changesOf(name)}/${fileNameOf(name)}~${number}~${this.locks.own}`
  }

  mirrorOf(name: string, number: string): Mirror {
    return new Mirror(this.files, `${this.changesOf(name)}/${fileNameOf(name)}~${number}`)
  }

  /** Copies a damaged list before it is changed, since its unreadable part may be the last copy of what somebody wrote. */
  async setAside(name: string, number: string): Promise<void> {
    const bytes = await this.files.readFile(this.fileOf(name, number))
    if (bytes !== undefined) await this.writeAtomically(bytes, this.changesOf(name), damagedName(name, number, bytes))
  }

  /** Releases a list so that any process can take it over. */
  async leave(name: string, number: string): Promise<void> {
    await this.tryRename(this.fileOf(name, number), `${this.changesOf(name)}/${fileNameOf(name)}~${number}~${noHolder}`)
  }

  /** Replaces the contents of a list atomically. */
  async replace(name: string, number: string, content: Uint8Array): Promise<void> {
    const directory = this.changesOf(name)
    if (!this.createdDirectories.has(directory)) await this.files.makeDirectory(directory)
    this.createdDirectories.add(directory)
    return this.writeAtomically(content, directory, `${fileNameOf(name)}~${number}~${this.locks.own}`)
  }

  /** Runs an operation unless the storage is closed. `close` waits for running operations. */
  run<T>(work: () => Promise<T>): Promise<T> {
    if (this.isClosed) return Promise.reject(new NitroError('Closed', 'the storage of documents was closed'))
    const done = work().catch((error: unknown) => {
      throw knownError(error, this.path)
    })
    this.running.add(done)
    const ended = (): void => void this.running.delete(done)
    done.then(ended, ended)
    return done
  }

  /** Writes a temporary file and renames it to its destination. */
  private async writeAtomically(content: Uint8Array, directory: string, to: string): Promise<void> {
    const temporary = `${this.locks.ownDirectory}/${this.written++}`
    try {
      const file = await this.files.open(temporary, { create: true })
      try {
        await file.write(0, content)
        await file.sync()
      } finally {
        await file.close()
      }
      await this.files.rename(temporary, `${directory}/${to}`)
    } catch (error) {
      // Free the space, in case the disk is full.
      await this.files.remove(temporary).catch(() => undefined)
      throw error
    }
    await this.files.syncDirectory(directory)
  }

  private recordOf(name: string): string {
    return `${this.path}/documents/${fileNameOf(name)}`
  }

  private changesOf(name: string): string {
    return `${this.path}/changes/${(checksum32(fromLatin1(name)) & 0xff).toString(16).padStart(2, '0')}`
  }

  /** The lists in a directory that nobody holds, of one document or of all. */
  private async orphanedLists(
    directory: string,
    only?: string,
  ): Promise<{ file: string; document: string; number: string }[]> {
    const found = []
    for (const file of await this.files.list(directory)) {
      const [document = '', number = '', holder = ''] = file.split('~')
      if (holder === '' || (only !== undefined && document !== only)) continue
      if (await this.locks.hasEnded(holder)) found.push({ file, document, number })
    }
    return found
  }

  /** Whether a list could be renamed; false if another process was faster. */
  private async tryRename(from: string, to: string): Promise<boolean> {
    try {
      await this.files.rename(from, to)
      return true
    } catch (error) {
      if (isNitroError(error, 'NotFound')) return false
      throw error
    }
  }

  /** The names of documents that have these files. */
  private async namesOf(
    files: readonly (readonly [directory: string, file: string, document: string])[],
  ): Promise<string[]> {
    const names: string[] = []
    for (const [directory, file, document] of files) {
      const name = nameOfFile(document) ?? (await this.nameIn(`${directory}/${file}`))
      if (name !== undefined) names.push(name)
    }
    return names
  }

  private async nameIn(path: string): Promise<string | undefined> {
    try {
      const file = await this.files.open(path)
      try {
        return decodeContent(await file.read(0, headBytesMax))?.name
      } finally {
        await file.close()
      }
    } catch (error) {
      if (isNitroError(error, 'NotFound')) return undefined
      throw error
    }
  }
}

function damagedName(name: string, number: string, bytes: Uint8Array): string {
  return `${fileNameOf(name)}~${number}.damaged-${checksum32(bytes).toString(16)}`
}

function knownError(error: unknown, path: string): unknown {
  if (isNitroError(error) && documentedCodes.has(error.code)) return error
  const code = isNitroError(error, 'NotFound') ? 'DirectoryUnusable' : 'DiskFailed'
  const what = code === 'DiskFailed' ? 'the disk failed' : 'somebody has removed a part of it'
  return new NitroError(code, `documents in ${path}: ${what}: ${messageOf(error)}`, { cause: error })
}
