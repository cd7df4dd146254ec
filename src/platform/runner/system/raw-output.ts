/**
 * Reads lines from the file to which a service's processes append their stdout or stderr, and frees the disk space of
 * the part that has been read.
 */
import { execFile } from 'node:child_process'
import { closeSync, fstatSync, ftruncateSync, openSync, rmSync, writeSync } from 'node:fs'
import { assert } from '../../../../base/index.ts'
import { newline, readAt } from './log-format.ts'
import type { LogLimits } from './log-format.ts'

/** Deallocates the first bytes of a file without changing its length. `failed` is a transient error. */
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
  /** The offset after the line. */
  readonly end: number
}

const carriageReturn = 0x0d
const diskBlockBytes = 512

export class RawOutput {
  /** The offset up to which the output has been copied to the log. */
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
  /** The file size at which the last read found only an incomplete line. */
  private idleAt = -1

  /** `copied` is undefined if the log has no recorded offset. */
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

  /** Returns the next complete lines, if any. Invalid UTF-8 becomes U+FFFD. */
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
   * Frees the disk space of the copied output. If holes cannot be punched, it truncates the file and returns true, and
   * the caller must record the new offset in the log. Truncating loses output written at that instant. If the copy
   * never catches up with the writer, more is lost, but the disk does not fill.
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

/** Moves a position back by up to three bytes, to the start of a UTF-8 character. */
function characterStart(bytes: Buffer, position: number): number {
  for (let at = position; at > position - 4; at--) if (((bytes[at] ?? 0) & 0xc0) !== 0x80) return at
  return position
}
