import type { Machine } from '../../../execution/index.ts'
import type { DurableLog, StateDirectory } from '../../disk/index.ts'
import type { CallJournal } from './call-journal.ts'
import type { DurablePosition } from './flusher.ts'

/** The result of opening a member's data directory: its id, log, state database and loaded state machine. */
export interface MemberData {
  readonly raftId: number
  readonly log: DurableLog
  readonly state: StateDirectory
  /**
   * The machine at the start; undefined if the state has to be fetched from a peer. It is cleared when the machine is
   * replaced, so that its memory is freed.
   */
  machine: Machine | undefined
  /** Where applying begins: the machine's position, or, if the state is lost, the last position known of it. */
  readonly position: DurablePosition
  /** Whether this process has just founded the cluster with its peers. */
  readonly isFounded?: boolean
  /** Whether this process has just formed a discovered cluster, perhaps long after the other founders. */
  readonly hasJustFormed?: true
  /** Whether the state was lost, and the whole log is replayed. */
  readonly isRebuilding?: true
  /** Absent in memory, and without programs. */
  readonly journal?: CallJournal
}
