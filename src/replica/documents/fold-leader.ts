/**
 * The leader's side of folding (document compaction): replaces a document's base and updates with a new base, one
 * document at a time.
 *
 *   leader   read the document -> fold -> ask another voter -> propose the new base
 *   voter                                 read, open both, compare -> same, differs or unknown
 *
 * A wrong fold would be equally wrong on every member, so comparing state hashes would not reveal it. A second member
 * therefore verifies each fold before it enters the log. If it finds a difference, nothing changes, and this leader
 * does not fold that document again.
 *
 * ## Example
 *
 * A document has the base B100, which covers revisions up to 100, and updates at 104 and 109. The store is at revision
 * 110.
 *
 *   step                                                             stored document
 *   1. the leader reads up to revision 110 and folds: B110           B100 + u104 u109
 *   2. meanwhile a client writes at revision 112                     B100 + u104 u109 u112
 *   3. a voter gets B110 with after = 100 and upTo = 109, compares
 *      it with its own B100 + u104 u109, and replies `same`          B100 + u104 u109 u112
 *   4. the leader proposes `fold` with B110 and upTo = 110, and
 *      every member applies it                                       B110 + u112
 *
 * Writers are not blocked, and only step 4 changes replicated state. If the leader is deposed before it, the next
 * leader starts over.
 *
 * A base that is too long for one command enters the log in parts before step 3, and the voter reads it from there.
 *
 * ## Holds
 *
 * A normal fold drops history only before a version that all later events have seen. Constant concurrent editing may
 * leave no such version. If B110 still has 512 KiB of history, or is too large to store, the leader proposes a *hold*,
 * which rejects writes to the document. It then folds again and drops all history, and that `fold` command releases the
 * hold. If this fold fails, the leader releases the hold without a new base, because writers are waiting.
 */
import { NitroError, emptyBytes, fromLatin1, isNitroError, messageOf, text } from '../../../base/index.ts'
import { documentLimits, encodeDocumentKey, encodeFoldArgs, isNearlyFull } from '../../../execution/index.ts'
import type { FoldArgs, UnfoldedDocument } from '../../../execution/index.ts'
import type { MemberStatus } from '../members/member-status.ts'
import type { Folding } from '../ports/folding.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import { FoldSchedule, defaultTiming, foldTimeMs, historyBytesMax, scanEveryMs } from './fold-schedule.ts'
import type { FoldTiming } from './fold-schedule.ts'
import type { FoldResponse, FoldRequest, FoldVerdict } from './fold-frames.ts'
import { uploadIfLong } from './fold-parts.ts'
import { readNewBase, readWholeDocument } from './read-document.ts'
import type { MachineDocuments, WholeDocument } from './read-document.ts'

type OwnMethod = 'fold' | 'foldPart' | 'hold'

export interface FoldLeaderOptions {
  readonly memberStatus: MemberStatus
  readonly ports: Pick<ReplicaPorts, 'clock' | 'scheduler' | 'logger' | 'metrics'>
  readonly folding: Folding
  readonly documents: () => MachineDocuments | undefined
  /** Raft ids of all voters. */
  readonly voters: () => readonly number[]
  /** Sends a verification request to a member. Returns false if that is not possible now. */
  readonly ask: (to: number, ask: FoldRequest) => boolean
  /**
   * Proposes an internal command of the leader. Returns its entry's index, or undefined if it can't be proposed now.
   */
  readonly propose: (method: OwnMethod, args: Uint8Array) => number | undefined
  /** Called when a read finds damaged state. */
  readonly damaged: (error: unknown) => void
  readonly timing?: FoldTiming | undefined
}

/** A voter has longer for a large document. */
const responseTimeoutMs = 5_000

/** The state of one period of leadership. A fold that began in an earlier period is abandoned. */
interface Leadership {
  readonly schedule: FoldSchedule
  queue: UnfoldedDocument[]
  scanAtMs: number
}

export class FoldLeader {
  private readonly options: FoldLeaderOptions
  private leadership: Leadership | undefined
  private busy = false
  private pendingRequest:
    | { readonly id: number; readonly from: number; readonly answer: (answer: FoldResponse) => void }
    | undefined
  private requestCount = 0
  private lastVoter = 0
  /** Waits for the entry at an index to be applied. */
  private applying: { readonly index: number; readonly done: () => void } | undefined

  constructor(options: FoldLeaderOptions) {
    this.options = options
  }

  get nextScanMs(): number {
    return this.leadership?.scanAtMs ?? Infinity
  }

