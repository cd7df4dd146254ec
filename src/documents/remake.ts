/** Makes open changes again on what the log has, when they can't come into the log as they are. */
import { equalBytes, fromLatin1, isNitroError } from '../../base/index.ts'
import { Redoer } from '../../crdt/index.ts'
import type { Doc } from '../../crdt/index.ts'
import { documentLimits } from '../../execution/format/document-codec.ts'
import type { DocumentState } from '../../execution/format/document-codec.ts'
import { openState } from './log.ts'
import type { DocumentLog } from './log.ts'
import type { OpenChange, Writer } from './open-changes.ts'

/** A document knows the event counts of at least so many writers. Only beyond that it forgets some, so that it can't tell what it has. */
const knownWriters = 1_000

export interface RemadeChange {
  readonly change: OpenChange
  /** Undefined if nothing was left to do, because others have done the same or more. */
  readonly update: Uint8Array | undefined
  /** One past its last event. */
  readonly upTo: number
}

export interface Remade {
  /** The log has these already. */
  readonly anchored: readonly OpenChange[]
  /** These were made again by the new document's writer. */
  readonly remade: readonly RemadeChange[]
  /** Nobody can say whether the log has these, because they were sent without an answer and have been forgotten since. */
  readonly doubtful: readonly OpenChange[]
}

/**
 * Makes `changes`, which are in `old`, again in `log`, a document as the log has it. Of each writer the changes are in order. Events in
 * the log under the names of `changes` are those changes, unless they are in `taken`: then another process uses the same names.
 */
export function remake(old: Doc, changes: readonly OpenChange[], log: Doc, taken: ReadonlySet<Writer>): Remade {
  const known = log.version()
  const result = { anchored: [] as OpenChange[], remade: [] as RemadeChange[], doubtful: [] as OpenChange[] }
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
 * What `here` has of the version `had`, which was in the log once, and `log` lacks; undefined if that is nothing, or can't be told, because
 * the log has forgotten events, or takes more than one update.
 */
function lostBy(log: Doc, here: Doc, had: ReadonlyMap<number, number>): Uint8Array | undefined {
  const there = log.version()
  const isAnyLost = [...had].some(([writer, count]) => count > (there.get(writer) ?? 0))
  if (!isAnyLost || log.core.state.graph.ground !== undefined) return undefined
  try {
    const update = here.at(had).since(there)
    return update.length > documentLimits.updateBytes ? undefined : update
  } catch {
    // The history was cut off here.
    return undefined
  }
}

/** A cluster that was restored from a backup gets back what came after it; false if that is not what is wrong. */
export async function giveBack(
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

/** Whether two documents have the same events of a writer from one number on, as far as both have them. */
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
    // They build on others, or on what is forgotten.
    return false
  }
}
