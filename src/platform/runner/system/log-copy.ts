/**
 * Copies the raw stdout and stderr of one service instance into its log. Every method can throw disk errors. A new
 * `LogCopy` resumes where the log ends.
 */
import type { Clock } from '../../../../base/index.ts'
import type { Layout, LocalInstanceId } from './layout.ts'
import { LogFile } from './log-file.ts'
import type { LogLimits, StoredLine } from './log-format.ts'
import { RawOutput } from './raw-output.ts'
import type { Punch } from './raw-output.ts'

export interface CopyOptions {
  readonly layout: Layout
  readonly limits: LogLimits
  readonly clock: Pick<Clock, 'wallMs'>
  readonly punch: Punch
}

/** The size limit of the lines in a report, as JSON. */
const lastBytesMax = 2048
const lastLinesMax = 20
export const lastLineLengthMax = 300
/** Matches Node's internal stack frames, which would push the location of the error out of a report. */
const frameOfNode = /^\s+at (?:.{0,200}[( ])?node:internal\//

export class LogCopy {
  private readonly options: CopyOptions
  private readonly log: LogFile
  private readonly out: RawOutput
  private readonly err: RawOutput
  /** Times never go back within a log. */
  private at: number
  /** How many lines were written since {@link begin}. */
  private fresh = Infinity

  constructor(place: LocalInstanceId, options: CopyOptions) {
    const { layout, limits, punch } = options
    this.options = options
    layout.make()
    this.log = new LogFile(layout, place, limits)
    const [last] = this.log.newest()
    this.at = last?.at ?? 0
    this.out = new RawOutput(layout.raw(place, 'out'), last?.copied[0], limits, punch)
    try {
      this.err = new RawOutput(layout.raw(place, 'err'), last?.copied[1], limits, punch)
    } catch (error) {
      this.out.close(false)
      throw error
    }
  }

  /** A hole must not be punched into the next file of the same name. */
  get isPunching(): boolean {
    return this.out.punching !== undefined || this.err.punching !== undefined
  }

  /** Copies a block of each stream. Returns whether there was anything. */
  step(): boolean {
    const hadOut = this.copy(this.out, 'out')
    return this.copy(this.err, 'err') || hadOut
  }

  private copy(raw: RawOutput, stream: 'out' | 'err'): boolean {
    const { fileBytesMax, filesMax } = this.options.limits
    const { size } = raw
    // The log would not keep more, and a writer that is faster than the copy must not fill the disk.
    if (size - raw.copied > fileBytesMax * filesMax) {
      const leftOut = size - fileBytesMax - raw.copied
      raw.copied += leftOut
      this.say(`${leftOut} bytes of output are left out: they came faster than they could be copied`)
    }
    const lines = raw.read(size).map(({ text, end }) => {
      raw.copied = end
      return this.line(stream, text)
    })
    if (lines.length > 0) this.log.append(lines)
    if (raw.free()) this.log.append([this.line('runner', undefined)])
    return lines.length > 0
  }

  say(text: string): void {
    this.log.append([this.line('runner', text.slice(0, this.options.limits.lineBytesMax))])
  }

  private line(stream: StoredLine['stream'], text: string | undefined): StoredLine {
    if (text !== undefined) this.fresh++
    this.at = Math.max(this.at, Math.floor(this.options.clock.wallMs()))
    return { at: this.at, stream, text, copied: [this.out.copied, this.err.copied] }
  }

  endLines(): void {
    this.out.endLine()
    this.err.endLine()
  }

  /** Excludes all lines so far from {@link lastLines}. */
  begin(): void {
    this.fresh = 0
  }

  /** As many of the newest lines as a report holds, oldest first. */
  lastLines(): readonly string[] {
    const lines: string[] = []
    let bytes = 0
    for (const { text } of this.log.newest()) {
      if (lines.length === this.fresh) break
      if (text === undefined || frameOfNode.test(text)) continue
      const line = text.length > lastLineLengthMax ? `${text.slice(0, lastLineLengthMax)}…` : text
      bytes += Buffer.byteLength(JSON.stringify(line)) + 1
      if (bytes >= lastBytesMax || lines.unshift(line) === lastLinesMax) break
    }
    return lines
  }

  /** `isForGood` deletes the raw files. */
  close(isForGood: boolean): void {
    this.log.close()
    this.out.close(isForGood)
    this.err.close(isForGood)
  }
}
