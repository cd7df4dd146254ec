/**
 * Checks "folds are justified" on BFT. Without a hold, a fold (compaction) takes in at least one update, and discards
 * history only if there was too much. A hold ends with a new base, since no honest member's fold fails in a simulation.
 */
import { Doc } from '../../../../crdt/index.ts'
import type { Version } from '../../../../crdt/index.ts'
import type { Machine } from '../../../../execution/index.ts'
import type { Report } from '../checker.ts'
import { newBaseOf, recordOfBase } from './log.ts'
import type { DocumentListener, LoggedDocument } from './log.ts'

interface Seen {
  readonly foldedAt: number
  readonly upTo: number
  readonly isHeld: boolean
  readonly frontier: Version
}

export class FoldsAreJustified implements DocumentListener {
  readonly property = 'folds are justified'
  private readonly keepBytes: number
  private readonly report: Report
  private readonly seen = new Map<LoggedDocument, Seen>()

  /** Members keep a history of up to `keepBytes` whole. */
  constructor(keepBytes: number, report: Report) {
    this.keepBytes = keepBytes
    this.report = report
  }

  settled(machine: Machine, live: Iterable<LoggedDocument>): void {
    const { documents } = machine
    const { state } = documents
    for (const document of live) {
      const head = documents.find(document.name)
      if (head === undefined || state === undefined) continue
      const before = this.seen.get(document) ?? {
        foldedAt: document.created,
        upTo: 0,
        isHeld: false,
        frontier: new Map(),
      }
      const foldedAt = state.records.mod(recordOfBase(state, head.base))
      const base = foldedAt > before.foldedAt ? newBaseOf(machine, head.base) : undefined
      const frontier = base === undefined ? before.frontier : Doc.decode(base, { replica: 0 }).settledAt
      const after = { foldedAt, upTo: head.upTo, isHeld: documents.heldAt(head) > 0, frontier }
      this.seen.set(document, after)
      const fault = this.faultOf(document.doc, before, after)
      if (fault !== undefined) this.report(`${document.name}, folded at ${foldedAt}: ${fault}`)
    }
  }

  private faultOf(doc: Doc, before: Seen, after: Seen): string | undefined {
    if (after.foldedAt === before.foldedAt)
      return before.isHeld && !after.isHeld ? 'its hold ended without a new base' : undefined
    if (before.isHeld) return undefined
    if (after.upTo === before.upTo) return 'the fold took in no update'
    const had = doc.since(before.frontier).length
    const hasDiscarded = [...after.frontier].some(([writer, count]) => count > (before.frontier.get(writer) ?? 0))
    return hasDiscarded && had <= this.keepBytes ? `a history of only ${had} bytes was cut` : undefined
  }
}
