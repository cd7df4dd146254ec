/** Who is there: instances of services, and where they are learnt from. */
import type { Clock, Logger, Random, Scheduler } from '../../../../base/index.ts'

/** One running app that answers for a service. */
export interface Instance {
  /** Different for each start of each app. */
  readonly id: string
  readonly service: string
  readonly address: string
  /** The user whose certificate it must show; undefined where nothing is encrypted. */
  readonly user: string | undefined
  readonly version: string
  readonly metadata: Readonly<Record<string, string>>
}

/** The instances of a service, and how old the list is. */
export interface Instances {
  readonly instances: readonly Instance[]
  /** The registry's revision that the list is of; 0 for other sources. */
  readonly revision: number
  /** `stale`: the source does not answer, and the list is as old as `ageMs` says. */
  readonly state: 'live' | 'stale'
  readonly ageMs: number
}

/** A service, as lists show it. */
export interface ServiceSummary {
  readonly name: string
  readonly instances: number
  /** Versions that run, without repetitions. */
  readonly versions: readonly string[]
}

/** The instances of one service, kept up to date until it is closed. */
export interface Following {
  /** The present list; undefined before the first answer. */
  readonly now: Instances | undefined
  /** Resolves when there is a first answer. Rejects if the source refuses, for example `PermissionDenied`. */
  readonly first: Promise<void>
  close(): void
}

/** An entry that others find, while it lasts. */
export interface Registration {
  /** Takes the entry away. Resolves when it is gone, or when its source can't be reached: then it goes by itself. */
  close(): Promise<void>
}

/** A source of instances, in use by one app. */
export interface Source {
  /** `changed` is called after each change of the list, never within this call. */
  follow(service: string, changed: () => void): Following
  /** Every service that is known. */
  services(): Promise<readonly ServiceSummary[]>
  /** Makes instances known. Undefined where instances are listed by others. */
  register?(instances: readonly Instance[]): Promise<Registration>
  close(): Promise<void>
  /** Why services may be missing here, for people. */
  readonly remark?: string
}

export interface SourcePorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly logger: Logger
  readonly namespace: string
}

/** Where an app finds instances: made by `fixed`, `dns` or `mdns`. */
export interface Discovery {
  open(ports: SourcePorts): Source
}
