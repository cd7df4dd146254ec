/** What a host needs of its machine: processes, records, ports and logs. The simulator has a machine of its own. */
import type { Clock, Logger, Metrics, Random, Scheduler } from '../../../../base/index.ts'
import type { Client } from '../../../client/index.ts'
import type { End, InstancePlace, Placed, Release } from '../state/model.ts'
import type { Preparer } from './preparing.ts'

/** Tells a process from all others that have had its pid, or will. */
export interface Mark {
  readonly pid: number
  /** When it started, in whatever way the system says it. */
  readonly start: string
  readonly boot: string
}

export interface Start {
  readonly place: InstancePlace
  readonly command: readonly string[]
  readonly directory: string
  /** All of it. */
  readonly environment: Readonly<Record<string, string>>
  /** The command runs only while this lock is held, by a process that waits for it. That process leads the group. */
  readonly lock: string | undefined
}

export interface Started {
  readonly mark: Mark
  /** Resolves when the leader of the group has ended. */
  readonly ended: Promise<Pick<End, 'code' | 'signal'>>
}

/** A process with the variable `NITROSTATE_APP_INSTANCE`, whichever runner has set it. */
export interface Tagged {
  readonly pid: number
  readonly tag: string
}

export interface Usage {
  readonly memoryMb: number
  readonly cpuMs: number
}

/** A group has the pid of its leader. Signals to what is gone do nothing. */
export interface Processes {
  /** Starts the leader of a new group, which outlives the runner. Rejects if the command can't be run. */
  start(start: Start): Promise<Started>
  /** Of the process that has this pid at this moment; undefined if none runs. */
  markOf(pid: number): Mark | undefined
  tagged(): readonly Tagged[]
  /** Whether a leader that waits for a lock has started its command. */
  holdsLock(group: number): boolean
  /** SIGTERM for a group. A lock is kept until its command has ended. */
  askToEnd(group: number, isUnderLock: boolean): void
  killGroup(group: number): void
  kill(pid: number): void
  /** What each of these groups takes, without the processes that hold locks. */
  usage(groups: readonly { readonly group: number; readonly isUnderLock: boolean }[]): ReadonlyMap<number, Usage>
}

/** All that the next runner needs to adopt a process, or to start it again while the cluster is away. */
export interface InstanceRecord {
  readonly place: InstancePlace
  readonly placed: Placed
  readonly release: Release
  readonly mark: Mark
  /** Names this start of the instance. */
  readonly startId: string
  /** The value of `PORT`; 0 for none. */
  readonly port: number
  /** Undefined until the process was ready. */
  readonly ready?: { readonly at: number; readonly address: string } | undefined
  readonly restarts: number
  readonly last?: End | undefined
}

/** Records outlive the runner. A write is whole or did not happen. */
export interface Records {
  all(): readonly InstanceRecord[]
  write(record: InstanceRecord): void
  remove(place: InstancePlace): void
}

/** The loopback ports of the machine. */
export interface Probes {
  /** A port that nobody listens on, and that is none of `taken`. */
  freePort(taken: ReadonlySet<number>): Promise<number>
  /** The address at which the port accepts, and `health`, if it is given, answers 2xx; undefined if there is none. */
  answering(port: number, health: string | undefined): Promise<string | undefined>
}

/** The log of one instance, into which the output of its processes is copied while it is open. Nothing here throws. */
export interface InstanceLog {
  /** Adds a line of the runner, after all that processes have written so far. */
  say(line: string): void
  /** Is called when a process has ended: what it left of a line is a line. */
  flush(): void
  /** Is called before each try to build and start. */
  begin(): void
  /** The newest lines of this try, oldest first. */
  lastLines(): readonly string[]
  /** `isForGood`: no process writes any more. */
  close(isForGood: boolean): void
}

export interface Machine {
  /** Names the runner's directory on this machine; letters and digits. Two runners that live never have the same. */
  readonly id: string
  /** The id that the directory had at the start before, which may have been before a reboot. */
  readonly formerId?: string | undefined
  /** The runner's own. Services get a few variables of it. */
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly processes: Processes
  readonly records: Records
  readonly probes: Probes
  openLog(place: InstancePlace): InstanceLog
}

export interface HostPorts {
  readonly client: Pick<Client, 'store' | 'session' | 'admin'>
  readonly machine: Machine
  readonly preparer: Preparer
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly logger: Logger
  readonly metrics: Metrics
}
