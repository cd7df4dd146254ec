/**
 * Recovers after the log has refused a document's changes. Usually it rebuilds the working copy from the committed
 * state, rebases the pending changes onto it, and reports the ones that are lost.
 */
import { NitroError, isNitroError } from '../../base/index.ts'
import { patchesBetween } from '../../crdt/index.ts'
import type { Doc } from '../../crdt/index.ts'
import { encodeAt } from '../../crdt/internal.ts'
import { documentKinds } from '../../execution/format/document-codec.ts'
import type { DocumentState } from '../../execution/format/document-codec.ts'
import type { ReadOptions } from '../api/index.ts'
import type { CommitPipeline } from './commit-pipeline.ts'
import { openState } from './log.ts'
import { lossByRestore } from './offline/kept-copies.ts'
import { mayBeRestored, requeueLost } from './offline/restored.ts'
import { isForContent, mustOutdate, outdate } from './outdate.ts'
import { newWriter } from './pending-changes.ts'
import type { PendingChange, MergeRequest, Writer } from './pending-changes.ts'
import { keepLeftOut, reportRefused } from './reapply.ts'
import { rebase, sameEvents } from './rebase.ts'
import { clusterOf } from './restore-gap.ts'
import { toleranceMs, warnOfClock } from './rooms/peer-clocks.ts'
import { countOf, isShared, isVoid, keepForeign, keepShared } from './shared-changes.ts'

/** Changes that need special treatment when the working copy is rebuilt. */
interface Exceptions {
  /** A change to drop. */
  readonly without?: PendingChange
  /** The reason for dropping it, which is reported to the application. */
  readonly error?: Error
  /** A change that can never be committed under its event ids. */
  readonly outdated?: PendingChange
  /** Writers whose ids another process also uses. */
  readonly taken?: ReadonlySet<Writer>
  /** A peer's update, and the substitutes that it replaces. */
  readonly rival?: { readonly update: Uint8Array; readonly losers: ReadonlySet<number> }
  /** Whether changes that have never left the device get no substitutes. They then wait for the journal. */
  readonly isUnrecorded?: boolean
}

/** A substitute needs an operation for each deleted character that is gone already, so longer deletions get none. */
const recordedDeletionsMax = 20_000

type CommittedState = Pick<DocumentState, 'created' | 'revision' | 'base' | 'updates'>

/**
 * Handles a refused request. Changes that are still pending afterwards are sent again: at once, or after a pause if
 * this rejects.
 */
export async function recover(pipeline: CommitPipeline, request: MergeRequest, error: Error): Promise<void> {
  const { changes } = pipeline
  const { code } = error as NitroError
  const [first] = request.changes as readonly [PendingChange]
  const isAhead = correctsClock(pipeline, error)
  const state = await readFor(pipeline).catch((second: unknown) => {
    const isLasting = isNitroError(second, 'PermissionDenied') || isNitroError(second, 'UnsupportedFormat')
    if (code !== 'DocumentGone' || !isLasting) return endIfForbidden(pipeline, second)
    pipeline.parts.owner.gone('unreadable')
    return undefined
  })
  // A peer may have committed the change meanwhile.
  if (state === undefined || changes.all[0] !== first) return
  if ((code === 'PastMissing' || mayBeRestored(pipeline, state.revision)) && giveBack(pipeline, state)) return
  const reason = code === 'Conflict' ? (error as NitroError).details['reason'] : undefined
  if (reason === 'rebased' || reason === 'record')
    return rebuildCopy(pipeline, state, { isUnrecorded: reason === 'record' })
  const isOutdated = code === 'HistoryCompacted' || code === 'PastMissing'
  const hasShared = request.changes.some(isShared)
  if (code === 'Conflict' && request.ends.some(({ writer, sharedBefore }) => writer.shared > sharedBefore)) return
  if (isAhead && hasShared) {
    // The changes before the first one from the future are committed as they are.
    if (request.changes.length > 1) return changes.separate(request)
    if (pipeline.sharing?.hasMesh !== true || mustOutdate(leadOf(error as NitroError))) await outdate(pipeline, state)
    throw error
  }
  if (reason === 'replica') renameWriters(pipeline, state, request)
  else if (first.isInitial && state.created === 0 && isForContent(error))
    rebuildCopy(pipeline, state, { without: first, error })
  else if (first.isInitial && !isOutdated) rebuildCopy(pipeline, state, { without: first })
  else if ((isOutdated || isAhead) && !hasShared) rebuildCopy(pipeline, state)
  else if (request.changes.length > 1) changes.separate(request)
  else if (isOutdated) rebuildCopy(pipeline, state, { outdated: first })
  else await dropFirst(pipeline, state, error)
}

