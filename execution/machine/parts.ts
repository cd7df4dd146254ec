/**
 * Creates the components of the state machine (keys, documents, streams, leases, sessions and others), and implements
 * the operations that span all of them, such as sealing and collecting metadata.
 */
import type { KvChange } from '../../base/index.ts'
import type { Auth } from '../auth/auth.ts'
import { Documents } from '../documents/documents.ts'
import { Draws } from '../draws/draws.ts'
import type { MachineLimits } from '../format/limits.ts'
import { Buckets } from '../fuel/buckets.ts'
import { Makers } from '../fuel/makers.ts'
import { Meter } from '../fuel/meter.ts'
import type { BlockReader } from '../keys/block-store.ts'
import { checkedCapacity } from '../keys/capacity.ts'
import { Erasure } from '../keys/erasure.ts'
import { StateFlush, isRewriteDue } from '../keys/flush.ts'
import type { Rewrite } from '../keys/flush.ts'
import { State } from '../keys/state.ts'
import { Leases } from '../leases/leases.ts'
import { Modules } from '../modules/modules.ts'
import type { Activation } from '../programs/activation.ts'
import { Sessions } from '../sessions/sessions.ts'
import { Sender } from '../signed/sender.ts'
import { SignedSessions } from '../signed/sessions.ts'
import { HistoryTrimmer } from '../space/history-trimmer.ts'
import { encodeSpaceMetadata } from '../space/metadata.ts'
import { Settings } from '../space/settings.ts'
import { Space } from '../space/space.ts'
import { Streams } from '../streams/streams.ts'
import { Sync } from '../sync/sync.ts'
import type { Trust } from '../trust/trust.ts'
import type { MachineOptions } from './machine-types.ts'
import type { BlockLayout, ReplicatedMetadata, ShortMetadata } from './metadata.ts'
import { Retention } from './retention.ts'

/** Where the machine is in the log. */
type Progress = Pick<ReplicatedMetadata, 'appliedIndex' | 'appliedTerm' | 'logTime' | 'wallTime' | 'configuration'>

export interface MachineParts {
  readonly state: State
  readonly documents: Documents
  readonly streams: Streams
  readonly draws: Draws
  readonly modules: Modules
  readonly makers: Makers
  readonly buckets: Buckets
  readonly meter: Meter
  readonly sender: Sender
  readonly sessions: Sessions
  readonly signedSessions: SignedSessions
  readonly leases: Leases
  readonly retention: Retention
  readonly sync: Sync
  readonly limits: MachineLimits
  readonly settings: Settings
  readonly space: Space
  readonly trimmer: HistoryTrimmer
  readonly erasure: Erasure
}

/** Makes the parts of an empty state. Throws `InvalidArgument` for a bad capacity. */
export function createParts(options: MachineOptions, given: MachineLimits, readBlock: BlockReader): MachineParts {
  const settings = new Settings(given)
  const { limits } = settings
  const makers = new Makers(options.membersOf)
  const capacity = checkedCapacity(options.capacity)
  const cacheBytes = options.cacheBytes ?? 16 * 1024 * 1024
  const state = new State(readBlock, cacheBytes, capacity)
  const documents = new Documents(() => new State(readBlock, cacheBytes / 4, capacity), state.leaseKeys)
  const leases = new Leases(state, limits)
  leases.graceMs = options.leaseGraceMs ?? 0
  leases.documents = documents
  const sync = new Sync(state, leases)
  const retention = new Retention(settings, documents)
  const sessions = new Sessions(limits, capacity)
  sessions.opensOnce = options.opensOnce ?? false
  const streams = new Streams(readBlock, cacheBytes / 8, options.streamSizes)
  const draws = new Draws(state, options.drawNamesMax)
  const space = new Space({ state, documents, streams, leases, sync }, settings, options.backlogFloors)
  const trimmer = new HistoryTrimmer({ state, documents, settings, shortages: space.shortages })
  const modules = new Modules({ state, leases, sync, limits, space }, settings, options)
  return {
    state,
    documents,
    streams,
    draws,
    modules,
    makers,
    buckets: new Buckets(makers),
    meter: new Meter(),
    sender: new Sender(),
    sessions,
    signedSessions: new SignedSessions(limits),
    leases,
    retention,
    sync,
    limits,
    settings,
    space,
    trimmer,
    erasure: new Erasure(),
  }
}

