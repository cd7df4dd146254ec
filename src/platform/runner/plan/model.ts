/**
 * The input and output types of the planner, and its timeouts.
 *
 * Times that end in `Ms` are from the planner's monotonic clock, and record when it observed an event. Timestamps in
 * stored values are never used for timeouts: they come from other machines, and time passed while the cluster was down.
 * So a new planner restarts every timeout.
 */
import type { Host, InstanceId, Placement, Progress, Report, ServiceId, DesiredState } from '../state/model.ts'

/** The planner's timeouts and its restart limit. */
export const plannerLimits = {
  /** From the end of a host's lease until its instances start elsewhere. */
  lostMs: 15_000,
  /** From the first start of an instance until it must be ready. */
  readyMs: 60_000,
  /** From the placement until the first start: for the lock, or for git, npm and a build, which may take 10 minutes each. */
  startMs: 1_800_000,
  /** How long to wait for an instance to stop, beyond its `drainMs`, before taking the next step anyway. */
  endMs: 60_000,
  /** A new instance has failed if it crashes again after this many restarts. */
  restarts: 3,
  /** How long after it became good a release can still be rolled back. */
  probationMs: 600_000,
} as const

export interface KnownHost {
  readonly name: string
  /** Undefined while the host has no live runner. */
  readonly host: Host | undefined
  readonly drained: boolean
  /** When the runner last appeared or disappeared. */
  readonly sinceMs: number
}

/** An instance that is placed, reported, or both. */
export interface KnownInstance {
  readonly instance: number
  readonly host: string
  readonly placed: Placement | undefined
  /** The revision at which it was placed. */
  readonly revision: number
  readonly report: Report | undefined
  /** When it was last placed or removed, or stopped being ready or reported. */
  readonly sinceMs: number
  /** When it was first started since then. */
  readonly startedMs: number | undefined
}

/**
 * Returns the reported state of a placed instance; undefined if there is no report, or the report is for an earlier
 * placement.
 */
export function stateOf({ placed, report }: Pick<KnownInstance, 'placed' | 'report'>): Report['state'] | undefined {
  if (placed === undefined || report?.release !== placed.release) return undefined
  return (report.placedAt ?? placed.at) === placed.at ? report.state : undefined
}

export interface KnownDesiredState {
  /** The desired state, or an error message if it is malformed. */
  readonly value: DesiredState | string
  readonly revision: number
  /** Placements and progress that are older than this belong to a removed service of the same name. */
  readonly createRevision: number
}

export interface KnownService extends ServiceId {
  readonly wanted: KnownDesiredState | undefined
  readonly progress: Progress | undefined
  /** When the good release of the progress last changed. */
  readonly goodSinceMs: number
  readonly instances: readonly KnownInstance[]
}

export interface PlanInput {
  /** Includes every host that has a placement. */
  readonly hosts: readonly KnownHost[]
  readonly services: readonly KnownService[]
  /** The cluster is a restored backup that nobody has resumed. */
  readonly isHeld: boolean
}

export interface Now {
  readonly monotonicMs: number
  /** Only used for the timestamps in written values. */
  readonly wallMs: number
}

/** The writes for one service. */
export interface Step extends ServiceId {
  /** The revision of the desired state that this step is based on; 0 if there is none. */
  readonly revision: number
  /** Undefined leaves the progress as it is, null deletes it. */
  readonly progress: Progress | null | undefined
  readonly remove: readonly InstanceId[]
  readonly add: readonly (InstanceId & { readonly placed: Placement })[]
}

export interface Plan {
  readonly steps: readonly Step[]
  /** When the next timeout expires, so that the same input gives a different plan; Infinity if none is pending. */
  readonly againAtMs: number
}

/** Checks whether timeouts have expired, and records the earliest one that has not. */
export class Waits {
  nextMs = Infinity
  private readonly nowMs: number

  constructor(nowMs: number) {
    this.nowMs = nowMs
  }

  isOver(sinceMs: number, lengthMs: number): boolean {
    const endMs = sinceMs + lengthMs
    if (endMs > this.nowMs) this.nextMs = Math.min(this.nextMs, endMs)
    return endMs <= this.nowMs
  }
}
