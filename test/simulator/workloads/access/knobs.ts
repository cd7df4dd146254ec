/** The simulator's knobs (random parameters) for credentials and rights that end. */
import type { Knobs } from '../../knobs.ts'

export interface AccessKnobs {
  /** Whether users lose credentials and rights, and go on trying them. Without TLS, the run first enables passwords. */
  readonly access: boolean
  /** The mean pause before the next user is added, and between two connections without a login. */
  readonly accessEveryMs: number
}

/**
 * Whether a run has this workload by default. A cluster that begins encrypted has authentication anyway. Among the
 * others, only Raft runs with little else to do get passwords, so that most runs stay without authentication.
 */
export function hasAccess(knobs: Knobs): boolean {
  const { consensus, tls, lastingFaults, instances, streamApps, devices, runners, drawers, moduleCallers } = knobs
  const others = lastingFaults.length + instances + streamApps + devices + runners + drawers + moduleCallers
  return tls === 'on' || (tls === 'off' && consensus === 'raft' && others === 0)
}
