/** The state machine and its codecs, as other folders import them. Users get only what `public.ts` lists. */
export * from './codec.ts'
export { ByteWriter, decodeValue, encodeValue, hashText } from '../base/index.ts'
export type { EventKind, EventView } from './format/event.ts'
export { defineProgram } from './user-programs/define-program.ts'
export type { ProgramDefinition, TypedMethods, TypedProgram, TypedQueries } from './user-programs/define-program.ts'
export { deployed } from './user-programs/deployed.ts'
export type { DeployedCalls } from './user-programs/deployed.ts'
export type { BlockReader } from './keys/block-store.ts'
export {
  baseOf,
  storedBaseOf,
  storedUpdatesOf,
  unfoldedDocument,
  unfoldedDocuments,
  updatesOf,
} from './documents/unfolded.ts'
export type { ReadBase, ReadUpdates, StoredBase, StoredUpdates, UnfoldedDocument } from './documents/unfolded.ts'
export { awaitedIn, ceremonyOf, holdersNeeded, keyOf, thresholdOf } from './draws/ceremony.ts'
export type { Ceremony, Committee, Round, Shared } from './draws/ceremony.ts'
export { holdsDrawKey } from './draws/draws.ts'
export { endPhase as withPhaseClosed } from './draws/rounds.ts'
export { mayWantRound } from './draws/schedule.ts'
export { drawLimits, statementFields, statementSignatureBytes, statements } from './format/draw-codec.ts'
export type { SealedDealing } from './format/draw-codec.ts'
export { blockKey } from './keys/flush.ts'
export { knownCaller } from './format/principal.ts'
export {
  calledName,
  callsBuiltin,
  clusterMethods,
  drawMethods,
  moduleMethods,
  systemMethods,
} from './format/command.ts'
export { stateVersionOf } from './dispatch/cosigned.ts'
export { decodeCosigned, encodeCosigned } from './format/cosigned-codec.ts'
export type { Cosigned, CosignedCommand, CosignedMethod } from './format/cosigned-codec.ts'
export { membersVersionOf } from './format/member-table.ts'
export {
  authFlag,
  baselineFlags,
  bftOnlyFlags,
  downtimeFlag,
  readLeasesFlag,
  flagsNeedingSignatures,
  flagsUpTo,
  knownFlags,
  lastBaselineFlag,
  logoutFlag,
  programsFlag,
  signedBatchesFlag,
  largeDocumentsFlag,
  signedCommandsFlag,
  wasmFlag,
} from './format/flags.ts'
export { moduleFields } from './format/module-args.ts'
export { deployedName, moduleLimits } from './format/module-codec.ts'
export type { ModuleWatcher } from './modules/modules.ts'
export { crashes } from './modules/modules.ts'
export { checkedRate, signFuelOrder } from './format/fuel-codec.ts'
export { basePrice, mayOverdraw } from './fuel/prices.ts'
export { inCode } from './programs/modules.ts'
export { Machine } from './machine/machine.ts'
export { storedChanges } from './machine/stored-keys.ts'
export type { StoredChange } from './machine/stored-keys.ts'
export { StoredPrograms } from './machine/stored-programs.ts'
export type { Rewrite } from './keys/flush.ts'
export type { AnswerSink, Flush, MachineOptions } from './machine/machine-types.ts'
export * from './format/document-codec.ts'
export { baseKey } from './format/document-key.ts'
export { encodeFoldPartArgs, isInParts, uploadPurposes } from './format/document-parts-codec.ts'
export type { PartsReference, Stored } from './format/document-parts-codec.ts'
export { foldedBytesMax, isNearlyFull } from './format/document-sizes-codec.ts'
export { isComplete } from './documents/uploads.ts'
export { inPartsError } from './programs/document-queries.ts'
export * from './format/stream-query-codec.ts'
export type { BacklogFloors } from './space/allowance.ts'
export type { StreamSizes } from './streams/streams.ts'
export { trustLimits } from './format/trust-limits.ts'
export { deviceIdleMs } from './trust/trust.ts'
export type { Trust } from './trust/trust.ts'
export { isTrustKey, readTrustRecord } from './trust/record.ts'
export type { Authority, Device } from './trust/record.ts'
export { renewDrawKey } from './programs/draws.ts'
export { builtinCommand, findBuiltinCommand, findBuiltinQuery } from './dispatch/all.ts'
export type { BuiltinMethod } from './dispatch/all.ts'
export { checkOrder } from './dispatch/orders.ts'
export { noFlag } from './dispatch/row.ts'
export type { CommandRow } from './dispatch/row.ts'
export type { Builtin } from './format/command.ts'
export { manifestOf } from './machine/manifest.ts'
export { configurationIn, metadataKey, wallTimeIn } from './machine/metadata.ts'
export {
  decodeProgramSet,
  emptyProgramSet,
  lacking,
  namesOf,
  newIn,
  nextActivation,
  writeProgramSet,
} from './format/program-set.ts'
export type { ProgramSet } from './format/program-set.ts'
export { boundsOf } from './format/bounds.ts'
export { mayExceedQuota } from './user-programs/may-exceed-quota.ts'
export { recordsOf } from './user-programs/records-of.ts'
export { ProgramError } from './user-programs/program.ts'
export type {
  GrantInput,
  KeyInput,
  LeaseInfo,
  LeaseTransaction,
  LeaseView,
  GuardedCall,
  Method,
  MethodGuard,
  OutcomeStore,
  Program,
  PutOptions,
  Query,
  RangeInput,
  ReadView,
  Transaction,
} from './user-programs/program.ts'
export { encodeShortageReport, shortageTtlMs } from './format/cluster-codec.ts'
export type { CallObserver, CallOutcome, MethodCall, RunOutcome } from './user-programs/call-observer.ts'
export { Thrown } from './user-programs/thrown.ts'
export type { CallControl } from './user-programs/call-control.ts'
export { type EntryWrites, writesOf } from './machine/entry-writes.ts'
export { bodyOf, callsUserProgram, signatureOfEntry, signedEntry } from './format/entry.ts'
export { noFuel } from './machine/billing.ts'