/** Without permission to read, the handle cannot recover. Other errors are thrown. */
function endIfForbidden(pipeline: CommitPipeline, error: unknown): undefined {
  if (!isNitroError(error, 'PermissionDenied')) throw error
  pipeline.end(error)
  return undefined
}

/**
 * Drops the first pending change. If peers have it together with later changes of this device, these are outdated first, so
 * that they can be rebased and need not be refused with it.
 */
async function dropFirst(pipeline: CommitPipeline, state: DocumentState, error: Error): Promise<void> {
  const { changes, copy } = pipeline
  const without = changes.joinFirst()
  const { writer, upTo } = without
  const isFollowed = changes.all.some((change) => change !== without && isShared(change) && !change.writer.isForeign)
  const holdsUp = isForContent(error) && isFollowed
  if (!holdsUp || !mayBeCommitted(copy.doc, without, openState(state, { replica: 0 })))
    return rebuildCopy(pipeline, state, { without, error })
  await outdate(pipeline, state).catch((second: unknown) => {
    if (!isNitroError(second) || second.retryable) throw second
  })
  const after = await readFor(pipeline)
  // A peer may have committed the change meanwhile.
  if (after === undefined || changes.all[0] !== without) return
  if (countOf(openState(after, { replica: 0 }), writer.replica) < upTo) rebuildCopy(pipeline, after, { without, error })
}

/** Whether a peer could still commit a change of `old` that the log has refused. */
function mayBeCommitted(old: Doc, change: PendingChange, log: Doc): boolean {
  return isShared(change) && !isVoid(old, change.writer, change.upTo, log)
}

/**
 * Handles a log that may lack committed events, because it was restored from a backup. Returns whether the queue or the
 * working copy has changed.
 */
function giveBack(pipeline: CommitPipeline, state: DocumentState): boolean {
  const log = openState(state, { replica: 0 })
  const isRestored = mayBeRestored(pipeline, state.revision)
  // Otherwise the log has only forgotten the writer of those events.
  if (!isRestored && log.settledAt.size > 0) return false
  const outcome = requeueLost(pipeline, log)
  if (outcome !== 'compacted') return outcome === 'requeued'
  pipeline.parts.owner.keep(pipeline.copy.doc, lossByRestore())
  rebuildCopy(pipeline, state)
  return true
}

/** Call this before the working copy follows the log to `revision`, which may be that of a restored cluster. */
export async function checkForRestore(pipeline: CommitPipeline, revision: number, options: ReadOptions): Promise<void> {
  if (!mayBeRestored(pipeline, revision)) return
  await pipeline.sender.whilePaused(async () => {
    const state = await readFor(pipeline, options)
    if (state !== undefined && mayBeRestored(pipeline, revision)) giveBack(pipeline, state)
  })
}

/** Moves a working copy of another cluster to the client's. What that lacks becomes pending, or is kept as a copy. */
export async function changeCluster(pipeline: CommitPipeline, options: ReadOptions): Promise<void> {
  const { owner, journal, ports } = pipeline.parts
  const state = await readFor(pipeline, options).catch((error: unknown) => endIfForbidden(pipeline, error))
  if (state === undefined || !pipeline.isOfOtherCluster) return
  const { cluster, created, changes, copy } = pipeline
  if (created !== 0) {
    const log = openState(state, { replica: 0 })
    // Two clusters may have created unrelated documents at the same revision.
    if (![...copy.doc.version().keys()].some((writer) => countOf(log, writer) > 0)) return owner.gone(state.revision)
    const outcome = requeueLost(pipeline, log)
    // The new record will lack what has become pending.
    await journal?.flush()
    if (pipeline.ended !== undefined || !pipeline.isOfOtherCluster) return
    if (outcome === 'compacted') owner.keep(copy.doc, lossByRestore())
  }
  pipeline.cluster = clusterOf(ports)
  if (state.created === 0 && !changes.isDoubtful) owner.rebuilt(state.revision)
  else rebuildCopy(pipeline, state)
  // A background handle has left the copy as it was.
  if (pipeline.ended !== undefined) pipeline.cluster = cluster
}

