/**
 * The package's entry point for browsers, which bundlers select instead of `index.ts` by the `browser` condition. It
 * exports `connect` and the transaction builders. Nodes run only in Node.
 */
export { NitroError, errorCodes, isNitroError } from '../base/index.ts'
export type { BasicLogger, ErrorCode, ErrorDetails, Executed, Logger, Metrics, Value } from '../base/index.ts'
export { ProgramError, defineProgram, deployed, mayExceedQuota, recordsOf } from '../execution/index.ts'
// oxfmt-ignore
export type {
  DeployedCalls, LeaseInfo, LeaseTransaction, LeaseView, Method, Program, PutOptions, Query, ReadView, Transaction,
  TypedProgram,
} from '../execution/index.ts'
// oxfmt-ignore
export type {
  Access, AcquireOptions, Act, Actor, AddMemberOptions, AddOptions, AddResult, Admin, AllKeys, AppendUpdateOptions, Assignment,
  AssignOptions, Auth, AuthRole, AuthStatus, AuthUser, BackupFailure, BackupStatus, Barrier, BarrierListOptions,
  BarrierStatus, BytesLike, Change, ChangeMembersOptions, ChannelMessage, Channels, ChannelSubscribeOptions, ChannelSubscription,
  ChooseStateOptions, ClusterSettings, Collection, CollectionBatch, CollectionEntry,
  CollectionEvent, CollectionListOptions, CollectionOps, CollectionOptions, CollectionPutOpOptions,
  CollectionPutOptions, CollectionWatch, CollectionWatchOptions, CompactOptions, Condition, ConditionalOptions,
  ConditionalResult,
  Consistency, DashboardLogLine, DashboardLogs, DashboardSettings, DashboardSilence, DashboardStats, DashboardTraffic,
  Deed, DeleteOpResult, DeleteOptions, DeleteRangeOptions, DeleteResult, DeployedProgram, Deployments, DeviceInfo,
  DeviceLogin, Devices, DiskStatus, DivergenceStatus, DocumentChange, DocumentChanges, DocumentEntry, DocumentEvents,
  DocumentMoment, DocumentOptions, DocumentReading, DocumentsOptions, DocumentStore, DocumentUndo, DocumentValues,
  DocumentWarning, DoubleBarrierOptions, Draw, Draws, DrawsStatus, Engine, EntriesOptions, Entry, EntryVersion,
  EventStreams, FollowItem, FollowOptions, FuelReport, GetOpResult, GetOptions, GoodBackup, GrantedLease, HashInfo,
  HistoryOptions, Hold, HoldState, Identified, Inspection, InspectOptions, InviteInfo, InviteOptions, JobListOptions,
  JobOutcome, JobRun, JobStatus, KeepDocumentsOptions, KeptCopy, KeptDocuments, KeyHistory, KeyRange, KeyTest, KnownBy,
  Latch, LatchOptions, Leader, LeaderOptions, LeaderView, LeaseOptions, Leases, LiveDocument, Lock,
  LoginKey, LoginOptions, MemberInfo, MemoryStatus, MethodStatus, Mirror, MirrorOptions, MirrorSnapshot, MirrorStatus,
  ModuleFacts, NameOptions, NamespaceKeyOptions, NewDrawKeyOptions, NewStreamEvent, NodeAuth, NodeCard, NodePosition,
  NodeStatus, NumberTest, ObserveOptions, OnceJob, OnceOptions, OnceRun, Op, OpenPresence, OpenSession, OwnedItem,
  Party, PeerOfTls, Permission, PermissionInput, PlainLeader, PlainLockOptions, PlainSync, PlainUnlockOptions, Presence,
  PresenceChange, Principal, ProgramCalls, Programs, ProgramsOf, ProvenLie, PutOpResult, PutResult, QuorumStatus,
  RangeOpResult, RangeOptions, RangeOrder, RangeQuery, RangeResult, ReadOptions, Receipt, ReceiptState, RefusedChange,
  RequestOptions, ResultsOf, RevokeResult, Role, Schema, SchemaIssue, SchemaResult, ScrubStatus, SemaphoreOptions,
  Session, SessionOptions, SessionState, SettingChanges, SettingsAdmin, ShippedPoint, Shortage, Shown, SnapshotOptions,
  SpaceStatus, Store, StoredUpdate, StoredUpdates, StoreTxn, StreamAppendOptions, StreamBurial, StreamEvent,
  StreamGroupOptions, StreamInfo, StreamMove, StreamPage, StreamPlace, StreamReadOptions, StreamSettings, StreamStatus,
  StreamWaitingKey, StreamWaitingKeys, Subscribable, Sync, SyncKind, SyncListed, SyncListOptions, TimeToLive,
  TimeToLiveOptions, Together, Trust, TrustedMember, TrustStatus, TryOptions, Txn, TxnOutcome, TxnResult, UpdateLog,
  UpdateOptions, UpdateResult, Usage, UserAddOptions, UserManagement, ValueTest, WaitOptions, Watch, WatchBatch,
  WatchDelivery, WatchEvent, WatchEventType, WatchHandle, WatchInfo, WatchList, WatchListener, WatchOptions,
  WatchRequest, WriteOptions, WriteResult,
} from './api/index.ts'
export { del, get, key, keys, put, range, txn, unchanged } from './store/index.ts'
export { plainSync } from './sync/index.ts'
export type { PlainSyncOptions } from './sync/index.ts'
export { connect } from './client/web.ts'
export type { Client, ConnectOptions, DeviceKey, DeviceKeys, Signer } from './client/web.ts'
