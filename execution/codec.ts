/**
 * The codecs and limits that a client needs to speak to the machine, without the machine itself. Documents, draws, modules and
 * the queries of streams have their own codec files in `format/`.
 */
export { answerBytes, answerLength, writeAnswer } from './format/answer-codec.ts'
export type { Answer } from './format/answer-codec.ts'
export {
  decodeAuthRevision,
  decodeAuthStatus,
  decodeNames,
  decodePermissions,
  decodeUserInfo,
  encodeAuthArgs,
  encodeGrantPermissionArgs,
} from './format/auth-codec.ts'
export type { AuthStatus, Permission } from './format/auth-codec.ts'
export { authLimits } from './format/auth-limits.ts'
export { programPermissionKey, streamPermissionKey } from './format/permission-key.ts'
export { accessFrom } from './format/permission.ts'
export type { Access } from './format/permission.ts'
export { bullmqKeyPrefix, bullmqProgramName, includedVersion } from './format/included-codec.ts'
export type { IncludedVersion } from './format/included-codec.ts'
export { isProductKey } from './format/reserved.ts'
export { anonymous } from './format/principal.ts'
export type { Caller, Principal } from './format/principal.ts'
export {
  CommandHeader,
  builtins,
  callerOf,
  callsBuiltin,
  checkCommand,
  decodeCommand,
  decodeCommandHeader,
  encodeCommand,
  authMethods,
  documentMethods,
  kvMethods,
  leaseMethods,
  sessionIdBytes,
  signedMethods,
  streamMethods,
  syncMethods,
  trustMethods,
} from './format/command.ts'
export type { Command, SessionHeader } from './format/command.ts'
export * from './format/credential-codec.ts'
export { cutReads, withReads } from './format/cut-reads.ts'
export { decodeEvents, writeEvent } from './format/event-codec.ts'
export type { DecodedEvent, DecodedRevision } from './format/event-codec.ts'
export {
  EntryBuilder,
  entryHeaderBytes,
  forEachCommandOf,
  isWithinEntryLimits,
  readEntryHeader,
  stampEntry,
} from './format/entry.ts'
export {
  decodeCompactResult,
  decodeDeleteResult,
  decodeGetResult,
  decodeHistoryResult,
  decodePutResult,
  decodeRangeArgs,
  decodeRangeResult,
  encodeCompactArgs,
  encodeDeleteArgs,
  encodeEraseArgs,
  encodeHistoryArgs,
  encodePutArgs,
  encodeRangeArgs,
  readKeyRange,
  writeKeyRange,
  writePut,
  writePutArgs,
} from './format/kv-codec.ts'
export type { KeyRange, KeyVersion, KvEntry, RangeRequest, RangeResult, RangeSort } from './format/kv-codec.ts'
export {
  decodeKeepAliveResult,
  decodeLeaseGrantResult,
  decodeLeaseListResult,
  decodeLeaseRevokeResult,
  decodeTimeToLiveResult,
  encodeDowntimeArgs,
  encodeKeepAliveArgs,
  encodeLeaseGrantArgs,
  encodeLeasePageArgs,
  encodeLeaseRevokeArgs,
  encodeTimeToLiveArgs,
} from './format/lease-codec.ts'
export type { LeaseStatus } from './format/lease-codec.ts'
export {
  defaultLimits,
  limitsWith,
  maxCommandBytes,
  maxEntryBytes,
  maxEntryCommands,
  maxValueBytes,
} from './format/limits.ts'
export type { MachineLimits } from './format/limits.ts'
export { featureName, notOnBftMessage } from './format/error-messages.ts'
export { decodeResult, errorResult, explainedResult, okResult, okStatus, withoutMessage } from './format/result.ts'
export type { Result } from './format/result.ts'
export { datedOpen, decodeSessionResult, encodeCancelArgs, encodeSessionArgs } from './format/session-codec.ts'
export * from './format/signed-codec.ts'
export * from './format/stream-codec.ts'
export * from './format/stream-event-codec.ts'
export {
  decodeAcquireResult,
  decodeSetResult,
  decodeSyncCancelResult,
  decodeSyncRevision,
  encodeAcquireArgs,
  encodeProclaimArgs,
  encodeReleaseArgs,
  encodeSetArgs,
  encodeSyncCancelArgs,
} from './format/sync-codec.ts'
export type { AcquireAnswer, AcquireRequest, SetRequest } from './format/sync-codec.ts'
export { decodeSyncEntry } from './format/sync-entry.ts'
export type { SyncEntry, SyncMode } from './format/sync-entry.ts'
export {
  acquireIdBytes,
  decodeSyncCellKey,
  decodeSyncKey,
  syncCellKey,
  syncCellRange,
  syncKey,
  syncKinds,
  syncRange,
} from './format/sync-key.ts'
export type { SyncResource } from './format/sync-key.ts'
export {
  decodeCellResult,
  decodeInspectResult,
  decodeSyncListResult,
  encodeCellArgs,
  encodeInspectArgs,
  encodeSyncListArgs,
} from './format/sync-query-codec.ts'
export type { SyncCell, SyncHolding, SyncListItem, SyncListRequest } from './format/sync-query-codec.ts'
export type {
  Condition,
  DeleteOperation,
  Grant,
  NumberTarget,
  Operation,
  PutOperation,
  Relation,
  StreamOperation,
  Txn,
} from './format/txn.ts'
export {
  decodeRemoveResult,
  decodeTxnResult,
  decodeWriteResult,
  encodeRemoveArgs,
  encodeTxnArgs,
  encodeWriteArgs,
  decodeWriteArgs,
  writePutOperation,
} from './format/txn-codec.ts'
export type { OperationAnswer, Revised, TxnAnswer } from './format/txn-codec.ts'
export { decodeAdmitted, encodeTrustArgs, isRoleOfMany, trustFields } from './format/trust-codec.ts'
export type { Admitted, InviteArgs, IssuedArgs, SealedSecret } from './format/trust-codec.ts'
export * from './format/trust-keys-codec.ts'
export * from './format/trust-review-codec.ts'
export { RangePage, RecordCursor } from './format/range-page.ts'
export { checkedChanges, decodeSettings, decodeUsage, settingNames, settingRanges } from './format/cluster-codec.ts'
export type { CheckedChanges, ClusterSettings, SettingChanges, Shortage, Usage } from './format/cluster-codec.ts'
export { decodeFuelReport, readFuelOrder } from './format/fuel-codec.ts'
export type { FuelReport } from './format/fuel-codec.ts'
export { counterSum, decodeAddResult, encodeAddArgs, type AddRequest } from './format/counter-codec.ts'
