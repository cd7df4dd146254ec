/**
 * Folds (compacts) a document: merges its base and the later updates into a new base. These are pure functions over
 * bytes, which run in a worker thread.
 *
 * History is kept up to a size limit, because late concurrent changes need it to merge. Beyond the limit the compaction
 * frontier advances. The events before it are discarded, and only the visible content remains, with its ids. The
 * frontier must be a critical version: one that every later event has seen.
 *
 *               +-- a2 --+
 *     a0 -- a1 -+        +-- b1 -- b2        a0 is event 0 of writer a; time runs to the right
 *               +-- b0 --+
 *
 * The history can be cut after a1, after a2 and b0 together, or after b1. It cannot be cut after a2 alone: b0 was made
 * without a2, so its positions refer to a text that could no longer be reconstructed. After a cut behind b1, a late
 * event whose parent is b1 still merges. One whose parent is a1 is refused, and its client rebases it (`rebase.ts`).
 */
import { NitroError, equalBytes, messageOf } from '../../base/index.ts'
import { Doc, differenceOf, quietMoment } from '../../crdt/index.ts'
import type { Version } from '../../crdt/index.ts'
import { settleRetaining } from '../../crdt/internal.ts'
import type { Retention } from '../../crdt/internal.ts'

/**
 * `all` discards the whole history. Otherwise a history larger than `keepBytes` is cut to about half of `keepBytes`.
 */
export type FoldMode = 'all' | { readonly keepBytes: number }

export interface FoldResult {
  /** The new base, as `Doc.encode` writes it. */
  readonly document: Uint8Array
  /** How much of it is history, in bytes. */
  readonly historyBytes: number
}

/** How many writers' event counts must survive compaction. Fewer fit if writers have millions of events each. */
const writersKept = { usually: 1_000, withLargeCounts: 800 }
const largeCount = 2 ** 20

/** Folds a document; an empty base is that of a new one. Throws what `Doc.decode` and `Doc.apply` throw. */
export function foldDocument(
  base: Uint8Array,
  updates: readonly Uint8Array[],
  how: FoldMode,
  retention?: Retention,
): FoldResult {
  const doc = open(base, updates)
  const frontier = how === 'all' ? doc.version() : chooseFrontier(doc, how.keepBytes)
  if (frontier !== undefined && retention !== undefined) settleRetaining(doc, frontier, retention)
  else if (frontier !== undefined) doc.settle(frontier)
  return { document: doc.encode(), historyBytes: historyOf(doc, doc.settledAt) }
}

/**
 * Compares a folded document with its inputs: values, ids, marks, event counts and the retained history. Returns a
 * description of the first difference, or undefined. It does not fold, so it cannot repeat a bug of folding. Throws as
 * {@link foldDocument} for a damaged base or update.
 */
export function compareFold(base: Uint8Array, updates: readonly Uint8Array[], folded: Uint8Array): string | undefined {
  const before = open(base, updates)
  let after: Doc
  try {
    after = open(folded, [])
  } catch (error) {
    return `it can't be opened: ${messageOf(error)}`
  }
  const hasLargeCounts = [...before.version().values()].some((count) => count >= largeCount)
  const difference = differenceOf(before, after, hasLargeCounts ? writersKept.withLargeCounts : writersKept.usually)
  if (difference !== undefined) return difference
  const frontier = after.settledAt
  return equalBytes(before.since(frontier), after.since(frontier)) ? undefined : 'the history above the floor differs'
}

/** Nobody writes as this replica: the document is only read. */
function open(base: Uint8Array, updates: readonly Uint8Array[]): Doc {
  const doc = base.length === 0 ? new Doc({ replica: 0 }) : Doc.decode(base, { replica: 0 })
  if (updates.length > 0) doc.load(updates)
  if (doc.pending > 0) throw new NitroError('PastMissing', `${doc.pending} updates build on events that are missing`)
  return doc
}

/** The encoded size of the events after a version, in bytes. */
function historyOf(doc: Doc, version: Version): number {
  return doc.since(version).length
}

/** Chooses the new compaction frontier; undefined if the history is small enough or has no critical version. */
function chooseFrontier(doc: Doc, keepBytes: number): Version | undefined {
  if (historyOf(doc, doc.settledAt) <= keepBytes) return undefined
  const leaves = (events: number): number => {
    const moment = quietMoment(doc, events)
    return moment === undefined ? Infinity : historyOf(doc, moment.version)
  }
  // Binary search for the most events that can be discarded while at least half of `keepBytes` remains.
  let low = 0
  let high = doc.events
  while (low < high) {
    const middle = Math.ceil((low + high) / 2)
    if (leaves(middle) >= keepBytes / 2) low = middle
    else high = middle - 1
  }
  // After a long stretch of concurrent edits that may leave too much. The next critical version is then the better one.
  const moment = (leaves(low) <= keepBytes ? undefined : quietMoment(doc, low + 1)) ?? quietMoment(doc, low)
  return moment?.version
}
