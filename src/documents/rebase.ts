/**
 * Carries pending changes over from one copy of a document to another. Shared changes that still fit keep their events. The
 * others are rebased: new events repeat their effect.
 *
 * For example, a and b work together offline while the cluster commits another edit and compacts the history:
 *
 *     common state   "cat"
 *     old copy       "cats!"      pending: a0 inserts "s" at 3, b0 inserts "!" at 4
 *     log            "the cat"    refuses a0, since position 3 refers to a version that it has discarded
 *     new copy       "the cats!"  pending: one substitute inserts "s" at 7, another "!" at 8
 *
 * Whichever device comes first rebases the changes of both. The document records whose events a substitute repeats
 * (`crdt/rebase/substitutes.ts`), so the other device finds that its change is there, and under which ids. Changes that
 * have never left this handle need a record only if a journal has them, and are otherwise repeated by its new writer.
 */
import { NitroError, equalBytes, isNitroError } from '../../base/index.ts'
import type { Doc } from '../../crdt/index.ts'
import { Rebaser, Substitutes } from '../../crdt/internal.ts'
import type { EventRange, RebaserOptions, WrittenRange } from '../../crdt/internal.ts'
import { newWriter } from './pending-changes.ts'
import type { PendingChange, Writer } from './pending-changes.ts'
import type { ChangeReceipt } from './receipt.ts'
import { markShared } from './shared-changes.ts'
import type { KeptChange } from './shared-changes.ts'

export interface RebaseOptions extends Omit<RebaserOptions, 'takenFrom'> {
  /** The pending changes that the target has already. */
  readonly kept: readonly KeptChange[]
  /** Whether to rebase the changes of other devices too, where those allow it. */
  readonly takesOver: boolean
  /** The target's own writer. Without it, substitutes repeat all changes. */
  readonly writer?: Writer
  /** Whether substitutes also repeat the changes that have never left this handle. */
  readonly needsRecord?: boolean
  /** Whether the application has found that the changes are missing, so there is no doubt about that. */
  readonly isRetry?: boolean
  /** Changes to leave out without a report. */
  readonly without?: ReadonlySet<PendingChange>
  /** Writers whose ids another process also uses. */
  readonly taken?: ReadonlySet<Writer>
}

export interface LostChange {
  readonly change: PendingChange
  readonly why: Error
}

export interface RebaseResult {
  /** The target's pending changes in causal order, beginning with the kept ones. */
  readonly pending: KeptChange[]
  /** The receipts of changes that the log has, or that have no effect any more because others have done the same. */
  readonly anchored: ChangeReceipt[]
  /** The changes of this device that cannot be placed. */
  readonly unplaced: LostChange[]
  /** The other devices' writers of which changes were left out. */
  readonly dropped: Set<Writer>
}

/** Rebases `changes`, which are in causal order, from `old` onto `target`. */
export function rebase(old: Doc, changes: readonly PendingChange[], target: Doc, options: RebaseOptions): RebaseResult {
  const { kept, takesOver, without, taken = new Set<Writer>() } = options
  const takenFrom = new Map([...taken].map(({ replica, anchored }) => [replica, anchored]))
  const rebaser = new Rebaser(old, target, { ...options, takenFrom })
  const queue = new NewQueue(kept, options.writer)
  const result: RebaseResult = { pending: queue.changes, anchored: [], unplaced: [], dropped: new Set() }
  const hasLeft = ({ writer, from }: PendingChange): boolean => writer.sent > from && !taken.has(writer)
  const isKnown = (change: PendingChange): boolean => hasLeft(change) || isOvertaken(old, change, target)
  const lastThatLeft = options.writer === undefined ? Infinity : changes.findLastIndex(isKnown)
  const isRecorded = options.needsRecord === true && taken.size === 0
  for (const [at, change] of changes.entries()) {
    const { writer, from, upTo, receipts } = change
    const range: EventRange = { replica: writer.replica, from, upTo }
    const isWanted = without?.has(change) !== true
    if (isWanted && rebaser.lacking(range).length === 0) {
      const last = Substitutes.of(target).find({ rid: writer.replica, seq: upTo - 1 }, Substitutes.of(old))
      if (last === undefined || !queue.adopt(change, last)) result.anchored.push(...receipts)
      continue
    }
    const isDoubtful = options.isRetry !== true && hasLeft(change) && rebaser.mayHaveForgotten(range)
    const isOurs = !writer.isForeign || (takesOver && !result.dropped.has(writer) && rebaser.mayTakeOver(range))
    const isPrivate = at > lastThatLeft
    const bySubstitute = (at <= lastThatLeft && !taken.has(writer)) || (isPrivate && isRecorded)
    const written = isWanted && isOurs && !isDoubtful ? rebaser.repeat(range, bySubstitute) : undefined
    if (written === undefined) {
      rebaser.leaveOut(range, isWanted && (writer.isForeign || isDoubtful))
      if (writer.isForeign && !change.isInitial) result.dropped.add(writer)
      else if (isWanted) result.unplaced.push({ change, why: isDoubtful ? inDoubt() : notPlaced(hasLeft(change)) })
    } else if (written.length === 0) result.anchored.push(...receipts)
    else queue.add(written, change, isPrivate)
  }
  queue.add(rebaser.finish())
  return result
}

