/**
 * Writes the server's log lines to a pipe without blocking on a slow reader, such as a log collector that is
 * restarting. The pipe holds 64 KiB; further lines are buffered until the reader catches up. If the buffer overflows,
 * the oldest lines are dropped, because the last ones explain why a node stopped. The number of dropped lines is
 * reported.
 */
import type { Scheduler, Timer } from '../../base/index.ts'

/** The most bytes that are kept for later, without the line that is being written. */
const keptBytesMax = 4 * 1024 * 1024
const retryMs = 20
/** How long the exiting process waits for a reader that makes no progress, in milliseconds. */
const patienceMs = 4_000

/** Writes to the pipe. Returns how many bytes the pipe took, 0 when it is full; throws when there is no reader any more. */
export type PipeWrite = (bytes: Uint8Array) => number

export interface PipeWriterOptions {
  readonly write: PipeWrite
  readonly scheduler: Scheduler
  /** Blocks the process. It is used only at the end of the process. */
  readonly pause: (ms: number) => void
  /** Called with the number of dropped lines, when the reader has got all other lines. */
  readonly dropped: (lines: number) => void
  readonly keptBytesMax?: number
}

/** Writes lines in order. Only {@link end} ever waits. */
export class PipeWriter {
  private readonly options: PipeWriterOptions
  private readonly keptBytesMax: number
  /** The rest of a line that was written only in part. */
  private current: Uint8Array = new Uint8Array(0)
  private lines: Uint8Array[] = []
  private keptBytes = 0
  private lost = 0
  private timer: Timer | undefined

  constructor(options: PipeWriterOptions) {
    this.options = options
    this.keptBytesMax = options.keptBytesMax ?? keptBytesMax
  }

  /** Takes a line, including its newline. */
  write(line: Uint8Array): void {
    this.lines.push(line)
    this.keptBytes += line.length
    if (this.timer === undefined) this.advance()
    else this.makeRoom()
  }

  /** Called at the end of the process. Writes the remaining lines as long as the reader takes them. */
  end(): void {
    this.timer?.cancel()
    this.timer = undefined
    let left = this.unwritten
    for (let idleMs = 0; !this.flush() && idleMs < patienceMs; idleMs += retryMs) {
      if (this.unwritten < left) idleMs = 0
      left = this.unwritten
      this.options.pause(retryMs)
    }
  }

  private get unwritten(): number {
    return this.current.length + this.keptBytes
  }

  private readonly advance = (): void => {
    this.timer = this.flush() ? undefined : this.options.scheduler.after(retryMs, this.advance)
  }

  /** Writes as much as the pipe takes. Returns whether everything is written. */
  private flush(): boolean {
    try {
      while (this.current.length > 0 || this.lines.length > 0) {
        if (this.current.length === 0) this.next()
        const taken = this.options.write(this.current)
        if (taken === 0) return false
        this.current = this.current.subarray(taken)
      }
    } catch {
      // If the reader has gone, the lines are discarded: that must not end the process.
      this.current = new Uint8Array(0)
      this.lines = []
      this.keptBytes = 0
      this.lost = 0
    }
    const { lost } = this
    this.lost = 0
    if (lost > 0) this.options.dropped(lost)
    return this.unwritten === 0
  }

  private next(): void {
    this.current = this.lines.shift() ?? this.current
    this.keptBytes -= this.current.length
  }

  private makeRoom(): void {
    while (this.keptBytes > this.keptBytesMax && this.lines.length > 1) {
      this.keptBytes -= this.lines.shift()?.length ?? 0
      this.lost++
    }
  }
}
