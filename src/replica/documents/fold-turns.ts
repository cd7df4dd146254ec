/**
 * Decides when a BFT member folds (compacts) a document that is due. The hash of the name picks the member that begins.
 * That one may be Byzantine, so the others step in one after the other while the document stays due.
 */
import { backoffMs, checksum32, fromLatin1 } from '../../../base/index.ts'
import type { Clock } from '../../../base/index.ts'
import type { UnfoldedDocument } from '../../../execution/index.ts'
import { foldTimeMs } from './fold-schedule.ts'

/** The time that each member gets: a fixed part, and one that grows with the document. */
const turnMs = 2_000
/** The delay after a failure doubles up to the limit, which is lower while writers wait for a hold to end. */
const retryMs = { first: 500, held: 4_000, most: 60_000 }

interface Turn {
  readonly document: UnfoldedDocument
  atMs: number
  failures: number
}

export class FoldTurns {
  private readonly clock: Clock
  /** By the document's create revision. */
  private turns = new Map<number, Turn>()

  constructor(clock: Clock) {
    this.clock = clock
  }

  /**
   * Takes all documents that are due, and returns those for which this member's turn has come: first the ones with a
   * hold, then the ones that have waited longest. `members` are the reachable ones, in an order that all share.
   */
  select(due: readonly UnfoldedDocument[], members: readonly number[], selfId: number): UnfoldedDocument[] {
    const nowMs = this.clock.monotonicMs()
    const before = this.turns
    this.turns = new Map()
    for (const document of due) {
      const { name, created, upTo, isHeld, baseBytes, updateBytes } = document
      const known = before.get(created)
      if (known?.document.upTo === upTo && known.document.isHeld === isHeld) this.turns.set(created, known)
      else {
        const rank = (checksum32(fromLatin1(name)) + members.indexOf(selfId)) % members.length
        const atMs = nowMs + rank * (turnMs + foldTimeMs(baseBytes + updateBytes))
        this.turns.set(created, { document, atMs, failures: 0 })
      }
    }
    return [...this.turns.values()]
      .filter(({ atMs }) => atMs <= nowMs)
      .sort((a, b) => Number(b.document.isHeld) - Number(a.document.isHeld) || a.atMs - b.atMs)
      .map(({ document }) => document)
  }

  /** Delays the next attempt. Returns how many have failed in a row. */
  failed(created: number): number {
    const turn = this.turns.get(created)
    if (turn === undefined) return 0
    const mostMs = turn.document.isHeld ? retryMs.held : retryMs.most
    turn.atMs = this.clock.monotonicMs() + backoffMs(retryMs.first, mostMs, turn.failures)
    return ++turn.failures
  }
}
