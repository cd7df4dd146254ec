/** What the two phases of discovery, before and after a replica becomes a member, have in common. */
import type { DataDirectory } from '../data/data-directory.ts'
import type { DiscoveryOptions } from '../ports/discovery-options.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import type { Surveyor } from './survey.ts'

/** Under `onQuorumLoss: 'reset'`, data is discarded when its cluster has been gone for this long. */
export const resetAfterMs = 60_000

/** If all replicas are on one machine, those that are no members, and those that are not listed, survey this often. */
export const localSurveyMs = 250

export interface DiscoveryContext {
  readonly ports: ReplicaPorts
  readonly options: DiscoveryOptions
  readonly dataDirectory: DataDirectory
  readonly surveyor: Surveyor
  /** Reports what the replica waits for; empty for nothing. If it `needsOperator`, the first report is already a warning. */
  readonly waitsFor: (why: string, needsOperator?: boolean) => void
  /** Runs work on the data directory, which stays locked until the work has ended. Throws `Closed` once the replica stops. */
  readonly onDisk: <T>(work: () => Promise<T>) => Promise<T>
  /** Throws `Closed` once the replica stops. */
  readonly pause: (ms: number) => Promise<void>
}
