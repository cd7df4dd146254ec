/**
 * The format of a service instance's log files: one JSON object per line, such as
 * `{"at":1700000000000,"stream":"out","text":"hello","copied":[6,0]}`.
 *
 * `copied` holds the offsets in stdout and stderr up to and including this line. The resume position is thus written
 * together with each line, so a runner can be killed at any byte and the next one continues without gaps or duplicates.
 */
import { readSync } from 'node:fs'
import type { LogLine } from '../state/queries.ts'

export interface StoredLine extends Omit<LogLine, 'instance' | 'text'> {
  /** Absent where only `copied` has changed. */
  readonly text?: string | undefined
  readonly copied: readonly [out: number, err: number]
}

export interface LogLimits {
  readonly fileBytesMax: number
  /** Includes the current file. */
  readonly filesMax: number
  /** Longer lines are split. At least 4. */
  readonly lineBytesMax: number
  /** The size of one read; more than `lineBytesMax`. */
  readonly blockBytes: number
  /** How much raw output is copied before its disk space is freed. */
  readonly punchBytes: number
}

export const logLimits: LogLimits = {
  fileBytesMax: 10 << 20,
  filesMax: 5,
  lineBytesMax: 16 << 10,
  blockBytes: 32 << 10,
  punchBytes: 1 << 20,
}

export const newline = 0x0a

/** Undefined for a line that is damaged. */
export function storedLine(bytes: Buffer): StoredLine | undefined {
  try {
    const line = JSON.parse(bytes.toString()) as StoredLine
    const isWhole = Number.isFinite(line.at) && line.copied.length === 2 && line.copied.every(Number.isSafeInteger)
    return isWhole && typeof (line.text ?? '') === 'string' ? line : undefined
  } catch {
    return undefined
  }
}

/** Buffers are freed late, so reads share one. */
const shared = Buffer.allocUnsafeSlow(logLimits.blockBytes)

/** Reads `length` bytes, or fewer at the end of the file. The result is valid until the next read. */
export function readAt(file: number, position: number, length: number): Buffer {
  const bytes = length <= shared.length ? shared : Buffer.allocUnsafe(length)
  return bytes.subarray(0, readSync(file, bytes, 0, length, position))
}

export interface FoundLine {
  readonly bytes: Buffer
  readonly start: number
  /** The offset after its newline. */
  readonly end: number
}

/** The whole lines of the first `size` bytes of a file, the last one first. */
export function* linesBackwards(file: number, size: number, blockBytes: number): Generator<FoundLine, void> {
  /** The bytes from `start` up to the lines that were already yielded. */
  let held = Buffer.alloc(0)
  let start = size
  let isWhole = false
  for (;;) {
    const at = held.subarray(0, isWhole ? -1 : undefined).lastIndexOf(newline)
    if (at < 0 && start > 0) {
      const length = Math.min(start, blockBytes)
      start -= length
      held = Buffer.concat([readAt(file, start, length), held])
      continue
    }
    if (isWhole) yield { bytes: held.subarray(at + 1, -1), start: start + at + 1, end: start + held.length }
    if (at < 0) return
    held = held.subarray(0, at + 1)
    isWhole = true
  }
}
