/**
 * What the planner knows, and what it decides.
 *
 * Times that end in `Ms` are by the planner's monotonic clock, and say when it has seen something. The times in the values are never
 * used: they come from other machines, and they went on while the cluster was down. So a new planner begins every wait anew.
 */
import type { Host, InstancePlace, Placed, Progress, Report, ServicePlace, Wanted } from '../state/model.ts'

/** How long the planner waits, and for how much. */
export const patience = {
  /** From the end of a host's lease until its instances start elsewhere. */
  lostMs: 15_000,
  /** From the first start of an instance until it must be ready. */
  readyMs: 60_000,
  /** From the placement until the first start: for the lock, or for git, npm and a build, which may take 10 minutes each. */
  startMs: 1_800_000,
  /** For an instance to end, before the next step is taken all the same. */
  endMs: 60_000,
  /** A new instance that crashes after so many restarts has failed. */
  restarts: 3,
} as const

export interface KnownHost {
  readonly name: string
  /** Undefined while its runner is away. */
  readonly host: Host | undefined
  readonly drained: boolean
  /** When the runner came or went. */
  readonly sinceMs: number
}

/** An instance that is placed, reported, or both. */
export interface KnownInstance {
  readonly instance: number
  readonly host: string
  readonly placed: Placed | undefined
  /** The revision at which it was placed. */
  readonly revision: number
  readonly report: Report | undefined
  /** When it was placed or taken away, or ceased to be ready or reported. */
  readonly sinceMs: number
  /** When it was first started since then. */
  readonly startedMs: number | undefined
}

/** What the host says of the instance that is placed; undefined if it is silent, or still speaks of an earlier one. */
export function stateOf({ placed, report }: Pick<KnownInstance, 'placed' | 'report'>): Report['state'] | undefined {
  if (placed === undefined || report?.release !== placed.release) return undefined
  return (report.placedAt ?? placed.at) === placed.at ? report.state : undefined
}

export interface KnownWanted {
  /** A text says why the value can't be read. */
  readonly value: Wanted | string
  readonly revision: number
  /** What is older than this belongs to a service of the same name that was removed. */
  readonly createRevision: number
}

export interface KnownService extends ServicePlace {
  readonly wanted: KnownWanted | undefined
  readonly progress: Progress | undefined
  readonly instances: readonly KnownInstance[]
}

export interface Situation {
  /** With every host on which something is placed. */
  readonly hosts: readonly KnownHost[]
  readonly services: readonly KnownService[]
  /** The cluster is a restored backup that nobody has resumed. */
  readonly isHeld: boolean
}

export interface Now {
  readonly monotonicMs: number
  /** Only written down, for people. */
  readonly wallMs: number
}

/** What is to be written for one service. */
export interface Step extends ServicePlace {
  /** The revision of the wanted state that it follows from; 0 if there is none. */
  readonly revision: number
  /** Undefined leaves the progress as it is, null deletes it. */
  readonly progress: Progress | null | undefined
  readonly remove: readonly InstancePlace[]
  readonly add: readonly (InstancePlace & { readonly placed: Placed })[]
}

export interface Plan {
  readonly steps: readonly Step[]
  /** When a wait ends, so that the same situation gives another plan; Infinity if none does. */
  readonly againAtMs: number
}

/** Tells whether waits are over, and remembers the first one that is not. */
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