  /** Called periodically. Starts folding the next document that is due. */
  tick(): void {
    const { memberStatus, ports, documents, timing = defaultTiming } = this.options
    const known = documents()
    if (!memberStatus.isLeader || memberStatus.halted || known === undefined) {
      this.leadership = undefined
      this.applying?.done()
      return
    }
    const nowMs = ports.clock.monotonicMs()
    this.leadership ??= { schedule: new FoldSchedule(ports.clock, timing), queue: [], scanAtMs: nowMs }
    const leadership = this.leadership
    if (nowMs >= leadership.scanAtMs) {
      leadership.scanAtMs = nowMs + scanEveryMs
      leadership.queue = leadership.schedule.selectDue(known.unfolded(), known.documentBytes)
    }
    this.next()
  }

  private next(): void {
    const { leadership } = this
    const document = this.busy ? undefined : leadership?.queue.shift()
    if (leadership === undefined || document === undefined) return
    this.busy = true
    this.visit(leadership, document)
      .catch((error: unknown) => this.options.ports.logger.error({ reason: messageOf(error) }, 'folding met an error'))
      .finally(() => {
        this.busy = false
        this.next()
      })
  }

  /** Folds a document, if it still needs that. If it can't be folded, its hold ends without a new base. */
  private async visit(leadership: Leadership, { name, created }: UnfoldedDocument): Promise<void> {
    const { logger } = this.options.ports
    const known = this.options.documents()
    const document = known?.find(name)
    if (document?.created !== created) return
    let isFolded = false
    try {
      if (!leadership.schedule.isPostponed(document, known?.documentBytes))
        isFolded = await this.fold(leadership, document)
    } catch (error) {
      if (this.wasOvertaken(document, error)) return
      leadership.schedule.postpone(document)
      if (isNitroError(error, 'StateDamaged')) this.options.damaged(error)
      logger.warn({ document: displayName(name), reason: messageOf(error) }, 'a document could not be folded')
    }
    if (isFolded || !document.isHeld) return
    const args = encodeFoldArgs({ key: fromLatin1(name), created, upTo: 0, document: emptyBytes })
    await this.propose(leadership, 'fold', args)
  }

  /**
   * Whether updates that arrived during a fold have made it fail, in a document that cannot wait for a retry. Such a fold
   * succeeds at the latest when the document is full and its writers pause.
   */
  private wasOvertaken({ name, changed, isHeld }: UnfoldedDocument, error: unknown): boolean {
    const known = this.options.documents()
    const now = known?.find(name)
    if (isHeld || now === undefined || !isNitroError(error, 'Conflict')) return false
    return now.changed > changed && isNearlyFull(now, known?.documentBytes)
  }

  /**
   * Reads, folds, verifies and proposes. Resolves with false if no entry results, and rejects if the fold should be
   * retried later.
   */
  private async fold(leadership: Leadership, document: UnfoldedDocument): Promise<boolean> {
    const { name, created, isHeld } = document
    const key = fromLatin1(name)
    const { folding, documents, ports } = this.options
    const { clock, logger, metrics, scheduler } = ports
    const startedMs = clock.monotonicMs()
    // The `fold` command carries this revision and does not release a later hold, which needs a fold of its own.
    const upTo = documents()?.revision ?? 0
    const whole = await readWholeDocument(documents, scheduler, name, upTo)
    if (whole?.created !== created) return false
    const folded = await folding.fold(whole, isHeld)
    const foldedInMs = clock.monotonicMs() - startedMs
    const isLarge = folded.document.length > (documents()?.documentBytes ?? documentLimits.baseBytes)
    // It may be small enough once all its history is dropped.
    if (isLarge && !isHeld) return this.hold(leadership, name)
    const send = async (part: Uint8Array): Promise<void> => {
      if (!(await this.propose(leadership, 'foldPart', part)))
        throw new NitroError('Unavailable', 'this member leads no longer')
    }
    const args = await uploadIfLong(
      { folding, documents, maker: 0, send },
      { key, created, upTo, document: folded.document },
    )
    const { verdict, reason } = await this.compare(leadership, document, whole, args, foldedInMs)
    if (this.leadership !== leadership) return false
    if (verdict === 'unknown') throw new NitroError('Unavailable', reason)
    if (verdict === 'differs') {
      leadership.schedule.abandon(document)
      metrics.add('nitrostate_documents_folds_refused_total')
      logger.error({ document: displayName(name), difference: reason }, 'a folded document differs; it stays as it was')
      return false
    }
    if (!(await this.propose(leadership, 'fold', encodeFoldArgs(args)))) return false
    const now = documents()?.find(name)
    if (now?.created === created && now.upTo === document.upTo && whole.updates.length > 0)
      throw new NitroError('Conflict', 'the state machine rejected its new base')
    metrics.add('nitrostate_documents_folds_total')
    metrics.observe('nitrostate_documents_fold_duration_seconds', (clock.monotonicMs() - startedMs) / 1000)
    return isHeld || folded.historyBytes < historyBytesMax || this.hold(leadership, name)
  }

