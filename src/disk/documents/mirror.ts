/**
 * A second file with the bytes of a list. A change cannot be read without the earlier ones, so one damaged sector would
 * otherwise cost all later changes. The mirror is written after the list and is not synced.
 */
import type { Files } from '../../../base/index.ts'

/** Its name has no holder, so it is not renamed with its list, and older releases ignore it. */
export const mirrorSuffix = '.mirror'

export class Mirror {
  private readonly files: Files
  private readonly path: string

  /** `listPath` is that of the list without its holder. */
  constructor(files: Files, listPath: string) {
    this.files = files
    this.path = listPath + mirrorSuffix
  }

  read(): Promise<Uint8Array | undefined> {
    return this.files.readFile(this.path).catch(() => undefined)
  }

  /** Never rejects. */
  async write(offset: number, bytes: Uint8Array): Promise<void> {
    try {
      const file = await this.files.open(this.path, { create: offset === 0 })
      try {
        await file.write(offset, bytes)
      } finally {
        await file.close()
      }
    } catch {
      // The list has these bytes.
    }
  }

  remove(): Promise<void> {
    return this.files.remove(this.path)
  }
}