function leadOf({ details }: NitroError): number {
  return Number(details['latestMs']) - Number(details['wallMs'])
}

/** Returns whether the refusal was for a timestamp in the future. If so, later changes use the cluster's time. */
export function correctsClock(pipeline: CommitPipeline, error: Error): boolean {
  if (!isNitroError(error, 'InvalidArgument') || error.details['reason'] !== 'ahead') return false
  const before = pipeline.aheadMs
  pipeline.aheadMs = pipeline.parts.ports.clock.wallMs() - Number(error.details['wallMs'])
  if (pipeline.aheadMs - Math.max(0, before) > toleranceMs) warnOfClock(pipeline, 'the cluster')
  return true
}

/**
 * Reads the whole committed document. Returns undefined if the handle has ended, as it does when the document was
 * deleted or recreated, or one of Yjs has taken the key.
 */
async function readFor(pipeline: CommitPipeline, options?: ReadOptions): Promise<DocumentState | undefined> {
  const { log, name, owner } = pipeline.parts
  const state = await log.read(name, 0, options)
  const { created, ended } = pipeline
  if (ended !== undefined) return undefined
  if (state.base?.kind !== documentKinds.yjs && (state.created === created || created === 0)) return state
  owner.gone(state.revision)
  return undefined
}

/** Reads the committed document and rebuilds the working copy from it. */
export async function readAndRebuild(pipeline: CommitPipeline, options?: ReadOptions): Promise<void> {
  const state = await readFor(pipeline, options)
  if (state !== undefined) rebuildCopy(pipeline, state)
}

/**
 * Handles a collision of writer ids. The log's events may be ours after all, sent by a clone of this device or by a
 * request whose response was lost.
 */
function renameWriters(pipeline: CommitPipeline, state: DocumentState, { ends }: MergeRequest): void {
  const log = openState(state, { replica: 0 })
  // A journal may have failed to note that its events were sent. That is far more likely than a collision.
  const isTaken = ({ replica, anchored, shared }: Writer): boolean =>
    countOf(log, replica) > shared &&
    !(sameEvents(log, pipeline.copy.doc, replica, anchored) ?? replica !== pipeline.writer.replica)
  const own = ends.map(({ writer }) => writer).filter(({ isForeign }) => !isForeign)
  rebuildCopy(pipeline, state, { taken: new Set(own.filter(isTaken)) })
}

/** The working copy without its pending changes. */
export function committedStateOf({
  changes,
  copy,
  created,
  certainRevision: revision,
}: CommitPipeline): CommittedState {
  const document = encodeAt(copy.doc, changes.anchoredVersion(copy.doc))
  return { created, revision, base: { kind: documentKinds.nitro, upTo: revision, document }, updates: [] }
}

