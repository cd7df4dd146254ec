/**
 * Preallocates the next segment file of the write-ahead log. The file is zeroed in advance, so that no write waits for
 * that. The file of an obsolete segment is recycled if there is one.
 */
import type { FileHandle, Files } from '../../../base/index.ts'
import { isNitroError } from '../../../base/index.ts'
import { sectorBytes } from './bytes.ts'
import { prepareSegment, segmentName } from './segment.ts'

/** A file of zeros that still has its temporary name. */
export interface PreparedSegment {
  readonly file: FileHandle
  readonly capacity: number
}

export interface NextSegmentOptions {
  readonly files: Files
  readonly directory: string
  readonly segmentBytes: number
}

/** Prepares one segment at a time. */
export class NextSegment {
  private readonly options: NextSegmentOptions
  private readonly onFailure: (error: unknown) => void
  private prepared: Promise<PreparedSegment | undefined> | undefined
  /** The name of a segment whose file can be recycled, because the synced witness no longer includes it. */
  private recyclable: string | undefined

  constructor(options: NextSegmentOptions, onFailure: (error: unknown) => void) {
    this.options = options
    this.onFailure = onFailure
  }

  /** Begins to prepare a file, unless one is prepared or being prepared. */
  prepare(): void {
    const { segmentBytes: capacity } = this.options
    this.prepared ??= this.make(capacity).then(
      (file) => ({ file, capacity }),
      (error: unknown) => {
        // on a full disk there may be room again before the segment is needed; any other error is final
        if (!isNitroError(error, 'DiskFull')) this.onFailure(error)
        return undefined
      },
    )
  }

  /** Hands the prepared file over to the caller; undefined if none was prepared, or if preparing it failed. */
  async take(): Promise<PreparedSegment | undefined> {
    const prepared = await this.prepared
    this.prepared = undefined
    return prepared
  }

  /** Returns the prepared file if it has room for `size` bytes, otherwise a new file of at least that size. */
  async fit(prepared: PreparedSegment | undefined, size: number): Promise<PreparedSegment> {
    if (prepared !== undefined && prepared.capacity >= size) return prepared
    await prepared?.file.close()
    const capacity = Math.max(this.options.segmentBytes, Math.ceil(size / sectorBytes) * sectorBytes)
    return { file: await this.make(capacity), capacity }
  }

  /** Removes segments that the synced witness no longer includes. One file may be kept for recycling. */
  async discard(sequences: readonly number[]): Promise<void> {
    const { files, directory } = this.options
    for (const sequence of sequences) {
      const name = segmentName(sequence)
      if (this.recyclable === undefined) this.recyclable = name
      else await files.remove(`${directory}/${name}`)
    }
  }

  private make(capacity: number): Promise<FileHandle> {
    const { files, directory } = this.options
    const { recyclable } = this
    this.recyclable = undefined
    return prepareSegment(files, directory, capacity, recyclable)
  }
}