/** Whether the target has a substitute for later events of the change's writer. The log then needs `rivalCondition`. */
function isOvertaken(old: Doc, { writer, upTo }: PendingChange, target: Doc): boolean {
  const { rid, seq } = Substitutes.of(old).originOf({ rid: writer.replica, seq: upTo - 1 })
  return Substitutes.of(target)
    .ofOrigin(rid)
    .some(({ from }) => from > seq)
}

/** Collects the pending changes of the target. */
class NewQueue {
  readonly changes: KeptChange[]
  private readonly keptCount: number
  private readonly own: Writer | undefined
  private readonly writers: Map<number, Writer>

  constructor(kept: readonly KeptChange[], own: Writer | undefined) {
    this.changes = [...kept]
    this.keptCount = kept.length
    this.own = own
    this.writers = new Map(own && [[own.replica, own]])
  }

  /**
   * Adds the events that repeat a change. Unless it has never left this handle, those of further writers count as shared, so
   * that they are never rebased without a record.
   */
  add(written: readonly WrittenRange[], change?: PendingChange, isPrivate = false): void {
    for (const [i, { replica, from, upTo, update }] of written.entries()) {
      const writer = this.writers.get(replica) ?? { ...newWriter(replica), isForeign: true }
      this.writers.set(replica, writer)
      writer.isForeign &&= change?.writer.isForeign === true
      if (writer !== this.own && !isPrivate) markShared(writer, upTo)
      const receipts = i === written.length - 1 ? (change?.receipts ?? []) : []
      const rest = written.length === 1 ? change : undefined
      this.changes.push({ isInitial: false, ...rest, writer, from, upTo, bytes: update.length, update, receipts })
    }
  }

  /** If a peer's rebased form of a change of this device is still pending, makes that its own and returns true. */
  adopt({ writer, receipts }: PendingChange, last: { readonly rid: number; readonly seq: number }): boolean {
    for (let at = 0; at < this.keptCount && !writer.isForeign; at++) {
      const one = this.changes[at] as KeptChange
      if (one.writer.replica !== last.rid || last.seq < one.from || last.seq >= one.upTo) continue
      one.writer.isForeign = false
      this.changes[at] = { ...one, receipts: [...one.receipts, ...receipts] }
      return true
    }
    return false
  }
}

function notPlaced(hasLeft: boolean): NitroError {
  const message = 'the change edits content that the cluster does not have, so it was left out; the copy has both'
  return new NitroError('PastMissing', message, { executed: hasLeft ? 'maybe' : 'no' })
}

function inDoubt(): NitroError {
  const message =
    'the change got no response, and compaction has erased whether it was committed: check the document, and retry if it is missing'
  return new NitroError('HistoryCompacted', message, { executed: 'maybe' })
}

/** Whether two documents agree on a writer's events, starting at `from` and as far as both have them. Undefined if they are compacted. */
export function sameEvents(a: Doc, b: Doc, replica: number, from: number): boolean | undefined {
  const count = (doc: Doc): number => doc.version().get(replica) ?? 0
  const upTo = Math.min(count(a), count(b))
  const eventsOf = (doc: Doc): Uint8Array => {
    const until = new Map(doc.version()).set(replica, upTo)
    return (count(doc) === upTo ? doc : doc.at(until)).since(new Map(until).set(replica, from))
  }
  try {
    return equalBytes(eventsOf(a), eventsOf(b))
  } catch (error) {
    // Otherwise the events have different dependencies.
    return isNitroError(error, 'HistoryCompacted') ? undefined : false
  }
}
