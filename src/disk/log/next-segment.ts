/**
 * Preallocates the next segment file of the write-ahead log. The file is zeroed in advance, so that no write waits for
 * that. The file of an obsolete segment is recycled if there is one.
 */
import type { FileHandle, Files } from '../../../base/index.ts'
import { isNitroError, withRoom } from '../../../base/index.ts'
import { sectorBytes } from './bytes.ts'
import { prepareSegment, segmentName } from './segment.ts'

/** The largest share of the free room that a new segment takes. */
const freeShareMax = 1 / 32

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
  /** Whether the log waits for the file that is being made. */
  private isAwaited = false

  constructor(options: NextSegmentOptions, onFailure: (error: unknown) => void) {
    this.options = options
    this.onFailure = onFailure
  }

  /** Begins to prepare a file, unless one is prepared or being prepared. */
  prepare(): void {
    this.isAwaited = false
    this.prepared ??= this.make(0).catch((error: unknown) => {
      // on a full disk there may be room again before the segment is needed; any other error is final
      if (!isNitroError(error, 'DiskFull')) this.onFailure(error)
      return undefined
    })
  }

  /** Hands the prepared file over to the caller; undefined if none was prepared, or if preparing it failed. */
  async take(): Promise<PreparedSegment | undefined> {
    this.isAwaited = true
    const prepared = await this.prepared
    this.prepared = undefined
    return prepared
  }

  /** Returns the prepared file if it has room for `size` bytes, otherwise a new file of at least that size. */
  async fit(prepared: PreparedSegment | undefined, size: number): Promise<PreparedSegment> {
    if (prepared !== undefined && prepared.capacity >= size) return prepared
    await prepared?.file.close()
    // Each attempt writes a new file, so no failed sync is repeated.
    return withRoom(this.options.files, () => this.make(size))
  }

  /** Removes segments that the synced witness no longer includes. One file may be kept for recycling, if room is ample. */
  async discard(sequences: readonly number[]): Promise<void> {
    const { files, directory, segmentBytes } = this.options
    const recycles = (await this.usualCapacity()) === segmentBytes
    for (const sequence of sequences) {
      const name = segmentName(sequence)
      if (recycles && this.recyclable === undefined) this.recyclable = name
      else await files.remove(`${directory}/${name}`)
    }
  }

  /** Makes a file for at least `size` bytes. */
  private async make(size: number): Promise<PreparedSegment> {
    const { files, directory } = this.options
    const capacity = Math.max(await this.usualCapacity(), Math.ceil(size / sectorBytes) * sectorBytes)
    const { recyclable } = this
    this.recyclable = undefined
    return { file: await prepareSegment(files, directory, capacity, recyclable, () => this.isAwaited), capacity }
  }

  /** Segments shrink with the free room. */
  private async usualCapacity(): Promise<number> {
    const { files, directory, segmentBytes } = this.options
    const freeBytes = (await files.space?.(directory))?.freeBytes ?? Infinity
    return Math.min(segmentBytes, sectorBytes * Math.max(2, Math.floor((freeBytes * freeShareMax) / sectorBytes)))
  }
}
