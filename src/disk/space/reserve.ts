/**
 * The reserve (ballast): a file in the data directory that only occupies room, which its member can release when the
 * disk is full. Its content means nothing, so it may be deleted at any time.
 */
import { isNitroError } from '../../../base/index.ts'
import type { FileHandle, Files, Random } from '../../../base/index.ts'

/** The platform's generator returns no more than this at once. */
const randomBytesMax = 1 << 16

/** One operation at a time. Each opens the file anew, since a deleted file keeps its room while it is open. */
export class Reserve {
  /** The size of the file after the last operation. */
  bytes = 0
  private readonly files: Files
  private readonly random: Random
  private readonly path: string

  constructor(files: Files, random: Random, directory: string) {
    this.files = files
    this.random = random
    this.path = `${directory}/reserve`
  }

  /** Reads the size of the file. */
  measure(): Promise<void> {
    return this.withFile(false, () => Promise.resolve())
  }

  /** Adds random bytes: zeros would take no room on a file system that compresses. Throws `DiskFull`. */
  grow(bytes: number): Promise<void> {
    return this.withFile(true, async (file) => {
      const parts: Uint8Array[] = []
      for (let left = bytes; left > 0; left -= randomBytesMax)
        parts.push(this.random.bytes(Math.min(left, randomBytesMax)))
      await file.writeParts(this.bytes, parts)
      this.bytes += bytes
    })
  }

  /** Writes the file to the disk now. The system would write all of it at once later, and delay the log's syncs. */
  sync(): Promise<void> {
    return this.withFile(false, (file) => file.sync())
  }

  /** Gives up to `bytes` back to the file system. */
  async release(bytes: number): Promise<void> {
    try {
      await this.withFile(false, async (file) => {
        const size = Math.max(0, Math.floor(this.bytes - bytes))
        await file.truncate(size)
        this.bytes = size
      })
    } catch (error) {
      if (!isNitroError(error, 'DiskFull')) throw error
      // A copy-on-write file system may need room to shorten a file.
      await this.files.remove(this.path)
      this.bytes = 0
    }
  }

  private async withFile(create: boolean, use: (file: FileHandle) => Promise<void>): Promise<void> {
    const file = await this.files.open(this.path).catch((error: unknown) => {
      if (!isNitroError(error, 'NotFound')) throw error
      this.bytes = 0
      return create ? this.files.open(this.path, { create }) : undefined
    })
    if (file === undefined) return
    try {
      this.bytes = await file.size()
      await use(file)
    } finally {
      await file.close()
    }
  }
}