/** Replaces the working copy with the committed state. Shared changes that still apply keep their event ids, and the rest are rebased. */
export function rebuildCopy(pipeline: CommitPipeline, state: CommittedState, exceptions: Exceptions = {}): void {
  const { without, error, outdated, rival, taken = new Set() } = exceptions
  const { copy, changes, parts, writer: former } = pipeline
  const [old, all] = [copy.doc, changes.all]
  const doc = openState(state, pipeline.optionsOf())
  // Initial content is dropped if the document exists.
  const skipped = new Set(all.filter((change) => change === without || (change.isInitial && state.created !== 0)))
  const mayStay = ({ writer }: PendingChange): boolean =>
    !taken.has(writer) && rival?.losers.has(writer.replica) !== true
  const fitting = all.filter((one) => isShared(one) && one !== outdated && !skipped.has(one) && mayStay(one))
  const fitted = keepShared(old, fitting, doc)
  const kept = [...fitted.values()]
  if (rival !== undefined) keepForeign(doc, rival.update, kept)
  const rest = all.filter((change) => !fitted.has(change))
  const mayReturn = error !== undefined && without !== undefined && mayBeCommitted(old, without, doc)
  // These shared changes depend on the refused one. While a peer may still commit them all, they must not be rebased.
  const isBound = (change: PendingChange): boolean =>
    change === without || (mayReturn && isShared(change) && change.upTo > countOf(doc, change.writer.replica))
  const bound = rest.filter((change) => !change.writer.isForeign && isBound(change))
  for (const change of bound) skipped.add(change)
  // A change that predates the compaction frontier need not be barred: the copy refuses it anyway, and notifies its
  // sender.
  const wouldFit = outdated !== undefined && keepShared(old, [outdated], doc.fork(0)).size > 0
  const writer = newWriter(doc.replica, parts.journal)
  const takesOver = !mayReturn && !wouldFit
  const how = { ...pipeline.rebaserOptions(), kept, takesOver, writer, taken, without: skipped }
  const needsRecord = parts.journal !== undefined && mayRecord(rest, exceptions)
  const result = rebase(old, rest, doc, { ...how, needsRecord })
  const whyOf = (change: PendingChange, why: Error): Error =>
    isShared(change) && (mayReturn || !isForContent(why)) ? withOthers(why) : why
  const refused = error === undefined ? [] : bound.map((change) => ({ change, why: whyOf(change, error) }))
  const lost = [...refused, ...result.unplaced]
  if (parts.owner.isBackground && lost[0] !== undefined) return pipeline.end(lost[0].why)
  keepLeftOut(pipeline, old, result, error)
  const barred = (wouldFit ? outdated : without)?.writer.replica
  if (barred !== undefined) pipeline.barred.set(barred, countOf(doc, barred))
  if (without?.writer.isForeign === true && error !== undefined) pipeline.sharing?.refusals.refused(without, error)
  const replaced = changes.writers().filter((one) => !one.isForeign && (one !== former || kept.length > 0))
  pipeline.restart(state.created, writer)
  for (const change of result.pending) changes.add(change)
  for (const change of result.pending.slice(kept.length)) change.writer.rebasedAt = state.revision
  for (const receipt of result.anchored) receipt.settle(state.revision)
  copy.replace(doc, countOf(doc, doc.replica), patchesBetween)
  pipeline.sharing?.compactionGuard.newWriter(state.revision)
  parts.owner.rebuilt(state.revision)
  restartJournal(pipeline, replaced)
  if (changes.writers().includes(writer)) parts.journal?.requireRestart()
  copy.notify()
  for (const one of lost) reportRefused(pipeline, old, one)
  pipeline.sender.wake()
  pipeline.sharing?.changed()
  pipeline.settled()
}

/**
 * Whether substitutes may repeat the changes that have never left the device. If the old journals cannot be replaced, only
 * the records of substitutes tell the next start that those changes were rebased.
 */
function mayRecord(changes: readonly PendingChange[], { isUnrecorded = false, without }: Exceptions): boolean {
  // Only deletions have more events than bytes.
  const deletions = changes.map((one) => (one === without ? 0 : Math.max(0, one.upTo - one.from - one.bytes)))
  return !isUnrecorded && deletions.reduce((sum, count) => sum + count, 0) <= recordedDeletionsMax
}

/** Writes all pending changes to this handle's journal, then clears the journals of the `replaced` writers. */
function restartJournal(pipeline: CommitPipeline, replaced: readonly Writer[]): void {
  const { changes, writer } = pipeline
  const { journal } = pipeline.parts
  const updates = changes.all.flatMap(({ update }) => (update === undefined ? [] : [update]))
  const own = changes.writers().filter((one) => !one.isForeign && one !== writer)
  const instead = [...replaced, ...own].map(({ replica }) => replica)
  void journal?.restart(writer.replica, updates, instead, changes.isShared || own.length > 0).then(async () => {
    if (journal.isBehind) {
      // Only the old journals have the changes.
      const isCommitted = await pipeline.drained().then(
        () => true,
        () => false,
      )
      if (!isCommitted) return
      if (journal.isBehind && changes.size === 0) void journal.clear()
    }
    for (const other of replaced) if (other.journal !== journal) void other.journal?.clear()
  })
}

function withOthers(error: Error): Error {
  if (!isNitroError(error)) return error
  const message = `${error.message}; peers already have this change, and may still commit it`
  return new NitroError(error.code, message, { details: error.details, executed: 'maybe' })
}
