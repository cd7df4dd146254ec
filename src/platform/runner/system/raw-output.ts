/** A file to which processes append their output. It is read as lines, and what was read is given back to the disk. */
import { execFile } from 'node:child_process'
import { closeSync, fstatSync, ftruncateSync, openSync, rmSync, writeSync } from 'node:fs'
import { assert } from '../../../../base/index.ts'
import { newline, readAt } from './log-format.ts'
import type { LogLimits } from './log-format.ts'

/** Frees the first bytes of a file, which keeps its length. After `failed` it is worth another try. */
export type Punch = (path: string, length: number) => Promise<'done' | 'failed' | 'impossible'>

export const punchHole: Punch = (path, length) =>
  new Promise((resolve) => {
    const args = ['--punch-hole', '--offset', '0', '--length', String(length), path]
    execFile('fallocate', args, (error) => {
      const isRefused = typeof error?.code === 'number' || error?.code === 'ENOENT'
      resolve(error === null ? 'done' : isRefused ? 'impossible' : 'failed')
    })
  })

export interface RawLine {
  readonly text: string
  /** The position behind it. */
  readonly end: number
}

const carriageReturn = 0x0d
const diskBlockBytes = 512

export class RawOutput {
  /** Up to here it is in the log. */
  copied: number
  /** Resolves when no hole is being punched. */
  punching: Promise<void> | undefined
  private readonly path: string
  /** Undefined once the file is closed, since the system then gives its number to another file. */
  private descriptor: number | undefined
  private readonly limits: LogLimits
  private readonly punch: Punch
  private freed = 0
  private canPunch = true
  /** The size at which nothing but a part of a line was left. */
  private idleAt = -1

  /** `copied` is undefined if the log does not say it. */
  constructor(path: string, copied: number | undefined, limits: LogLimits, punch: Punch) {
    this.path = path
    this.descriptor = openSync(path, 'a+', 0o600)
    this.limits = limits
    this.punch = punch
    const { size, blocks } = fstatSync(this.file)
    this.copied = copied === undefined ? Math.max(0, size - blocks * diskBlockBytes) : Math.min(copied, size)
  }

  private get file(): number {
    assert(this.descriptor !== undefined, 'the output file is open')
    return this.descriptor
  }

  get size(): number {
    return fstatSync(this.file).size
  }

  /** The next lines; none if there is no whole one. Bytes that are no UTF-8 become U+FFFD. */
  read(size: number): readonly RawLine[] {
    // A script that writes to /dev/stdout with ">" has emptied the file.
    if (size < this.copied) {
      this.copied = 0
      this.freed = 0
    }
    const { copied, limits } = this
    if (size <= copied || size === this.idleAt) return []
    const block = readAt(this.file, copied, Math.min(size - copied, limits.blockBytes))
    const lines: RawLine[] = []
    for (let start = 0; ;) {
      const found = block.indexOf(newline, start)
      const isBroken = (found < 0 ? block.length : found) - start > limits.lineBytesMax
      if (found < 0 && !isBroken) break
      const end = isBroken ? characterStart(block, start + limits.lineBytesMax) : found
      const textEnd = !isBroken && end > start && block[end - 1] === carriageReturn ? end - 1 : end
      // Holes read as zeros.
      const text = block.toString('utf8', start, textEnd).replace(/^\0+/, '')
      start = isBroken ? end : end + 1
      lines.push({ text, end: copied + start })
    }
    this.idleAt = lines.length === 0 ? size : -1
    return lines
  }

  /** Ends a line that a process has left unfinished. */
  endLine(): void {
    const { size } = this
    if (size > this.copied && readAt(this.file, size - 1, 1)[0] !== newline) writeSync(this.file, '\n')
  }

  /**
   * Gives back what is copied. Where holes can't be punched it empties the file, and loses what is written in that instant; then it
   * returns true, and the log must say so. A writer that is never caught up with loses more, but does not fill the disk.
   */
  free(): boolean {
    const { copied, limits } = this
    if (copied - this.freed < limits.punchBytes || this.punching !== undefined) return false
    if (this.canPunch) {
      this.punching = this.punch(this.path, copied).then((outcome) => {
        this.canPunch = outcome !== 'impossible'
        if (outcome === 'done') this.freed = copied
        this.punching = undefined
      })
      return false
    }
    if (this.size > copied && copied - this.freed < limits.fileBytesMax) return false
    ftruncateSync(this.file, 0)
    this.copied = 0
    this.freed = 0
    this.idleAt = -1
    this.canPunch = true
    return true
  }

  close(isDeleted: boolean): void {
    closeSync(this.file)
    this.descriptor = undefined
    if (isDeleted) rmSync(this.path, { force: true })
  }
}

/** The position, or one of the three before it if a character of UTF-8 begins there that reaches over it. */
function characterStart(bytes: Buffer, position: number): number {
  for (let at = position; at > position - 4; at--) if (((bytes[at] ?? 0) & 0xc0) !== 0x80) return at
  return position
}
