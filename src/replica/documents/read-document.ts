/**
 * Reads a document's base and updates from the state machine for folding (compaction). The read is spread over several
 * turns, so that a large document does not block the event loop.
 */
import type { Scheduler } from '../../../base/index.ts'
import { documentKinds } from '../../../execution/index.ts'
import type { ReadBase, ReadUpdates, UnfoldedDocument } from '../../../execution/index.ts'
import { nextTurn } from '../../waiting/index.ts'
import type { FoldSource } from '../ports/folding.ts'

/** The documents of one machine. */
export interface MachineDocuments {
  readonly revision: number
  /** How many documents there are. */
  readonly count: number
  /** All documents with updates or a hold. */
  unfolded(): Iterable<UnfoldedDocument>
  /** Finds an unfolded document by its name as latin1. */
  find(name: string): UnfoldedDocument | undefined
  /** The revision of a document's latest fold or of its hold; 0 if there is no such document. */
  versionOf(name: string): number
  /** The base of a document. Throws `StateDamaged`, here and below. */
  base(name: string): ReadBase | undefined
  /** The updates of a document after a revision, as far as they fit into a number of bytes. */
  updates(name: string, after: number, bytesMax: number): ReadUpdates | undefined
}

export interface WholeDocument extends FoldSource {
  readonly created: number
  /** The base has everything up to this revision. */
  readonly after: number
  /** The updates reach up to this revision. */
  readonly upTo: number
}

/** How many bytes are read in one turn. */
const turnBytes = 256 << 10

/**
 * Reads a document with its updates up to a revision. Undefined if there is none, if it is of another kind, or if it was replaced or
 * folded meanwhile.
 */
export async function readWholeDocument(
  documents: () => MachineDocuments | undefined,
  scheduler: Scheduler,
  name: string,
  upTo: number,
): Promise<WholeDocument | undefined> {
  const first = documents()?.base(name)
  if (first === undefined || first.kind !== documentKinds.nitro) return undefined
  const { created, upTo: after, document: base } = first
  const updates: Uint8Array[] = []
  for (let last = after; ;) {
    await nextTurn(scheduler)
    const next = documents()?.updates(name, last, turnBytes)
    if (next?.created !== created || next.upTo !== after) return undefined
    for (const { revision, update } of next.updates) {
      if (revision > upTo) return { created, after, base, updates, upTo: last }
      updates.push(update)
      last = revision
    }
    if (!next.more) return { created, after, base, updates, upTo: last }
  }
}
