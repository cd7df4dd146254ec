/** What the cluster keeps about services that are run. Times are milliseconds since 1970. */

/** A service of a namespace. */
export interface ServicePlace {
  readonly namespace: string
  readonly name: string
}

/** One instance, on one host. Numbers begin at 1; an instance keeps its release, so an update makes instances of other numbers. */
export interface InstancePlace extends ServicePlace {
  readonly instance: number
  readonly host: string
}

/** What people want. Only people change it. */
export interface Wanted {
  readonly release: number
  readonly instances: number | 'each host'
  readonly running: boolean
  /** Never runs twice. */
  readonly single: boolean
  /** Labels that a host must have. */
  readonly on: Readonly<Record<string, string>>
  /** Of one instance; 0 is no limit. */
  readonly memoryMb: number
  /** A name under which the gateway serves a `port` service. */
  readonly domain?: string | undefined
}

/** Where code comes from, pinned: a packed folder by its SHA-256 in hex, a commit, or a package with its integrity. */
export type Source =
  | { readonly folder: string }
  | { readonly git: string; readonly commit: string; readonly path: string }
  | { readonly npm: string; readonly integrity: string }

/** Code and how it is started. A release never changes. */
export interface Release {
  /** An app registers itself, a `port` program listens on `PORT`, a worker only runs. */
  readonly kind: 'app' | 'port' | 'worker'
  readonly source: Source
  /** Default: what the source itself says. */
  readonly command?: readonly string[] | undefined
  /** A value `config:PATH` is read from the service's settings when an instance starts. */
  readonly env: Readonly<Record<string, string>>
  /** A path that answers 2xx when the program is ready. */
  readonly health?: string | undefined
  readonly by: string
  readonly at: number
}

/** What a runner says of its machine, on its lease. */
export interface Host {
  /** What services may take together. */
  readonly memoryMb: number
  readonly labels: Readonly<Record<string, string>>
  readonly node: string
  /** Where the app `nitro/runner` of this host listens. */
  readonly address: string
  /** Names the runner's directory, so that the next runner there may take the key over, and no other. */
  readonly runner?: string | undefined
}

/** An instance that a host is to run. Only the planner writes it. */
export interface Placed {
  readonly release: number
  readonly single: boolean
  readonly memoryMb: number
  readonly at: number
}

/** How a process ended. Both are null for an adopted one, whose end can't be known. */
export interface End {
  readonly code: number | null
  readonly signal: string | null
  readonly at: number
}

/** What a runner says of an instance, on its lease. It is written when the state changes, and deleted when the process is gone for good. */
export interface Report {
  /** `waiting`: a single service waits for its lock. `unbuilt`: the release could not be installed. */
  readonly state: 'installing' | 'unbuilt' | 'waiting' | 'starting' | 'ready' | 'crashing' | 'ending'
  readonly since: number
  readonly release: number
  /** `at` of the placement that this answers. A service that was removed and run again has the same numbers for other code. */
  readonly placedAt?: number | undefined
  /** 0 while there is no process. */
  readonly pid: number
  /** Where the program listens, as its own host reaches it; empty for workers. */
  readonly address: string
  readonly restarts: number
  readonly adopted: boolean
  readonly last?: End | undefined
  /** While something keeps the instance from being ready: the last lines of output, 2 KiB at most. */
  readonly lines?: readonly string[] | undefined
}

/** How far what is wanted has come. Only the planner writes it. */
export interface Progress {
  /** The revision at which the wanted state that this answers was written. */
  readonly revision: number
  readonly state: 'moving' | 'done' | 'failed'
  /** The newest release that has been ready; 0 if none has. It runs in place of one that failed. */
  readonly good: number
  /** How the good release ran. A change of these can fail as a release can, and then they hold again. */
  readonly goodAs?: Pick<Placed, 'single' | 'memoryMb'> | undefined
  readonly since: number
  /** With `failed`: the error that whoever waits for it gets. */
  readonly failure?: Failure | undefined
}

export interface Failure {
  readonly code: 'BuildFailed' | 'ReleaseFailed' | 'NoRoom'
  readonly message: string
  readonly lines: readonly string[]
}
