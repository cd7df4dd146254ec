/**
 * The real implementation of the runner's {@link Machine}: locks the runner's directory and assembles processes,
 * records, probes and logs.
 */
import { createHash } from 'node:crypto'
import { mkdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { hostname, totalmem } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { NitroError, isNitroError, messageOf } from '../../../../base/index.ts'
import type { Clock, Logger, Scheduler } from '../../../../base/index.ts'
import type { Machine, ProcessIdentity } from '../host/ports.ts'
import type { LogLine, LogsQuery } from '../state/queries.ts'
import { Layout, ifThere, namesIn } from './layout.ts'
import { logLimits } from './log-format.ts'
import { readLogs } from './log-reading.ts'
import { Logs } from './logs.ts'
import { systemProbes } from './probes.ts'
import { processTable } from './process-table.ts'
import { SystemProcesses } from './processes.ts'
import { punchHole } from './raw-output.ts'
import { fileRecords } from './records.ts'

export interface MachineOptions {
  readonly directory: string
  /** The command that runs the NitroState CLI. */
  readonly nitrostate: readonly string[]
  /** The limit of the container. Default: all memory of the machine. */
  readonly memoryBytes?: number
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly logger: Logger
}

export interface SystemMachine extends Machine {
  /** Without symbolic links. */
  readonly directory: string
  /** The version of Node. */
  readonly node: string
  /** The memory of the machine, or the limit of its container. */
  readonly memoryMb: number
  readLogs(question: LogsQuery, signal: AbortSignal): AsyncIterable<readonly LogLine[]>
  /** Unlocks the directory for the next runner. */
  close(): void
}

const digest = (...parts: readonly string[]): string =>
  createHash('sha256').update(parts.join('\0')).digest('hex').slice(0, 16)

/** Creates and locks the directory. Throws `DirectoryLocked` if another runner holds it, and `DirectoryUnusable`. */
export function openMachine(options: MachineOptions): SystemMachine {
  try {
    mkdirSync(options.directory, { recursive: true, mode: 0o700 })
    return open({ ...options, directory: realpathSync(options.directory) })
  } catch (error) {
    if (isNitroError(error)) throw error
    throw new NitroError('DirectoryUnusable', `cannot use ${options.directory}: ${messageOf(error)}`, { cause: error })
  }
}

function open({ directory, nitrostate, memoryBytes, clock, scheduler, logger }: MachineOptions): SystemMachine {
  const layout = new Layout(directory)
  layout.make()
  const table = processTable()
  const processes = new SystemProcesses({ table, layout, nitrostate, logger })
  const claim = takeDirectory(layout, (pid) => processes.markOf(pid))
  // Independent of the directory's contents, so that a copy gets a different id and an emptied directory keeps its id.
  const id = digest(table.boot, hostname(), directory)
  const formerId = ifThere(() => readFileSync(layout.id, 'utf8'))
  if (formerId !== id) writeFileSync(layout.id, id)
  const files = { layout, limits: logLimits, scheduler }
  const logs = new Logs({ ...files, clock, logger, punch: punchHole })
  // Services get the Node of their runner.
  const path = [dirname(process.execPath), process.env['PATH'] ?? '/usr/bin:/bin'].join(delimiter)
  return {
    id,
    formerId,
    directory,
    processes,
    records: fileRecords(layout, logger),
    probes: systemProbes(),
    environment: { ...process.env, HOME: layout.home, PATH: path },
    node: process.versions.node,
    memoryMb: Math.floor((memoryBytes ?? totalmem()) / (1 << 20)),
    openLog: (place) => logs.open(place),
    readLogs: (question, signal) => readLogs(question, files, signal),
    close() {
      logs.close()
      rmSync(claim, { force: true })
    },
  }
}

/**
 * Each runner first writes a file that names its process, and then looks for those of others. Of two that start together at least one sees
 * the other. Returns the path of the file.
 */
function takeDirectory({ runners }: Layout, markOf: (pid: number) => ProcessIdentity | undefined): string {
  const claimOf = (pid: number): string => {
    const { start = '', boot = '' } = markOf(pid) ?? {}
    return `${pid}.${digest(start, boot)}`
  }
  const locked = (pid: number): NitroError =>
    new NitroError('DirectoryLocked', `another runner, process ${pid}, uses ${dirname(runners)}`, { details: { pid } })
  const own = claimOf(process.pid)
  if (namesIn(runners).includes(own)) throw locked(process.pid)
  writeFileSync(join(runners, own), '')
  for (const name of namesIn(runners).filter((one) => one !== own)) {
    const pid = Number.parseInt(name, 10)
    const isAlive = pid > 0 && name === claimOf(pid)
    rmSync(join(runners, isAlive ? own : name), { force: true, recursive: true })
    if (isAlive) throw locked(pid)
  }
  return join(runners, own)
}
