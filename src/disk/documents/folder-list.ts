/**
 * A durable, append-only list of a document's pending changes: one file in a client's offline storage, owned by this
 * process.
 */
import { NitroError } from '../../../base/index.ts'
import type { ChangeList } from '../../documents/index.ts'
import { decodeList, encodeFile, encodeItem } from './file-format.ts'
import type { FileContent } from './file-format.ts'
import type { FolderStorage } from './folder.ts'
import type { Mirror } from './mirror.ts'

export class FolderList implements ChangeList {
  readonly isDamaged: boolean
  private readonly folder: FolderStorage
  private readonly name: string
  private readonly number: string
  /** The offset of the next item; 0 if there is no file, undefined if the file must be read to find out. */
  private end: number | undefined
  /** Whether a partly written item may follow `end`. */
  private isTorn = true
  /** Whether the file has unreadable bytes that have not been copied yet. */
  private mustSetAside: boolean
  private readonly mirror: Mirror
  private isClosed = false

  constructor(folder: FolderStorage, name: string, number: string, end: number | undefined, isDamaged = false) {
    this.isDamaged = isDamaged
    this.mustSetAside = isDamaged && end !== 0
    this.mirror = folder.mirrorOf(name, number)
    this.folder = folder
    this.name = name
    this.number = number
    this.end = end
  }

  items(): Promise<readonly Uint8Array[]> {
    return this.run(async () => {
      return (await this.content())?.items ?? []
    })
  }

  append(item: Uint8Array): Promise<void> {
    return this.run(async () => {
      await this.setAside()
      this.end ??= (await this.content())?.end ?? 0
      if (this.end === 0) return this.put([item])
      const bytes = encodeItem(item)
      const file = await this.folder.files.open(this.path, { durableWrites: true })
      try {
        if (this.isTorn) await file.truncate(this.end)
        this.isTorn = true
        await file.write(this.end, bytes)
        await file.sync()
      } finally {
        await file.close()
      }
      this.isTorn = false
      await this.mirror.write(this.end, bytes)
      this.end += bytes.length
    })
  }

  replace(items: readonly Uint8Array[]): Promise<void> {
    return this.run(async () => {
      await this.setAside()
      if (items.length > 0) return this.put(items)
      if (this.end === 0) return
      // If a crash brings the list back, its changes are sent once more, which changes nothing.
      await this.folder.files.remove(this.path)
      this.end = 0
      await this.mirror.remove()
    })
  }

  close(): Promise<void> {
    return this.run(async () => {
      this.isClosed = true
      if (this.end !== 0) await this.folder.leave(this.name, this.number)
    })
  }

  private get path(): string {
    return this.folder.fileOf(this.name, this.number)
  }

  private async content(): Promise<FileContent | undefined> {
    const bytes = this.end === 0 ? undefined : await this.folder.files.readFile(this.path)
    return bytes && decodeList(this.name, bytes.subarray(0, this.end), await this.mirror.read())
  }

  private async setAside(): Promise<void> {
    if (this.mustSetAside) await this.folder.setAside(this.name, this.number)
    this.mustSetAside = false
  }

  private async put(items: readonly Uint8Array[]): Promise<void> {
    const content = encodeFile(this.name, items)
    if (this.end !== 0) await this.mirror.remove()
    this.end = undefined
    await this.folder.replace(this.name, this.number, content)
    await this.mirror.write(0, content)
    this.end = content.length
    this.isTorn = false
  }

  private run<T>(work: () => Promise<T>): Promise<T> {
    if (this.isClosed) return Promise.reject(new NitroError('Closed', 'this list of changes was closed'))
    return this.folder.run(work)
  }
}
