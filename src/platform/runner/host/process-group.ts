/**
 * Tracks, signals and kills the process group of a running service instance.
 *
 * The operating system reuses pids, so a pid alone does not identify a process. A group is signalled only while its
 * leader has the recorded pid, start time and boot id, or has just been seen to exit. Remaining processes are found by
 * the tag in their environment.
 */
import type { ExitStatus } from '../state/model.ts'
import { tagOf } from './environment.ts'
import type { HostPorts, InstanceRecord, ProcessIdentity, Processes, StartedProcess } from './ports.ts'

/** Whether exactly this process is still running. */
export function isRunning(processes: Pick<Processes, 'markOf'>, mark: ProcessIdentity): boolean {
  const now = processes.markOf(mark.pid)
  return now !== undefined && now.start === mark.start && now.boot === mark.boot
}

/** How long an app may take to close its connections after it has drained. */
const closeMs = 5_000

/** The time from SIGTERM to SIGKILL: `usualMs`, or more for an app that drains for longer. */
export function graceMsOf({ drainMs }: InstanceRecord, usualMs: number): number {
  return drainMs === undefined ? usualMs : Math.max(usualMs, drainMs + closeMs)
}

export class ProcessGroup {
  readonly pid: number
  readonly isAdopted: boolean
  readonly isUnderLock: boolean
  private readonly ports: HostPorts
  private readonly mark: ProcessIdentity
  private readonly tag: string
  private known: ExitStatus | undefined

  /** Without `ended`, the group is adopted: only a parent process can learn the exit status. */
  constructor(ports: HostPorts, record: InstanceRecord, ended?: StartedProcess['ended'], onEnd?: () => void) {
    this.ports = ports
    this.mark = record.mark
    this.pid = record.mark.pid
    this.tag = tagOf(ports.machine.id, record.place, record.startId)
    this.isAdopted = ended === undefined
    this.isUnderLock = record.placed.single
    void ended?.then(({ code, signal }) => {
      this.known = { code, signal, at: ports.clock.wallMs() }
      onEnd?.()
    })
  }

  /** The leader's exit status; undefined while it runs. */
  end(): ExitStatus | undefined {
    const { machine, clock } = this.ports
    if (this.isAdopted && this.known === undefined && !isRunning(machine.processes, this.mark)) {
      this.known = { code: null, signal: null, at: clock.wallMs() }
    }
    return this.known
  }

  /** Whether the leader and all its descendants have exited. */
  isGone(): boolean {
    return this.end() !== undefined && this.left().length === 0
  }

  askToEnd(): void {
    const { processes } = this.ports.machine
    if (isRunning(processes, this.mark)) processes.askToEnd(this.pid, this.isUnderLock)
  }

  /** Kills the leader and all its descendants, including those that have left the group. */
  kill(): void {
    const { processes } = this.ports.machine
    if (processes.markOf(this.pid) === undefined || isRunning(processes, this.mark)) processes.killGroup(this.pid)
    for (const pid of this.left()) processes.kill(pid)
  }

  private left(): readonly number[] {
    return this.ports.machine.processes.tagged().flatMap(({ pid, tag }) => (tag === this.tag ? pid : []))
  }
}

/** Describes an exit status for the log. */
export function endText({ code, signal }: ExitStatus): string {
  if (signal !== null) return `was ended by ${signal}`
  return code === null ? 'has ended; how is not known, since it was adopted' : `has ended with exit code ${code}`
}
