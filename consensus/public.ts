/** The public exports of `nitrostate/consensus`: the Raft core, with its types, codecs and inspection functions. */
// oxfmt-ignore
export {
  allVoters, applyChange, asV2, changeSimple, changesMax, confChangeOf, confStateOf, decodeConfChange, decodeMessage,
  describeChanges, describeConfiguration, describeConfState, describeEntries, describeEntry, describeHardState,
  describeMessage, describeProgress, describeProgressMap, describeReady, describeRole, describeSnapshot,
  describeSoftState, emptyConfiguration, emptyConfState, emptyHardState, emptySnapshot, encodeConfChange, encodeMessage,
  enterJoint, entriesPerMessageMax, entriesSize, entrySize, entryTypeOf, equalHardState, Inflights, isEmptyHardState,
  isEmptySnapshot, isJoint, isLeaveJoint, isLocalTarget, isVoteRequest, jointIndex, jointModeOf, jointVote, leaveJoint,
  leaveJointChange, leavesBeforeSync, localAppendThread, localApplyThread, localTypes, majorityIndex, majorityOf,
  majorityVote, MemoryStorage, messageFormat, messageTypes, newMessage, noEntries, noLimit, none, payloadsSize,
  Progress, RawNode, readConfState, readSnapshot, responseTypes, restoreConfiguration, unbounded, writeConfState,
  writeSnapshot,
} from './index.ts'
// oxfmt-ignore
export type {
  AckedIndexer, AnyConfChange, BasicStatus, ChangeBase, ChangeResult, ConfChange, ConfChangeRef, ConfChangeSingle,
  ConfChangeType, ConfChangeV2, Configuration, ConfState, Entry, EntryFormatter, EntryType, HardState, Index,
  InitialState, LogLevel, Message, MessageType, NodeId, Peer, ProgressMap, ProgressState, ProposalRef, RaftConfig,
  RaftLogger, RaftStorage, ReadOnlyOption, ReadState, Ready, Role, Snapshot, SnapshotMeta, SoftState, Status,
  StepOutcome, StorageFault, Term, TraceEvent, TraceMessage, Transition, VoteResult,
} from './index.ts'
