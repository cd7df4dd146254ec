/** The exports of the replica, which runs a consensus core with a disk, a clock, peer links and the state machine. */
export { backup } from './snapshots/backup.ts'
export { callOnce, memberCallName } from './members/calls.ts'
export {
  decodeConfiguration,
  encodeConfiguration,
  foundingBytes,
  isClaimed,
  isMemberName,
  memberById,
  memberByName,
  memberRole,
} from './members/configuration.ts'
export type { Configuration, Founder, Member } from './members/configuration.ts'
export type { Group } from './group/group.ts'
export type { DurablePosition, FlushSubscriber } from './data/flusher.ts'
export type { ShippingStatus } from './voters/status-frame.ts'
export { type Origin, readOrigin } from './data/origin.ts'
export type { MemberData } from './data/member-data.ts'
export { type MemberFileName, memberFileNames, memberFiles, trialName } from './data/member-files.ts'
export { workerLayout } from './data/layouts.ts'
export { checkNoUnusedData, connectCall } from './data/unused-data.ts'
export { smallFilesIn } from './data/small-files.ts'
export { MemberKeys } from './data/member-keys.ts'
export { leaseGraceMs } from './data/protocol.ts'
export { readMembership } from './members/membership-file.ts'
export {
  type MemberOptions,
  defaultCallTimeoutMs,
  defaultTimeoutMs,
  lastOfferedFlag,
  optionTypes,
  resolveMemberOptions,
} from './ports/option-table.ts'
export type { Memory, MemoryMode, MemoryUsage } from './ports/memory.ts'
export { type Interrupter, Interruption } from './ports/interrupter.ts'
export type { Consensus } from './ports/protocols.ts'
export { decodeOffer, isDeferred } from './members/offers.ts'
export {
  slotFor,
  planAdd,
  planJoin,
  planPromote,
  planRemove,
  planReplace,
  planUpdate,
  reservedSlot,
} from './members/membership.ts'
export { decodeFrame as decodeDivergenceFrame, encodeFrame as encodeDivergenceFrame } from './divergence/frames.ts'
export { choiceText, signChoice } from './divergence/signed-choice.ts'
export { decodeChange, fingerprintOf, movesMembers, signChange } from '../proofs/index.ts'
export type { SetChange } from '../proofs/index.ts'
export { newKeyOrderText } from './draws/key-renewal.ts'
export type { Folded, Folding, FoldSource } from './ports/folding.ts'
export { defaultTiming } from './ports/ports.ts'
export type { ObservedMember, ReplicaObserver, ReplicaPorts, ReplicaSizes, ReplicaTiming } from './ports/ports.ts'
export { type OpenSurvivor, type SurvivorData, isAhead, openSurvivor } from './recovery/survivor.ts'
export { Replica } from './replica.ts'
export type { CodeLoaders } from './replica.ts'
export { recoveryName, seedName } from './data/seed.ts'
export { minRevisionName, recoveryRevision, revisionGap, saveMinRevision } from './data/seed-revision.ts'
export { WatchHub } from './watch/hub.ts'
export type { EventBuffer, OpenWatch, Watching, WatchOutlet, WatchSpec } from './watch/types.ts'
export { defaultSizes } from './ports/ports.ts'
export {
  type ArchiveOutcome,
  type ArchiveRequest,
  type ConfirmRequest,
  type DiscoveryOptions,
  type FoundingArchive,
  type DiscoverySettings,
  type WorkerLayout,
  resolveDiscovery,
} from './ports/discovery-options.ts'
export { decodeExtra, encodeExtra } from './members/address-book.ts'
export { keyProofMessage } from './members/key-proofs.ts'
export { setStoppedGauges } from './group/gauges.ts'
export { arePulled } from './ports/pulled-metrics.ts'
