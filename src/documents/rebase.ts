/**
 * Rebases a document's pending changes: when the log cannot accept their events, a new writer repeats their effect on
 * the log's current state.
 *
 * For example, writer a edits offline while the cluster commits an edit of b and then compacts the history:
 *
 *     common state   "cat"
 *     old copy       "cats"       pending event a0: insert "s" at 3
 *     log            "the cat"    refuses a0, since position 3 refers to a version that it has discarded
 *     new copy       "the cats"   pending event c0: insert "s" at 7
 *
 * Characters keep their ids through compaction, so `Redoer` finds the "t" that the "s" followed. The receipt of a0
 * moves to c0.
 *
 * The log cannot recognize c0 as a duplicate of a0, so the log's event count for a is checked first. If it covers a0,
 * only the response was lost, and nothing is rebased. If a0 was sent and the log may have dropped that count, the
 * outcome is unknown, and the application is notified.
 */
import { equalBytes, fromLatin1, isNitroError } from '../../base/index.ts'
import { Redoer } from '../../crdt/index.ts'
import type { Doc } from '../../crdt/index.ts'
import { documentLimits } from '../../execution/format/document-codec.ts'
import type { DocumentState } from '../../execution/format/document-codec.ts'
import { openState } from './log.ts'
import type { DocumentLog } from './log.ts'
import type { PendingChange, Writer } from './pending-changes.ts'

/**
 * A document keeps the event counts of at least this many writers. Beyond that, a missing count does not prove that a
 * writer has no events.
 */
const knownWriters = 1_000

export interface RebasedChange {
  readonly change: PendingChange
  /** Undefined if the change has no effect any more, because other changes have done the same. */
  readonly update: Uint8Array | undefined
  /** One past its last event. */
  readonly upTo: number
}

export interface RebaseResult {
  /** The log has these already. */
  readonly anchored: readonly PendingChange[]
  /** These were rebased, as events of the new document's writer. */
  readonly remade: readonly RebasedChange[]
  /**
   * These have an unknown outcome: they were sent without a response, and the log may have dropped their writer's event
   * count since.
   */
  readonly doubtful: readonly PendingChange[]
}

/**
 * Rebases `changes` from `old` onto `log`, the committed document. Each writer's changes must be in order. An event in
 * `log` with the id of a change is taken to be that change, unless its writer is in `taken`: another process uses the
 * same writer id.
 */
export function rebase(
  old: Doc,
  changes: readonly PendingChange[],
  log: Doc,
  taken: ReadonlySet<Writer>,
): RebaseResult {
  const known = log.version()
  const result = { anchored: [] as PendingChange[], remade: [] as RebasedChange[], doubtful: [] as PendingChange[] }
  const redoers = new Map<Writer, Redoer>()
  for (const change of changes) {
    const { writer, from, upTo } = change
    const isTaken = taken.has(writer)
    const count = isTaken ? 0 : (known.get(writer.replica) ?? 0)
    const isForgotten = count === 0 && (writer.anchored > 0 || known.size >= knownWriters)
    if (isForgotten && writer.sent > from && !isTaken) result.doubtful.push(change)
    else if (upTo <= count) result.anchored.push(change)
    else {
      let redoer = redoers.get(writer)
      if (redoer === undefined) {
        const author = writer.replica === old.replica ? old : old.fork(writer.replica)
        const [others] = redoers.values()
        redoer = new Redoer(author, log, isTaken ? writer.anchored : undefined, others)
        redoers.set(writer, redoer)
      }
      redoer.redo(from, upTo)
      const update = log.commit()
      result.remade.push({ change, update, upTo: log.version().get(log.replica) ?? 0 })
    }
  }
  return result
}

/**
 * Returns the events of the once committed version `had` that `here` has and `log` lacks. Returns undefined if there
 * are none, if compaction makes it impossible to know, or if they exceed one update.
 */
function lostBy(log: Doc, here: Doc, had: ReadonlyMap<number, number>): Uint8Array | undefined {
  const there = log.version()
  const isAnyLost = [...had].some(([writer, count]) => count > (there.get(writer) ?? 0))
  if (!isAnyLost || log.core.state.graph.ground !== undefined) return undefined
  try {
    const update = here.at(had).since(there)
    return update.length > documentLimits.updateBytes ? undefined : update
  } catch {
    // The local copy has compacted those events.
    return undefined
  }
}

/**
 * Resends committed events that the cluster lost when it was restored from a backup. Returns false if that does not
 * apply or is refused.
 */
export async function resendLostEvents(
  { name, log }: { readonly name: string; readonly log: DocumentLog },
  state: DocumentState,
  here: Doc,
  had: ReadonlyMap<number, number>,
): Promise<boolean> {
  const update = lostBy(openState(state, { replica: 0 }), here, had)
  if (update === undefined) return false
  try {
    const { created } = state
    await log.merge({ key: fromLatin1(name), created, fresh: 0, only: 0, lease: 0, update })
    return true
  } catch (error) {
    if (!isNitroError(error) || error.retryable) throw error
    return false
  }
}

/** Whether two documents agree on a writer's events, starting at `from` and as far as both have them. */
export function sameEvents(a: Doc, b: Doc, replica: number, from: number): boolean {
  const count = (doc: Doc): number => doc.version().get(replica) ?? 0
  const upTo = Math.min(count(a), count(b))
  const eventsOf = (doc: Doc): Uint8Array => {
    const until = new Map(doc.version()).set(replica, upTo)
    return (count(doc) === upTo ? doc : doc.at(until)).since(new Map(until).set(replica, from))
  }
  try {
    return equalBytes(eventsOf(a), eventsOf(b))
  } catch {
    // The events have different or compacted dependencies.
    return false
  }
}