interface ControlState {
  readonly activation: Activation
  readonly auth: Auth
  readonly trust: Trust
}

/**
 * Packs the changes of keys, documents and streams into blocks, and returns the resulting block layout. Throws
 * `StateDamaged`.
 */
export function sealBlocks(
  { state: keys, documents, streams, erasure }: MachineParts,
  garbageBytes: number,
  asked?: Rewrite,
): { readonly state: StateFlush; readonly blocks: readonly KvChange[]; readonly layout: BlockLayout } {
  const erased = erasure.advance([keys, documents.state])
  const rewrite = asked && erased ? { ...asked, toleratedBytes: () => 0 } : asked
  // There is room for one step only, so documents wait for the keys, unless it is their turn to be erased.
  const isRewritingKeys = rewrite !== undefined && (erased ?? keys) === keys && isRewriteDue(keys.blocks, rewrite)
  const state = new StateFlush(keys, garbageBytes, isRewritingKeys ? rewrite : undefined)
  const blocks = [
    ...state.changes,
    ...documents.seal(garbageBytes, isRewritingKeys ? undefined : rewrite),
    ...streams.seal(),
  ]
  const { oldestBlock, nextBlock } = state
  return {
    state,
    blocks,
    layout: {
      oldestBlock,
      nextBlock,
      freedRevision: keys.history.freedRevision,
      historyCount: keys.historyCount,
      documentsLayout: documents.place,
      isErasing: erasure.isPending,
    },
  }
}

export function hasBlocksToRewrite({ state, documents, erasure }: MachineParts, rewrite: Rewrite): boolean {
  if (erasure.isPending) return erasure.canAdvance(rewrite.roomBytes)
  return [state, documents.state].some((one) => one !== undefined && isRewriteDue(one.blocks, rewrite))
}

/** The blocks that were sealed are durable. */
export function blocksFlushed({ documents, streams }: MachineParts, state: StateFlush): void {
  state.finish()
  documents.flushed()
  streams.blocks.flushed()
}

/** Roughly what the next seal would write, in bytes. */
export function unsealedBytes({ state, documents, streams, sessions, signedSessions, leases }: MachineParts): number {
  const ofRecords = sessions.dirtyBytes + signedSessions.dirtyBytes + leases.stored.dirtyBytes
  return state.overlay.bytes + documents.overlayBytes + streams.dirtyBytes + ofRecords
}

/** Raises the revision; everything older counts as compacted. */
export function raiseRevision({ state, documents, leases }: MachineParts, by: number): void {
  state.revision += by
  leases.counter += by
  state.compact(state.revision)
  documents.state?.history.compact(state.revision)
}

/** Releases spare memory. */
export function releaseSpareMemory({ state, documents }: MachineParts): void {
  state.rest()
  documents.state?.rest()
}

export function replicatedMetadataOf(machine: Progress & ControlState, parts: MachineParts): ReplicatedMetadata {
  const { state, documents, streams, sessions, leases, retention } = parts
  const { appliedIndex, appliedTerm, logTime, wallTime, configuration, activation, auth, trust } = machine
  return {
    appliedIndex,
    appliedTerm,
    logTime,
    wallTime,
    configuration,
    revision: state.revision,
    compactRevision: state.history.compactRevision,
    marks: retention.marks,
    keyCount: state.index.size,
    recordSum: state.sum,
    chain: state.chain,
    sessionCount: sessions.count,
    sessionSum: sessions.hash(),
    sessionUses: sessions.uses,
    leaseCount: leases.count,
    leaseSum: leases.hash(),
    leaseCounter: leases.counter,
    active: activation.active,
    auth: auth.standing,
    trust: trust.standing,
    documents: documents.standing(retention.strong.marks),
    streams: streams.standing,
    space: encodeSpaceMetadata(parts, auth),
    short: shortMetadataOf(parts),
  }
}

function shortMetadataOf({ state: { short }, retention }: MachineParts): ShortMetadata | undefined {
  if (short.prefixes.length === 0) return undefined
  const { compactRevision } = short.history
  const { shortRevisions: revisions, strong } = retention
  return { prefixes: short.prefixes, compactRevision, revisions, strongMarks: strong.marks }
}
