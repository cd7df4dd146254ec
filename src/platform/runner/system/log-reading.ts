/**
 * Reads a service's logs from the runner's files, for the `logs` endpoint. A reader buffers one block per instance and
 * reads more only after its lines were consumed, so a slow reader costs no extra memory. A reader whose file has been
 * rotated away continues with the oldest file.
 */
import { closeSync, fstatSync, openSync, statSync } from 'node:fs'
import type { Scheduler } from '../../../../base/index.ts'
import { pause } from '../../../waiting/index.ts'
import type { LogLine, LogsQuery } from '../state/queries.ts'
import { ifThere } from './layout.ts'
import type { Layout, LocalInstanceId } from './layout.ts'
import { linesBackwards, newline, readAt, storedLine } from './log-format.ts'
import type { LogLimits } from './log-format.ts'

export interface ReadingOptions {
  readonly layout: Layout
  readonly limits: LogLimits
  readonly scheduler: Scheduler
}

const followMs = 100
/** The total text length in one batch, including an allowance for each line. */
const answerLengthMax = 32 << 10
const lineAllowance = 40
/** How many lines `seek` scans backwards in one turn of the event loop. */
const turnLinesMax = 2_000

/** A position in the log of one instance. It follows its file through rotation. */
class Cursor {
  /** The time of the newest line that `seek` has found. */
  newestAt = 0
  private readonly place: LocalInstanceId
  private readonly options: ReadingOptions
  private file: number | undefined
  private position = 0
  /** Lines that were read but not consumed, the oldest last. */
  private held: LogLine[] = []

  constructor(place: LocalInstanceId, options: ReadingOptions) {
    this.place = place
    this.options = options
  }

  /** Moves to the first line that `tail` and `since` select. */
  async seek({ tail, since = 0 }: Pick<LogsQuery, 'tail' | 'since'>, signal: AbortSignal): Promise<void> {
    const { limits, scheduler } = this.options
    let count = 0
    for (let age = this.present()[0]; age !== undefined && this.enter(age); age = this.neighbour(1)) {
      const file = this.file as number
      for (const { bytes, end } of linesBackwards(file, fstatSync(file).size, limits.blockBytes)) {
        const line = storedLine(bytes)
        if (line?.text === undefined) continue
        this.newestAt ||= line.at
        if (count === tail || line.at < since || signal.aborted) {
          this.position = end
          return
        }
        if (++count % turnLinesMax === 0) await pause(scheduler, 0, signal)
      }
    }
  }

  /** The ages of the files that are there. */
  private present(): readonly number[] {
    return Array.from({ length: this.options.limits.filesMax }, (_, age) => age).filter(
      (age) => this.inode(age) !== undefined,
    )
  }

  private inode(age: number): number | undefined {
    return statSync(this.options.layout.log(this.place, age), { throwIfNoEntry: false })?.ino
  }

  /**
   * Returns the age of the next older (1) or newer (-1) file. The successor of a deleted file is the oldest remaining
   * one.
   */
  private neighbour(step: 1 | -1): number | undefined {
    const own = this.file === undefined ? undefined : fstatSync(this.file).ino
    if (step === -1 && own !== undefined && own === this.inode(0)) return undefined
    const ages = this.present()
    const at = ages.findIndex((age) => this.inode(age) === own)
    if (at >= 0) return ages[at + step]
    return step === -1 ? ages.at(-1) : undefined
  }

  private enter(age: number): boolean {
    const file = ifThere(() => openSync(this.options.layout.log(this.place, age), 'r'))
    if (file === undefined) return false
    this.close()
    this.file = file
    this.position = 0
    return true
  }

  /** The oldest line that was not taken; undefined if there is none yet. */
  peek(): LogLine | undefined {
    while (this.held.length === 0) {
      if (this.readBlock()) continue
      const newer = this.neighbour(-1)
      if (newer === undefined || !this.enter(newer)) break
    }
    return this.held.at(-1)
  }

  take(): void {
    this.held.pop()
  }

  private readBlock(): boolean {
    if (this.file === undefined) return false
    const left = fstatSync(this.file).size - this.position
    for (let length = this.options.limits.blockBytes; left > 0; length *= 2) {
      const block = readAt(this.file, this.position, Math.min(length, left))
      if (block.includes(newline)) return this.hold(block)
      if (length >= left) break
    }
    return false
  }

  private hold(block: Buffer): true {
    let start = 0
    for (let end = block.indexOf(newline); end >= 0; start = end + 1, end = block.indexOf(newline, start)) {
      const line = storedLine(block.subarray(start, end))
      if (line?.text !== undefined)
        this.held.push({ at: line.at, instance: this.place.instance, stream: line.stream, text: line.text })
    }
    this.held.reverse()
    this.position += start
    return true
  }

  close(): void {
    if (this.file !== undefined) closeSync(this.file)
    this.file = undefined
  }
}

/** Yields batches of lines, merged by time. An empty batch marks the end of the lines that existed before the query. */
export async function* readLogs(
  question: LogsQuery,
  options: ReadingOptions,
  signal: AbortSignal,
): AsyncGenerator<readonly LogLine[], void> {
  const { namespace, name, instance: only, follow } = question
  const { layout, scheduler } = options
  const cursors = new Map<number, Cursor>()
  const added = (): readonly Cursor[] => {
    const logged = layout.logged(question).filter((instance) => instance === (only ?? instance))
    for (const [instance, cursor] of cursors) {
      if (logged.includes(instance)) continue
      cursor.close()
      cursors.delete(instance)
    }
    return logged.flatMap((instance) => {
      if (cursors.has(instance)) return []
      const cursor = new Cursor({ namespace, name, instance }, options)
      cursors.set(instance, cursor)
      return cursor
    })
  }
  /** Stops at a fixed timestamp, because a service may write faster than the reader reads. */
  async function* upTo(endAt: number): AsyncGenerator<readonly LogLine[], void> {
    for (let lines = next(cursors, endAt); lines.length > 0 && !signal.aborted; lines = next(cursors, endAt)) {
      yield lines
      await pause(scheduler, 0, signal)
    }
  }
  try {
    for (const cursor of added()) await cursor.seek(question, signal)
    yield* upTo(Math.max(...[...cursors.values()].map(({ newestAt }) => newestAt)))
    yield []
    while (follow && !signal.aborted) {
      added()
      const lines = next(cursors, Infinity)
      if (lines.length > 0) yield lines
      await pause(scheduler, lines.length > 0 ? 0 : followMs, signal)
    }
  } finally {
    for (const cursor of cursors.values()) cursor.close()
  }
}

/** The oldest lines of all cursors, as many as one answer holds. */
function next(cursors: ReadonlyMap<number, Cursor>, endAt: number): readonly LogLine[] {
  const lines: LogLine[] = []
  const heads = [...cursors.values()].flatMap((cursor) => {
    const line = cursor.peek()
    return line === undefined ? [] : { cursor, line }
  })
  for (let length = 0; length < answerLengthMax && heads.length > 0;) {
    const head = heads.reduce((one, other) => (other.line.at < one.line.at ? other : one))
    if (head.line.at > endAt) break
    lines.push(head.line)
    length += head.line.text.length + lineAllowance
    head.cursor.take()
    const line = head.cursor.peek()
    if (line === undefined) heads.splice(heads.indexOf(head), 1)
    else head.line = line
  }
  return lines
}
