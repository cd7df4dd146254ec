/** Raft as a library. Start with {@link RawNode}, a member that leaves storage, the network and time to its caller. */
// oxfmt-ignore
export {
  ByteReader, ByteWriter, confChangeOf, decodeMessage, encodeMessage, leavesBeforeSync, localAppendThread,
  localApplyThread, MemoryStorage, RawNode,
} from './index.ts'
// oxfmt-ignore
export type {
  AnyConfChange, BasicStatus, ConfChange, ConfChangeRef, ConfChangeSingle, ConfChangeV2, Configuration, ConfState,
  Entry, HardState, Index, InitialState, Message, MessageType, NodeId, Peer, ProposalRef, RaftConfig, RaftLogger,
  RaftStorage, ReadState, Ready, Role, Snapshot, SnapshotMeta, SoftState, Status, StepOutcome, StorageFault, Term,
  TraceEvent,
} from './index.ts'
