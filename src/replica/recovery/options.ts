/** The settings and ports with which the data directory of a surviving member is read. */
import type { MachineSettings } from '../data/new-machine.ts'
import type { ReplicaPorts } from '../ports/ports.ts'

export interface SurvivorOptions extends Omit<MachineSettings, 'consensus' | 'flags'> {
  /** The time after which a call is skipped, if there is an `interrupter`. */
  readonly callTimeoutMs: number
  /** Whether a call may have another outcome than the member has recorded. */
  readonly acceptChangedResults: boolean
  /** The last entry to apply. */
  readonly upTo: number
  /** The member's public keys, by which it is named if its identity file is lost. */
  readonly publicKeys?: Uint8Array | undefined
}

export interface SurvivorPorts extends Pick<
  ReplicaPorts,
  'clock' | 'scheduler' | 'files' | 'kv' | 'crypto' | 'logger' | 'metrics' | 'wasm' | 'guard' | 'print' | 'interrupter'
> {
  readonly loadSimplex?: (() => Promise<typeof import('../simplex/index.ts')>) | undefined
  readonly loadModules?: (() => Promise<typeof import('../modules/index.ts')>) | undefined
}
