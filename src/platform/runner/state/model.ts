/**
 * The types of the deployment state that the cluster stores as JSON: desired states, releases, hosts, placements,
 * reports and progress. Times are milliseconds since 1970.
 */

/** Identifies a service. */
export interface ServiceId {
  readonly namespace: string
  readonly name: string
}

/**
 * Identifies one instance on one host. Numbers begin at 1. An instance never changes its release, so an update creates
 * instances with other numbers.
 */
export interface InstanceId extends ServiceId {
  readonly instance: number
  readonly host: string
}

/** The desired state of a service. Only users change it. */
export interface DesiredState {
  readonly release: number
  readonly instances: number | 'each host'
  readonly running: boolean
  /** Makes the service a singleton: two instances never run at once. */
  readonly single: boolean
  /** Labels that a host must have. */
  readonly on: Readonly<Record<string, string>>
  /** The memory limit of one instance; 0 is no limit. */
  readonly memoryMb: number
  /** A name under which the gateway serves a `port` service. */
  readonly domain?: string | undefined
  /** Whether the gateway sends all requests of a visitor to one instance. */
  readonly sticky?: boolean | undefined
  /** Whether the gateway passes on the requests that other sites' pages send to the domain. */
  readonly crossSite?: boolean | undefined
  /** Whether a release that keeps crashing in its first ten minutes is rolled back. */
  readonly autoRollback?: boolean | undefined
  /** Whether an app that hangs is restarted. */
  readonly restartHung?: boolean | undefined
  /** The settings that `nitrostate.json` has set, and no flag since, such as `domain` and `env.LEVEL`. */
  readonly fromFile?: readonly string[] | undefined
}

/**
 * How a source is built, as decided when it was packed or pinned. A stored source may have no rules. The rules are
 * part of the source because that version's `service update` copies the source whole, and drops other unknown members.
 */
export interface BuildRules {
  /** Default: npm. */
  readonly packageManager?: 'pnpm' | 'yarn' | undefined
  /** Whether a host that lacks the package manager refuses the release. Sources up to version 0.5.0 fall back to npm. */
  readonly requiresPackageManager?: boolean | undefined
  /** Whether there is a build script that gets the release's variables. */
  readonly buildGetsEnv?: boolean | undefined
}

/** Where code comes from, pinned: a packed folder by its SHA-256 in hex, a commit, or a package with its integrity. */
export type Source = BuildRules &
  (
    | { readonly folder: string }
    | { readonly git: string; readonly commit: string; readonly path: string }
    | { readonly npm: string; readonly integrity: string }
  )

/** Code and how it is started. A release never changes. */
export interface Release {
  /** An app registers itself, a `port` program listens on `PORT`, a worker only runs. */
  readonly kind: 'app' | 'port' | 'worker'
  readonly source: Source
  /** Default: derived from the source's `package.json` or entry file. */
  readonly command?: readonly string[] | undefined
  /** A value `config:PATH` is read from the service's settings when an instance starts. */
  readonly env: Readonly<Record<string, string>>
  /** A path that answers 2xx when the program is ready. */
  readonly health?: string | undefined
  /** A path that answers 2xx unless the program needs a restart. */
  readonly liveness?: string | undefined
  /** Variables for the package manager. A value `config:PATH` is read when the packages are installed. */
  readonly installEnv?: Readonly<Record<string, string>> | undefined
  readonly by: string
  readonly at: number
}

/** A runner's description of its machine, stored on its lease. */
export interface Host {
  /** The memory available to all services together. */
  readonly memoryMb: number
  readonly labels: Readonly<Record<string, string>>
  readonly node: string
  /** Where the app `nitro/runner` of this host listens. */
  readonly address: string
  /** The id of the runner's directory. Only the next runner in that directory may take over the key. */
  readonly runner?: string | undefined
}

/** Assigns an instance to a host. Only the planner writes it. */
export interface Placement {
  readonly release: number
  readonly single: boolean
  readonly memoryMb: number
  readonly at: number
}

/** How a process exited. `code` and `signal` are both null for an adopted process, whose exit status is unknown. */
export interface ExitStatus {
  readonly code: number | null
  readonly signal: string | null
  readonly at: number
  /** Set if the runner ended the process because it did not answer. */
  readonly failedLiveness?: boolean | undefined
  /** Set as well if that was an app that hung, which has no liveness path. */
  readonly wasHung?: boolean | undefined
}

/**
 * A runner's report on an instance, stored on its lease. It is written when the state changes, and deleted when the
 * instance has stopped permanently.
 */
export interface Report {
  /** `waiting`: a single service waits for its lock. `unbuilt`: the release could not be installed. */
  readonly state: 'installing' | 'unbuilt' | 'waiting' | 'starting' | 'ready' | 'crashing' | 'ending'
  readonly since: number
  readonly release: number
  /**
   * The `at` of the placement that this report refers to. A service that was removed and redeployed can reuse the same
   * numbers for different code.
   */
  readonly placedAt?: number | undefined
  /** 0 while there is no process. */
  readonly pid: number
  /** Where the program listens, as its own host reaches it; empty for workers. */
  readonly address: string
  readonly restarts: number
  /** The restarts without those during outages of the cluster. */
  readonly countedRestarts?: number | undefined
  /** The length of the current series of crashes. */
  readonly crashes?: number | undefined
  /** Set while an app hangs. The state is then `starting`. */
  readonly isHung?: boolean | undefined
  /** How long an app may take to finish its work when it is stopped. */
  readonly drainMs?: number | undefined
  readonly adopted: boolean
  readonly last?: ExitStatus | undefined
  /** While something keeps the instance from being ready: the last lines of output, 2 KiB at most. */
  readonly lines?: readonly string[] | undefined
  /** Whether the release has a liveness path. The planner does not read releases. */
  readonly hasLiveness?: boolean | undefined
  /** Says that the host has installed the release differently than its source asks. */
  readonly warning?: string | undefined
}

/** The progress of a service towards its desired state. Only the planner writes it. */
export interface Progress {
  /** The revision of the desired state that this progress refers to. */
  readonly revision: number
  readonly state: 'moving' | 'done' | 'failed'
  /** The newest release that has been ready; 0 if none has. A failed release is rolled back to it. */
  readonly good: number
  /**
   * The settings with which the good release ran. Changing them can fail like a release, and is then rolled back too.
   */
  readonly goodAs?: Pick<Placement, 'single' | 'memoryMb'> | undefined
  /** While the good release is on probation: the release that was good before it, with its settings. */
  readonly previous?: Omit<Placement, 'at'> | undefined
  /** If `previous` was itself replaced while on probation: the last release that was not. */
  readonly proven?: Omit<Placement, 'at'> | undefined
  readonly since: number
  /** In the state `failed`, the error that waiting clients receive. */
  readonly failure?: Failure | undefined
}

export interface Failure {
  readonly code: 'BuildFailed' | 'ReleaseFailed' | 'NoRoom'
  readonly message: string
  readonly lines: readonly string[]
}
