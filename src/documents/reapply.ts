/**
 * Adds changes of an older copy of a document to the working copy: those of an orphaned journal, and refused ones that the
 * application retries. Reports the changes that are left out.
 */
import { NitroError, isNitroError } from '../../base/index.ts'
import type { Doc } from '../../crdt/index.ts'
import type { Receipt } from '../api/index.ts'
import type { CommitPipeline } from './commit-pipeline.ts'
import { warn } from './offline/warnings.ts'
import { isForContent } from './outdate.ts'
import { newWriter } from './pending-changes.ts'
import type { PendingChange } from './pending-changes.ts'
import { rebase } from './rebase.ts'
import type { LostChange, RebaseResult } from './rebase.ts'
import { ChangeReceipt } from './receipt.ts'
import { isShared, keepShared, markShared } from './shared-changes.ts'

interface ReapplyOptions {
  readonly isRetry?: boolean
  /** Whether the caller will try again when the working copy has more of the log. */
  readonly canWait?: boolean
}

/** Returns false, and changes nothing, if a change would be left out while the caller can wait, or no application can be told. */
export function reapply(
  pipeline: CommitPipeline,
  old: Doc,
  all: readonly PendingChange[],
  { isRetry = false, canWait = false }: ReapplyOptions,
): boolean {
  const { copy, changes, parts } = pipeline
  const doc = copy.doc.fork(0)
  // Initial content is dropped, since the document exists.
  const without = new Set(all.filter(({ isInitial }) => isInitial))
  // A change that no peer has stays private, so that a further refusal is final. Peers may commit any other under its ids.
  const isPrivate = isRetry && !all.some(isShared)
  const kept = keepShared(
    old,
    all.filter((change) => !isPrivate && !without.has(change)),
    doc,
  )
  const rest = all.filter((change) => !kept.has(change))
  const result = rebase(old, rest, doc, {
    ...pipeline.rebaserOptions(),
    kept: [...kept.values()],
    takesOver: true,
    isRetry,
    without,
    ...(isPrivate && { writer: newWriter(doc.replica), needsRecord: true }),
  })
  if (parts.owner.isBackground && result.unplaced.length > 0) return false
  if (canWait && result.unplaced.length + result.dropped.size > 0) return false
  if (!isRetry) keepLeftOut(pipeline, old, result)
  const writers = new Map(changes.writers().map((writer) => [writer.replica, writer]))
  const updates = result.pending.map(({ update }) => update)
  // The journal stores the changes of one turn in one item, so a crash leaves all of them or none.
  for (const { writer } of [...all, ...result.pending]) if (!writer.isForeign) parts.journal?.replaces(writer.replica)
  copy.apply(updates, 'local', () => {
    for (const change of result.pending) {
      const writer = writers.get(change.writer.replica) ?? change.writer
      writer.isForeign &&= change.writer.isForeign
      if (isShared(change)) markShared(writer, change.upTo)
      changes.add({ ...change, writer })
      parts.journal?.addShared(change.update)
    }
  })
  // A change that the working copy already had may have come from a peer, and still be uncommitted.
  for (const receipt of result.anchored) {
    pipeline.drained().then(
      () => receipt.settle(parts.owner.revision()),
      (error: unknown) => receipt.fail(error as Error, 'local'),
    )
  }
  for (const one of result.unplaced) {
    // An application that retries every refused change would never come to an end.
    if (isRetry) for (const receipt of one.change.receipts) receipt.fail(one.why)
    else reportRefused(pipeline, old, one)
  }
  pipeline.sender.wake()
  pipeline.sharing?.changed()
  return true
}

/** Keeps `old` on the device if a rebase has left out changes. `cause` is the log's refusal that led to it. */
export function keepLeftOut({ parts }: CommitPipeline, old: Doc, result: RebaseResult, cause?: Error): void {
  const error = result.unplaced[0]?.why ?? (result.dropped.size > 0 ? dropped(cause) : undefined)
  if (error === undefined) return
  // A change that is too large is handed to its own device, and would only fill up the others.
  if (result.unplaced.length === 0 && isForContent(cause)) warn(parts, 'dropped', error, old)
  else parts.owner.keep(old, { reason: 'dropped', error })
}

export function reportRefused(pipeline: CommitPipeline, old: Doc, { change, why }: LostChange): void {
  for (const receipt of change.receipts) receipt.fail(why)
  pipeline.parts.owner.refused({ error: why, copy: old, retry: () => retry(pipeline, old, change) })
}

function retry(pipeline: CommitPipeline, old: Doc, change: PendingChange): Receipt {
  const { parts, sender } = pipeline
  parts.owner.checkOpen()
  const receipt = new ChangeReceipt(parts.ports.scheduler, sender)
  reapply(pipeline, old, [{ ...change, isInitial: false, receipts: [receipt] }], { isRetry: true })
  parts.owner.changed()
  return receipt
}

function dropped(cause: Error | undefined): NitroError {
  const why = cause?.message ?? 'it has dropped the history that they build on'
  const message =
    `the cluster does not take changes of other writers (${why}). They are missing until their own devices send them ` +
    'again; the copy has them'
  return new NitroError(isNitroError(cause) ? cause.code : 'HistoryCompacted', message, { executed: 'maybe', cause })
}
