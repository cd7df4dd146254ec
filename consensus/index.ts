/** The Raft core, as other folders import it. Users get only what `public.ts` lists. */
export { ByteReader, ByteWriter } from '../base/index.ts'
export type { Peer } from './raft/bootstrap.ts'
export { applyChange, changeSimple, enterJoint, leaveJoint, restoreConfiguration } from './raft/changer.ts'
export type { ChangeBase, ChangeResult } from './raft/changer.ts'
export { decodeMessage, encodeMessage } from './raft/codec.ts'
export { confChangeOf, decodeConfChange, encodeConfChange, entryTypeOf } from './raft/confchange-codec.ts'
export { asV2, isLeaveJoint } from './raft/confchange.ts'
export type { AnyConfChange, ConfChange, ConfChangeSingle } from './raft/confchange.ts'
export type { ConfChangeV2, Transition } from './raft/confchange.ts'
export type { LogLevel, Logger as RaftLogger, RaftConfig } from './raft/config.ts'
export { describeConfiguration } from './raft/describe.ts'
export { Inflights } from './raft/inflights.ts'
export { MemoryStorage } from './raft/memory-storage.ts'
export { isVoteRequest, localTypes, messageTypes, newMessage } from './raft/message.ts'
export type { Message, MessageType } from './raft/message.ts'
export { jointIndex, jointVote, majorityIndex, majorityOf, majorityVote, unbounded } from './raft/quorum.ts'
export type { AckedIndexer, VoteResult } from './raft/quorum.ts'
export type { StepOutcome } from './raft/raft.ts'
export { RawNode, leavesBeforeSync } from './raft/rawnode.ts'
export type { ConfChangeRef, ProposalRef } from './raft/rawnode.ts'
export type { Ready } from './raft/ready.ts'
export type { BasicStatus, Status } from './raft/status.ts'
export type { InitialState, RaftStorage, StorageFault } from './raft/storage.ts'
export type { TraceEvent } from './raft/trace.ts'
export { allVoters, confStateOf, emptyConfiguration } from './raft/tracker.ts'
export type { Configuration, ProgressMap } from './raft/tracker.ts'
export {
  emptyConfState,
  emptySnapshot,
  entrySize,
  isEmptyHardState,
  isLocalTarget,
  localAppendThread,
  localApplyThread,
  noLimit,
} from './raft/types.ts'
export type { ConfState, Entry, EntryType, HardState, Index, NodeId, ReadState, Role } from './raft/types.ts'
export type { Snapshot, SnapshotMeta, SoftState, Term } from './raft/types.ts'
