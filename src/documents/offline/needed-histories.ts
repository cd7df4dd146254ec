/**
 * Finds the earlier histories of a document without which a journal could not be read. A tab may die before its journal
 * has a snapshot, and any time may pass until another one takes the journal over.
 */
import { isNitroError } from '../../../base/index.ts'
import { Doc } from '../../../crdt/index.ts'
import { hasPastOf, spansIn } from '../../../crdt/internal.ts'
import { readJournal } from './journal.ts'

/**
 * Returns those of the `expired` histories that a list needs, given the ones that are `staying`. All are encoded documents,
 * newest first.
 */
export function neededHistories(
  lists: readonly (readonly Uint8Array[])[],
  staying: readonly Uint8Array[],
  expired: readonly Uint8Array[],
): Uint8Array[] {
  const journals = lists.flatMap((items) => readJournal(items) ?? []).filter(({ updates }) => updates.length > 0)
  const all = journals.map(({ updates }) => updates)
  const unread = new Set(all)
  const helps = (history: Uint8Array): boolean =>
    unread.size > 0 && readableWith(history, all).filter((updates) => unread.delete(updates)).length > 0
  for (const history of staying) helps(history)
  for (const { past, updates } of journals)
    if (past !== undefined && unread.has(updates) && readableWith(past, all).includes(updates)) unread.delete(updates)
  return expired.filter(helps)
}

type Updates = readonly Uint8Array[]

/** One journal may build on another. */
function readableWith(history: Uint8Array, journals: readonly Updates[]): Updates[] {
  const doc = history.length === 0 ? new Doc({ replica: 0 }) : Doc.decode(history, { replica: 0 })
  const readable = new Set<Updates>()
  for (let before = -1; before < readable.size;) {
    before = readable.size
    for (const updates of journals) if (!readable.has(updates) && load(doc, updates)) readable.add(updates)
  }
  return [...readable]
}

function load(doc: Doc, updates: Updates): boolean {
  const { pending } = doc
  try {
    if (!hasPastOf(doc, spansIn(updates[0] as Uint8Array))) return false
    doc.load(updates)
    return doc.pending <= pending
  } catch (error) {
    if (isNitroError(error)) return false
    throw error
  }
}
