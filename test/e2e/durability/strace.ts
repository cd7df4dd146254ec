/**
 * Parses the output of `strace -f -ttt -xx -yy` into system calls, with the lines at which each began and ended.
 *
 * strace starts a line when a call begins, and completes it when the call returns. If another thread's event comes in
 * between, the line is split into `<unfinished ...>` and `<... NAME resumed>`. The tracer stops a thread at both ends
 * of each call, so a cause always appears before its effect.
 */
import { readFileSync } from 'node:fs'

/** One call that was traced. */
export interface Syscall {
  readonly name: string
  /** The file descriptor: the new one for `openat`, and -1 for `rename`. */
  readonly fd: number
  /** The descriptor's target: a path, or `TCP:[here->there]`. For `rename`, the new path. */
  readonly target: string
  /** Lines at which it began and returned; Infinity when it never did. */
  readonly began: number
  readonly ended: number
  /** When it began, in seconds since 1970. */
  readonly seconds: number
  /** What it returned; undefined when it never did. */
  readonly result: number | undefined
  /** The bytes to write, padded with zeros where the trace truncates them. */
  readonly data: Buffer
  /** The file offset, for `pwrite64`. */
  readonly offset: number
  /** Whether a descriptor made by `openat` syncs each write. */
  readonly syncsWrites: boolean
}

const linePattern = /^(\d+)\s+(\d+\.\d+) (.*)$/
const resumedPattern = /^<\.\.\. (\w+) resumed>(.*)$/
const unfinished = ' <unfinished ...>'
const callPattern = /^(\w+)\((\d+)<(TCP(?:v6)?:\[[^\]]*\]|[^>]*)>/
const openPattern = /^openat\(.*, (O_[A-Z_|]+)(?:, \d+)?\)\s+= (\d+)<([^>]*)>/
const renamePattern = /^rename\("[^"]*", "([^"]*)"/
const resultPattern = /\)\s+= (-?\d+)/
const piecePattern = /"((?:\\x[0-9a-f]{2})*)"(?:\.\.\.)?, (?:iov_len=)?(\d+)/g
const offsetPattern = /, (\d+)\)\s+= /
const interesting: ReadonlySet<string> = new Set([
  'write',
  'writev',
  'sendto',
  'sendmsg',
  'pwrite64',
  'pwritev',
  'fsync',
  'fdatasync',
  'openat',
  'rename',
])

interface UnfinishedCall {
  readonly text: string
  readonly line: number
  readonly seconds: number
}

/** Reads a trace; calls come in the order in which they began. */
export function readTrace(path: string): Syscall[] {
  const calls: Syscall[] = []
  const begun = new Map<string, UnfinishedCall>()
  readFileSync(path, 'latin1')
    .split('\n')
    .forEach((text, line) => {
      const [, pid = '', seconds = '', rest = ''] = linePattern.exec(text) ?? []
      const [, resumed, end = ''] = resumedPattern.exec(rest) ?? []
      if (resumed !== undefined) {
        const first = begun.get(pid)
        begun.delete(pid)
        if (first !== undefined) add(calls, `${first.text}${end}`, first, line)
      } else if (rest.endsWith(unfinished)) {
        begun.set(pid, { text: rest.slice(0, -unfinished.length), line, seconds: Number(seconds) })
      } else {
        add(calls, rest, { text: rest, line, seconds: Number(seconds) }, line)
      }
    })
  for (const first of begun.values()) add(calls, first.text, first, Infinity)
  return calls.toSorted((a, b) => a.began - b.began)
}

function add(calls: Syscall[], text: string, { line, seconds }: UnfinishedCall, ended: number): void {
  const [, name = '', fd = '', target = ''] = partsOf(text)
  if (!interesting.has(name)) return
  const where = target.startsWith('TCP') ? target : bytesOf(target).toString('latin1')
  // Writes to pipes, terminals and wakeup descriptors are irrelevant.
  if (!where.startsWith('TCP') && !where.startsWith('/')) return
  const result = resultPattern.exec(text)?.[1]
  calls.push({
    name,
    fd: Number(fd),
    target: where,
    began: line,
    ended,
    seconds,
    result: result === undefined ? undefined : Number(result),
    data: dataOf(text),
    offset: name === 'pwrite64' ? Number(offsetPattern.exec(text)?.[1] ?? 0) : 0,
    syncsWrites: name === 'openat' && /\bO_DSYNC\b/.test(openPattern.exec(text)?.[1] ?? ''),
  })
}

/** Returns the call's name, descriptor and target at indexes 1 to 3, like a regular expression match. */
function partsOf(text: string): readonly string[] {
  const [, renamed] = renamePattern.exec(text) ?? []
  if (renamed !== undefined) return ['', 'rename', '-1', renamed]
  const [, , opened, path = ''] = openPattern.exec(text) ?? []
  if (opened !== undefined) return ['', 'openat', opened, path]
  return callPattern.exec(text) ?? []
}

function dataOf(text: string): Buffer {
  const pieces: Buffer[] = []
  for (const [, escaped = '', length] of text.matchAll(piecePattern)) {
    const piece = Buffer.alloc(Number(length))
    bytesOf(escaped).copy(piece)
    pieces.push(piece)
  }
  return Buffer.concat(pieces)
}

function bytesOf(escaped: string): Buffer {
  return Buffer.from(escaped.replaceAll('\\x', ''), 'hex')
}
