/** Appends to the log files of one service instance, rotates them, and drops the oldest. */
import { appendFileSync, closeSync, fstatSync, ftruncateSync, mkdirSync, openSync, renameSync } from 'node:fs'
import { ifThere } from './layout.ts'
import type { Layout, LocalInstanceId } from './layout.ts'
import { linesBackwards, storedLine } from './log-format.ts'
import type { LogLimits, StoredLine } from './log-format.ts'

export class LogFile {
  private readonly layout: Layout
  private readonly place: LocalInstanceId
  private readonly limits: LogLimits
  /** The descriptor; undefined while no file is open. */
  private file: number | undefined
  /** The size of the complete lines. A partial line from a crash or a full disk is truncated before the next write. */
  private size = 0

  constructor(layout: Layout, place: LocalInstanceId, limits: LogLimits) {
    this.layout = layout
    this.place = place
    this.limits = limits
  }

  /** The lines of all files, the newest first. */
  *newest(): Generator<StoredLine, void> {
    for (let age = 0; age < this.limits.filesMax; age++) {
      const file = ifThere(() => openSync(this.layout.log(this.place, age), 'r'))
      if (file === undefined) continue
      try {
        for (const { bytes } of linesBackwards(file, fstatSync(file).size, this.limits.blockBytes)) {
          const line = storedLine(bytes)
          if (line !== undefined) yield line
        }
      } finally {
        closeSync(file)
      }
    }
  }

  /** If this throws, some of the first lines may have been written; {@link newest} shows which. */
  append(lines: readonly StoredLine[]): void {
    const text = lines.map((line) => `${JSON.stringify(line)}\n`).join('')
    const length = Buffer.byteLength(text)
    try {
      let file = this.file ?? this.open()
      if (this.size > 0 && this.size + length > this.limits.fileBytesMax) file = this.rotate()
      appendFileSync(file, text)
      this.size += length
    } catch (error) {
      this.close()
      throw error
    }
  }

  private open(): number {
    const { layout, place, limits } = this
    mkdirSync(layout.logsOf(place), { recursive: true, mode: 0o700 })
    const file = openSync(layout.log(place, 0), 'a+', 0o600)
    this.file = file
    const [last] = linesBackwards(file, fstatSync(file).size, limits.blockBytes)
    this.size = last?.end ?? 0
    ftruncateSync(file, this.size)
    return file
  }

  /** Renames the oldest file first, so that the files are in order after every step. */
  private rotate(): number {
    const { layout, place, limits } = this
    this.close()
    for (let age = limits.filesMax - 1; age > 0; age--) {
      ifThere(() => renameSync(layout.log(place, age - 1), layout.log(place, age)))
    }
    return this.open()
  }

  close(): void {
    const { file } = this
    this.file = undefined
    if (file !== undefined) closeSync(file)
  }
}
