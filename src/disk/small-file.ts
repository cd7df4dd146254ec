/**
 * A file that is read at a start, and always replaced as a whole. It remembers its content, so that damage can be repaired
 * while the process runs. Reads, writes and repairs take turns, so a repair never overwrites newer content.
 */
import { NitroError, equalBytes, isNitroError, readFromDisk, replaceFile } from '../../base/index.ts'
import type { Files } from '../../base/index.ts'

/** A longer file of secrets counts as damaged. */
const secretBytesMax = 4096

export class SmallFile {
  readonly files: Files
  readonly directory: string
  readonly name: string
  private readonly erases: boolean
  /** What the disk should hold; undefined if that is not known. */
  private content: Uint8Array | undefined
  private queue: Promise<unknown> = Promise.resolve()

  /** With `erases`, the bytes of each earlier content are overwritten with zeros. */
  constructor(files: Files, directory: string, name: string, erases = false) {
    this.files = files
    this.directory = directory
    this.name = name
    this.erases = erases
  }

  get path(): string {
    return `${this.directory}/${this.name}`
  }

  /** Undefined if there is no file. `decode` reports damage by throwing, or by returning undefined. */
  read<T>(decode: (bytes: Uint8Array) => T): Promise<T | undefined> {
    return this.inTurn(async () => {
      if (this.erases && (await this.isOverlong())) throw new NitroError('DataCorrupt', `${this.path} is too long`)
      const bytes = await this.files.readFile(this.path)
      const value = bytes && decode(bytes)
      if (value !== undefined) this.content = bytes
      return value
    })
  }

  /** Replaces the content durably. After an error the file has the old content or the new one, and is not repaired. */
  write(bytes: Uint8Array): Promise<void> {
    return this.inTurn(async () => {
      this.content = undefined
      await this.replace(bytes)
      this.content = bytes
    })
  }

  /** As {@link write}, for content that holds even if it is not written. The next repair then tries again. */
  tryWrite(bytes: Uint8Array, failed: (error: unknown) => void): Promise<boolean> {
    return this.inTurn(async () => {
      this.content = bytes
      try {
        await this.replace(bytes)
        return true
      } catch (error) {
        failed(error)
        return false
      }
    })
  }

  /** Reads the file past all caches, and writes it again if it differs. Returns whether it did. Throws as the disk does. */
  mend(): Promise<boolean> {
    return this.inTurn(async () => {
      const { content } = this
      if (content === undefined) return false
      const found = await readFromDisk(this.files, this.path, 0, content.length + 1).catch(ifCode('DataCorrupt'))
      if (found !== undefined && equalBytes(found, content)) return false
      await this.replace(content)
      return true
    })
  }

  /** Resolves when all that was asked for so far has ended. */
  async idle(): Promise<void> {
    await this.queue
  }

  private inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.queue.then(work)
    this.queue = result.catch(() => undefined)
    return result
  }

  private async replace(bytes: Uint8Array): Promise<void> {
    const old = this.erases ? await this.files.open(this.path).catch(ifCode('NotFound')) : undefined
    try {
      await replaceFile(this.files, this.directory, this.name, bytes)
      await old?.write(0, new Uint8Array(Math.min(await old.size(), secretBytesMax)))
      await old?.sync()
    } finally {
      await old?.close()
    }
  }

  /** A file that can't be opened for writing may still be read. */
  private async isOverlong(): Promise<boolean> {
    const file = await this.files.open(this.path).catch(() => undefined)
    try {
      return file !== undefined && (await file.size()) > secretBytesMax
    } finally {
      await file?.close()
    }
  }
}

function ifCode(code: NitroError['code']): (error: unknown) => undefined {
  return (error) => {
    if (!isNitroError(error, code)) throw error
    return undefined
  }
}
