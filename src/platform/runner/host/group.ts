/**
 * The process group of one start of an instance: whether it runs, and how it is ended.
 *
 * A pid alone names no process, because the system gives it out again. So a group gets a signal only while its leader has the pid, start
 * time and boot id of the record, or has just been seen to end. What else is left of it is found by its tag.
 */
import type { End } from '../state/model.ts'
import { tagOf } from './environment.ts'
import type { HostPorts, InstanceRecord, Mark, Processes, Started } from './ports.ts'

/** Whether the process of this mark runs. */
export function lives(processes: Pick<Processes, 'markOf'>, mark: Mark): boolean {
  const now = processes.markOf(mark.pid)
  return now !== undefined && now.start === mark.start && now.boot === mark.boot
}

export class Group {
  readonly pid: number
  readonly isAdopted: boolean
  readonly isUnderLock: boolean
  private readonly ports: HostPorts
  private readonly mark: Mark
  private readonly tag: string
  private known: End | undefined

  /** Without `ended` the group is adopted: only a parent learns how a process ends. */
  constructor(ports: HostPorts, record: InstanceRecord, ended?: Started['ended'], onEnd?: () => void) {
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

  /** How the leader ended; undefined while it runs. */
  end(): End | undefined {
    const { machine, clock } = this.ports
    if (this.isAdopted && this.known === undefined && !lives(machine.processes, this.mark)) {
      this.known = { code: null, signal: null, at: clock.wallMs() }
    }
    return this.known
  }

  /** Whether the leader has ended, and all that it has started. */
  isGone(): boolean {
    return this.end() !== undefined && this.left().length === 0
  }

  askToEnd(): void {
    const { processes } = this.ports.machine
    if (lives(processes, this.mark)) processes.askToEnd(this.pid, this.isUnderLock)
  }

  /** Kills the leader and all that it has started, also what has left the group. */
  kill(): void {
    const { processes } = this.ports.machine
    if (processes.markOf(this.pid) === undefined || lives(processes, this.mark)) processes.killGroup(this.pid)
    for (const pid of this.left()) processes.kill(pid)
  }

  private left(): readonly number[] {
    return this.ports.machine.processes.tagged().flatMap(({ pid, tag }) => (tag === this.tag ? pid : []))
  }
}

/** An end in words. */
export function endText({ code, signal }: End): string {
  if (signal !== null) return `was ended by ${signal}`
  return code === null ? 'has ended; how is not known, since it was adopted' : `has ended with exit code ${code}`
}
