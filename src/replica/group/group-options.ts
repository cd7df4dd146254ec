/** The options of `Group`, a running cluster member, and its callbacks to the `Replica` that owns it. */
import type { BlockReader, Machine } from '../../../execution/index.ts'
import type { DiskSpace } from '../../storage/index.ts'
import type { Ordering } from '../commands/ordering.ts'
import type { AlarmFile } from '../divergence/alarm-file.ts'
import type { DrawsHome } from '../draws/options.ts'
import type { ReportFile } from '../interruptions/report-file.ts'
import type { AddressBook } from '../members/address-book.ts'
import type { Links } from '../members/links.ts'
import type { MembershipCopy } from '../members/membership-file.ts'
import type { LoadModules } from '../modules/member-modules.ts'
import type { RaftOptions } from '../raft/raft-ordering.ts'
import type { DiscoveryStatus } from '../voters/options.ts'
import type { MemoryMode } from '../ports/memory.ts'
import type { ReplicaPorts, ReplicaSizes, ReplicaTiming } from '../ports/ports.ts'

export interface GroupOptions {
  /** Creates the consensus protocol. Default: Raft. */
  readonly ordering?: ((options: RaftOptions) => Ordering) | undefined
  /** Default: an `import()`. */
  readonly loadModules?: LoadModules | undefined
  readonly selfName: string
  readonly startId: Uint8Array
  readonly ports: ReplicaPorts
  readonly timing: ReplicaTiming
  readonly sizes: ReplicaSizes
  readonly links: Links
  /** This node's public keys; undefined if it does not offer the flag that enables member keys. */
  readonly keys: () => Uint8Array | undefined
  readonly home: DrawsHome
  readonly alarmFile: AlarmFile
  readonly disk: DiskSpace
  readonly watchMemory: MemoryMode
  readonly acceptChangedResults: boolean
  readonly callTimeoutMs: number
  readonly scrubIntervalMs: number
  /** Writes the damaged small files of the data directory again, and calls `mended` with their names. */
  readonly mendFiles: (table: () => MembershipCopy, mended: (file: string) => void) => Promise<void>
  readonly interruptedCalls: ReportFile
  /** Names and addresses, by the newest table known. */
  readonly directory: AddressBook
  /** An empty machine that reads its blocks through the function given. */
  readonly newMachine: (readBlock: BlockReader) => Machine
  readonly events: GroupEvents
  /** Set if the replica has the option `discover`. */
  readonly discovery?: DiscoveryStatus | undefined
}

export interface GroupEvents {
  /** The member table changed; the replica keeps this copy beside the state. */
  configured(copy: MembershipCopy): void
  /** Role, leader or readiness changed. */
  changed(): void
  /** The node can't go on. */
  fatal(error: unknown): void
}
