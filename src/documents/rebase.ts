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
import { equalBytes } from '../../base/index.ts'
import { Redoer } from '../../crdt/index.ts'
import type { Doc } from '../../crdt/index.ts'
import { documentLimits } from '../../execution/format/document-codec.ts'
import type { PendingChange, Writer } from './pending-changes.ts'

/**
 * A document keeps the event counts of at least this many writers. Beyond that, a missing count does not prove that a
 * writer has no events.
 */
const knownWriters = 1_000
const usualStepsMax = 1_000
/** Joined changes fit into one request. */
const joinedBytesMax = documentLimits.updateBytes / 2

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
  stepsMax: number = usualStepsMax,
): RebaseResult {
  const known = log.version()
  const result = { anchored: [] as PendingChange[], remade: [] as RebasedChange[], doubtful: [] as PendingChange[] }
  const open: PendingChange[] = []
  for (const change of changes) {
    const { writer, from, upTo } = change
    const isTaken = taken.has(writer)
    const count = isTaken ? 0 : (known.get(writer.replica) ?? 0)
    const isForgotten = count === 0 && (writer.anchored > 0 || known.size >= knownWriters)
    if (isForgotten && writer.sent > from && !isTaken) result.doubtful.push(change)
    else if (upTo <= count) result.anchored.push(change)
    else open.push(change)
  }
  const steps = joined(open, stepsMax)
  const lastSteps = new Map(steps.map((change) => [change.writer, change]))
  const redoers = new Map<Writer, Redoer>()
  let finished: Redoer | undefined
  for (const change of steps) {
    const { writer, from, upTo } = change
    let redoer = redoers.get(writer)
    if (redoer === undefined) {
      const [others] = redoers.values()
      redoer = new Redoer(old, log, taken.has(writer) ? writer.anchored : undefined, others, writer.replica)
      if (finished !== undefined) redoer.continueFrom(finished)
      redoers.set(writer, redoer)
    }
    redoer.redo(from, upTo)
    if (lastSteps.get(writer) === change) finished = redoer
    const update = log.commit()
    result.remade.push({ change, update, upTo: log.core.state.graph.nextSeq(log.replica) })
  }
  return result
}

/**
 * Joins consecutive changes of one writer if there are very many, because each step of a rebase has a fixed cost. A joined
 * change has the effect of its parts without their intermediate values, and is committed or refused as a whole.
 */
export function joined(changes: readonly PendingChange[], stepsMax: number = usualStepsMax): readonly PendingChange[] {
  if (changes.length <= stepsMax) return changes
  const size = Math.ceil(changes.length / stepsMax)
  const groups: { readonly first: PendingChange; readonly all: PendingChange[]; bytes: number }[] = []
  for (const change of changes) {
    const last = groups.at(-1)
    const follows = last?.first.writer === change.writer && last.all.at(-1)?.upTo === change.from
    if (follows && !last.first.isInitial && last.all.length < size && last.bytes + change.bytes <= joinedBytesMax) {
      last.all.push(change)
      last.bytes += change.bytes
    } else groups.push({ first: change, all: [change], bytes: change.bytes })
  }
  return groups.map(({ first, all }) => ({
    ...first,
    upTo: (all.at(-1) as PendingChange).upTo,
    receipts: all.flatMap(({ receipts }) => receipts),
  }))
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
