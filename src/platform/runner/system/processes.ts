/** Spawns, signals and measures the operating system processes of services, for the runner. */
import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { NitroError, messageOf } from '../../../../base/index.ts'
import type { Logger } from '../../../../base/index.ts'
import type { ProcessIdentity, Processes, SpawnOptions, StartedProcess, TaggedProcess, Usage } from '../host/ports.ts'
import type { Layout } from './layout.ts'
import { hasParentSignal, stopNotice, underLock } from './locking.ts'
import type { ProcessRow, ProcessTable } from './process-table.ts'
import { send, withoutForwarders } from './signals.ts'

export interface ProcessesOptions {
  readonly table: ProcessTable
  readonly layout: Layout
  /** The command that runs the NitroState CLI. */
  readonly nitrostate: readonly string[]
  readonly logger: Logger
}

export class SystemProcesses implements Processes {
  private readonly options: ProcessesOptions
  private readonly table: ProcessTable
  private hasSignal: boolean | undefined

  constructor(options: ProcessesOptions) {
    this.options = options
    this.table = options.table
  }

  async start(start: SpawnOptions): Promise<StartedProcess> {
    const child = this.spawn(start)
    const { pid } = child
    if (pid === undefined) {
      const [error] = (await once(child, 'error')) as [NodeJS.ErrnoException]
      const why = error.code === 'ENOENT' ? 'there is no such command' : messageOf(error)
      throw new NitroError('InvalidArgument', `${child.spawnfile}: ${why}`, { cause: error })
    }
    child.unref()
    const ended: StartedProcess['ended'] = new Promise((resolve) => {
      child.once('exit', (code, signal) => resolve({ code, signal }))
    })
    // The child cannot be reaped before this turn ends, so its pid has not been reused.
    return { mark: { pid, start: this.table.row(pid)?.start ?? '', boot: this.table.boot }, ended }
  }

  private spawn(start: SpawnOptions): ChildProcess {
    const { command, environment } = start.lock === undefined ? start : this.underLock(start, start.lock)
    const [file = '', ...args] = command
    const files: number[] = []
    try {
      for (const stream of ['out', 'err'] as const)
        files.push(openSync(this.options.layout.raw(start.place, stream), 'a', 0o600))
      return spawn(file, args, { cwd: start.directory, env: environment, detached: true, stdio: ['ignore', ...files] })
    } finally {
      for (const one of files) closeSync(one)
    }
  }

  private underLock(start: SpawnOptions, lock: string): Pick<SpawnOptions, 'command' | 'environment'> {
    const { nitrostate, logger } = this.options
    if (this.hasSignal === undefined) {
      this.hasSignal = hasParentSignal()
      if (!this.hasSignal)
        logger.warn({}, 'without "setpriv --pdeathsig" only this runner ends a single service whose lock is killed')
    }
    return underLock(start, lock, { nitrostate, hasSignal: this.hasSignal })
  }

  markOf(pid: number): ProcessIdentity | undefined {
    const row = this.table.row(pid)
    return row === undefined || row.isZombie ? undefined : { pid, start: row.start, boot: this.table.boot }
  }

  tagged(): readonly TaggedProcess[] {
    return this.table.tagged().filter(({ pid }) => pid !== process.pid)
  }

  holdsLock(group: number): boolean {
    return this.table.hasChild(group)
  }

  askToEnd(group: number, isUnderLock: boolean): void {
    const all = this.table.rows().filter((row) => row.group === group && !row.isZombie)
    const asked = withoutForwarders(isUnderLock ? all.filter((row) => !isOfLock(row)) : all)
    if (asked.length === all.length) return send(-group, 'SIGTERM')
    if (isUnderLock) for (const { pid, parent } of all) if (parent === group) send(pid, stopNotice)
    for (const pid of asked.length === 0 ? [group] : asked.map((row) => row.pid)) send(pid, 'SIGTERM')
  }

  killGroup(group: number): void {
    send(-group, 'SIGKILL')
  }

  kill(pid: number): void {
    send(pid, 'SIGKILL')
  }

  usage(groups: Parameters<Processes['usage']>[0]): ReadonlyMap<number, Usage> {
    const locked = new Map(groups.map(({ group, isUnderLock }) => [group, isUnderLock]))
    const usages = new Map<number, Usage>()
    for (const row of this.table.rows()) {
      const isUnderLock = locked.get(row.group)
      if (isUnderLock === undefined || (isUnderLock && isOfLock(row))) continue
      const { memoryMb = 0, cpuMs = 0 } = usages.get(row.group) ?? {}
      usages.set(row.group, { memoryMb: memoryMb + row.memoryMb(), cpuMs: cpuMs + row.cpuMs })
    }
    return usages
  }
}

/** Whether this is the group's lock process or its guard shell. */
const isOfLock = ({ pid, parent, group }: ProcessRow): boolean => pid === group || parent === group