  /** Blocks writes to a document, and queues it first for a fold that drops all its history. */
  private async hold(leadership: Leadership, name: string): Promise<boolean> {
    const isHeld = await this.propose(leadership, 'hold', encodeDocumentKey(fromLatin1(name)))
    const document = this.options.documents()?.find(name)
    // Without this error the same fold would be retried in an endless loop.
    if (isHeld && document?.isHeld === false) throw new NitroError('Unavailable', 'the state machine rejected its hold')
    if (document !== undefined) leadership.queue.unshift(document)
    return isHeld
  }

  /** Resolves with true when the command was applied, and with false if this member leads no longer. */
  private async propose(leadership: Leadership, method: OwnMethod, args: Uint8Array): Promise<boolean> {
    const index = this.leadership === leadership ? this.options.propose(method, args) : undefined
    if (index === undefined) return false
    await new Promise<void>((resolve) => (this.applying = { index, done: resolve }))
    this.applying = undefined
    return this.leadership === leadership
  }

  /** An entry was applied. */
  applied(index: number): void {
    if (this.applying !== undefined && index >= this.applying.index) this.applying.done()
  }

  // ---- verification by another voter

  /**
   * Asks the other voters round-robin to verify a fold, moving on when one cannot. A sole voter verifies the fold
   * itself.
   */
  private async compare(
    leadership: Leadership,
    { name, baseBytes, updateBytes }: UnfoldedDocument,
    whole: WholeDocument,
    fold: FoldArgs,
    foldedInMs: number,
  ): Promise<{ readonly verdict: FoldVerdict; readonly reason: string }> {
    const { memberStatus, voters, folding, documents, ports } = this.options
    const { created, after, upTo } = whole
    const others = voters().filter((id) => id !== memberStatus.selfId)
    if (others.length === 0) {
      const again = await readWholeDocument(documents, ports.scheduler, name, upTo)
      const document = await readNewBase(documents, ports.scheduler, fold, 0)
      if (again?.created !== created || again.after !== after || document === undefined)
        return { verdict: 'unknown', reason: 'it has changed' }
      const difference = await folding.compare(again, document)
      return { verdict: difference === undefined ? 'same' : 'differs', reason: difference ?? '' }
    }
    const usualMs = responseTimeoutMs + foldTimeMs(Math.max(0, baseBytes + updateBytes - documentLimits.wholeBytes))
    // On busy machines no voter would ever be in time, and the document would stop taking changes.
    const timeoutMs = Math.ceil(Math.max(usualMs, 4 * foldedInMs))
    let last = { verdict: 'unknown' as FoldVerdict, reason: 'no other voter is linked' }
    const rotation = [...others.filter((id) => id > this.lastVoter), ...others.filter((id) => id <= this.lastVoter)]
    for (const voter of rotation) {
      if (this.leadership !== leadership) break
      const answer = await this.ask(voter, { ...fold, id: ++this.requestCount, after, upTo }, timeoutMs)
      if (answer === 'unlinked') continue
      this.lastVoter = voter
      if (answer === 'silent') return { verdict: 'unknown', reason: `a voter did not answer within ${timeoutMs} ms` }
      last = answer
      if (answer.verdict !== 'unknown') break
    }
    return last
  }

  private ask(to: number, ask: FoldRequest, timeoutMs: number): Promise<FoldResponse | 'unlinked' | 'silent'> {
    return new Promise((resolve) => {
      const answer = (given: FoldResponse | 'unlinked' | 'silent'): void => {
        timer.cancel()
        this.pendingRequest = undefined
        resolve(given)
      }
      const timer = this.options.ports.scheduler.after(timeoutMs, () => answer('silent'))
      this.pendingRequest = { id: ask.id, from: to, answer }
      if (!this.options.ask(to, ask)) answer('unlinked')
    })
  }

  /** A voter that has gone does not hold up the fold of a large document for all its time. */
  linkLost(peer: number): void {
    const { pendingRequest } = this
    if (pendingRequest?.from === peer)
      pendingRequest.answer({ id: pendingRequest.id, verdict: 'unknown', reason: 'its link was lost' })
  }

  /** Handles a voter's response. */
  answered(from: number, answer: FoldResponse): void {
    const { pendingRequest } = this
    if (pendingRequest !== undefined && pendingRequest.id === answer.id && pendingRequest.from === from)
      pendingRequest.answer(answer)
  }
}

/** Decodes a document's name for log lines. */
function displayName(name: string): string {
  return text(fromLatin1(name))
}
