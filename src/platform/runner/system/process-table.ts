/** What the system knows of its processes: on Linux from /proc, elsewhere from `ps`. */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, readdirSync } from 'node:fs'
import { tagVariable } from '../host/environment.ts'
import type { Tagged } from '../host/ports.ts'

export interface ProcessRow {
  readonly pid: number
  readonly parent: number
  readonly group: number
  /** It has ended, and its parent has not asked how. */
  readonly isZombie: boolean
  readonly start: string
  readonly cpuMs: number
  memoryMb(): number
}

export interface ProcessTable {
  /** Empty where `start` is a time of day, which no other boot has. */
  readonly boot: string
  row(pid: number): ProcessRow | undefined
  rows(): readonly ProcessRow[]
  hasChild(pid: number): boolean
  /** Of this system user: the variables of others can't be read. */
  tagged(): readonly Tagged[]
}

export function processTable(): ProcessTable {
  return existsSync('/proc/self/stat') ? procTable() : psTable()
}

/** Linux counts the time of processes in hundredths of a second, whatever its own clock does. */
const tickMs = 10
/** The process is gone, or is somebody else's. Any other error says nothing of it. */
const unreadable: ReadonlySet<unknown> = new Set(['ENOENT', 'ESRCH', 'EACCES', 'EPERM'])

function procFile(pid: number, name: string): string | undefined {
  try {
    // Only as UTF-8 does Node read a file without buffers, of which a look at all processes would take megabytes.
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
  // The second field is the program's name, in which blanks and brackets may stand. `field` counts as proc_pid_stat(5) does.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  const field = (number: number): string => fields[number - 3] ?? ''
  return {
    pid,
    parent: Number(field(4)),
    group: Number(field(5)),
    isZombie: /^[ZX]/.test(field(3)),
    start: field(22),
    cpuMs: (Number(field(14)) + Number(field(15))) * tickMs,
    // Without the pages of files, such as Node itself, which all processes share and the system can take back.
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
