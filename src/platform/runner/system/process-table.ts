/** Reads the operating system's process table for the runner: from /proc on Linux, and from `ps` elsewhere. */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, readdirSync } from 'node:fs'
import { tagVariable } from '../host/environment.ts'
import type { TaggedProcess } from '../host/ports.ts'

export interface ProcessRow {
  readonly pid: number
  readonly parent: number
  readonly group: number
  /** True if the process has exited but has not been reaped. */
  readonly isZombie: boolean
  readonly start: string
  readonly cpuMs: number
  memoryMb(): number
  /** The program and its arguments, or the title that the process has given itself. */
  words(): readonly string[]
}

export interface ProcessTable {
  /** The boot id. Empty where `start` is a wall-clock time, which is already unique across boots. */
  readonly boot: string
  row(pid: number): ProcessRow | undefined
  rows(): readonly ProcessRow[]
  hasChild(pid: number): boolean
  /** Finds only this system user's processes, because the environment of others is unreadable. */
  tagged(): readonly TaggedProcess[]
}

export function processTable(): ProcessTable {
  return existsSync('/proc/self/stat') ? procTable() : psTable()
}

/** Linux counts the time of processes in hundredths of a second, whatever its own clock does. */
const tickMs = 10
/**
 * These errors mean that the process has exited or belongs to another user. Any other error leaves its state unknown.
 */
const unreadable: ReadonlySet<unknown> = new Set(['ENOENT', 'ESRCH', 'EACCES', 'EPERM'])

function procFile(pid: number, name: string): string | undefined {
  try {
    // Only with UTF-8 does Node read a file without allocating buffers, which would add up to megabytes per scan.
    return readFileSync(`/proc/${pid}/${name}`, 'utf8')
  } catch (error) {
    if (unreadable.has((error as NodeJS.ErrnoException).code)) return undefined
    throw error
  }
}

const pids = (): readonly number[] => readdirSync('/proc').flatMap((name) => (/^\d+$/.test(name) ? Number(name) : []))

function procRow(pid: number): ProcessRow | undefined {
  const stat = procFile(pid, 'stat')
  if (stat === undefined || stat === '') return undefined
  // The second field is the program's name, which may contain spaces and parentheses. `field` uses the numbering of
  // proc_pid_stat(5).
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  const field = (number: number): string => fields[number - 3] ?? ''
  return {
    pid,
    parent: Number(field(4)),
    group: Number(field(5)),
    isZombie: /^[ZX]/.test(field(3)),
    start: field(22),
    cpuMs: (Number(field(14)) + Number(field(15))) * tickMs,
    words: () => (procFile(pid, 'cmdline') ?? '').split('\0'),
    // Excludes file-backed pages, such as the Node binary, which are shared and reclaimable.
    memoryMb() {
      const sizes = (procFile(pid, 'status') ?? '').matchAll(/^(?:RssAnon|RssShmem|VmSwap):\s*(\d+) kB/gm)
      return [...sizes].reduce((sum, [, kb]) => sum + Number(kb), 0) / 1024
    },
  }
}

function procTable(): ProcessTable {
  const rows = (): readonly ProcessRow[] => pids().flatMap((pid) => procRow(pid) ?? [])
  const variable = new RegExp(`(?:^|\0)${tagVariable}=([^\0]*)`)
  return {
    boot: readFileSync('/proc/sys/kernel/random/boot_id', 'latin1').trim(),
    row: procRow,
    rows,
    hasChild(pid) {
      // Kernels can be built without this file.
      const children = procFile(pid, `task/${pid}/children`)
      return children === undefined ? rows().some(({ parent }) => parent === pid) : children !== ''
    },
    tagged: () =>
      pids().flatMap((pid) => {
        const [, tag] = variable.exec(procFile(pid, 'environ') ?? '') ?? []
        return tag === undefined ? [] : { pid, tag }
      }),
  }
}

function ps(...args: readonly string[]): readonly string[] {
  const env = { PATH: '/bin:/usr/bin', LC_ALL: 'C', TZ: 'UTC' }
  const { stdout, error } = spawnSync('ps', args, { encoding: 'latin1', env, maxBuffer: 64 << 20 })
  if (error !== undefined) throw error
  return stdout.split('\n').filter((line) => line.trim() !== '')
}

const psColumns = ['pid', 'ppid', 'pgid', 'state', 'rss', 'time', 'lstart'].flatMap((name) => ['-o', `${name}=`])

function psRow(line: string): ProcessRow {
  const [pid, parent, group, state = '', kb, time = '', ...start] = line.trim().split(/\s+/)
  // [[DAYS-]HOURS:]MINUTES:SECONDS
  const [seconds = 0, minutes = 0, hours = 0, days = 0] = time.split(/[-:]/).map(Number).reverse()
  return {
    pid: Number(pid),
    parent: Number(parent),
    group: Number(group),
    isZombie: state.startsWith('Z'),
    start: start.join(' '),
    cpuMs: Math.round(1000 * (seconds + 60 * (minutes + 60 * (hours + 24 * days)))),
    memoryMb: () => Number(kb) / 1024,
    words: () => ps('-ww', '-p', String(pid), '-o', 'command=').join(' ').split(' '),
  }
}

/** For macOS. It uses only what the `ps` of Linux has as well. */
export function psTable(): ProcessTable {
  const rows = (): readonly ProcessRow[] => ps('-A', ...psColumns).map(psRow)
  const variable = new RegExp(`^\\s*(\\d+) .* ${tagVariable}=(\\S+)`)
  return {
    boot: '',
    rows,
    row: (pid) => ps('-p', String(pid), ...psColumns).map(psRow)[0],
    hasChild: (pid) => rows().some(({ parent }) => parent === pid),
    tagged: () =>
      ps('axeww', '-o', 'pid=', '-o', 'command=').flatMap((line) => {
        const [, pid, tag] = variable.exec(line) ?? []
        return tag === undefined ? [] : { pid: Number(pid), tag }
      }),
  }
}
