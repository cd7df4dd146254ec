/** Creates a member's Raft core, with the production settings and the durable log as its storage. */
import { RawNode } from '../../../consensus/index.ts'
import type { HardState, Snapshot } from '../../../consensus/index.ts'
import type { DurableLog } from '../../disk/index.ts'
import type { MembershipCopy } from '../members/membership-file.ts'
import type { ReplicaPorts, ReplicaTiming } from '../ports/ports.ts'

/** The recovered state from which the core starts. */
export interface CoreStart {
  readonly raftId: number
  readonly log: DurableLog
  /** Where applying begins. */
  readonly position: MembershipCopy
}

const inflightMsgsMax = 256
const appendBytesMax = 1 << 20
const probeBytesMax = 16 << 10
const uncommittedBytesMax = 64 << 20

/** A core on this member's log; `snapshot` gives the newest flushed position, if there is one. */
export function makeCore(
  { log, position, raftId }: CoreStart,
  ports: ReplicaPorts,
  timing: ReplicaTiming,
  snapshot: () => Snapshot | 'snapshotTemporarilyUnavailable',
  commitLimit: (quorumIndex: number) => number,
): RawNode {
  return new RawNode({
    id: raftId,
    electionTick: timing.electionTicks,
    heartbeatTick: 1,
    applied: position.index,
    asyncStorageWrites: true,
    maxSizePerMsg: appendBytesMax,
    maxCommittedSizePerReady: 4 * appendBytesMax,
    maxUncommittedEntriesSize: uncommittedBytesMax,
    maxInflightMsgs: inflightMsgsMax,
    maxInflightBytes: 16 * appendBytesMax,
    maxProbeBytes: probeBytesMax,
    checkQuorum: true,
    preVote: true,
    twoMessageReads: true,
    commitLimit,
    disableProposalForwarding: true,
    stepDownOnRemoval: true,
    random: (bound) => Math.floor((ports.random.u32() / 0x1_0000_0000) * bound),
    logger: (level, message) => {
      if (level === 'debug' || level === 'info') ports.logger.debug({}, message)
      // Strip the raft id at the start of the line, which means nothing to operators.
      else ports.logger.warn({}, message.replace(/^[0-9a-f]+ /, ''))
    },
    storage: {
      initialState: () => ({
        hardState: atLeast(log.hardState, position.index),
        confState: position.configuration.confState,
      }),
      entries: (lo, hi, maxBytes) => log.entries(lo, hi, maxBytes),
      term: (index) => log.term(index),
      firstIndex: () => log.firstIndex(),
      lastIndex: () => log.lastIndex(),
      snapshot,
    },
  })
}

/** Applied entries are committed, but the recovered hard state may not say so, because commit indexes are not synced. */
function atLeast(hardState: HardState, commit: number): HardState {
  return commit > hardState.commit ? { ...hardState, commit } : hardState
}
