/**
 * Folding: the leader replaces a document's base and updates by a new base, one document at a time.
 *
 *   leader   read the document -> fold -> ask another voter -> propose the new base
 *   voter                                 read, open both, compare -> same, differs or unknown
 *
 * A wrong fold would be equally wrong on every member, so no hash would show it. That is why none enters the log before a second member
 * has compared it. If the two differ, nothing changes, and this leader leaves the document alone. A document with a hold is folded so
 * that nothing of its history stays; if that fails, the hold ends all the same, because everybody who writes waits for it.
 */
import { NitroError, emptyBytes, fromLatin1, isNitroError, messageOf, text } from '../../../base/index.ts'
import { documentLimits, encodeDocumentKey, encodeFoldArgs } from '../../../execution/index.ts'
import type { UnfoldedDocument } from '../../../execution/index.ts'
import type { Standing } from '../members/standing.ts'
import type { Folded, Folding } from '../ports/folding.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import { DueDocuments, usualTiming } from './due.ts'
import type { FoldTiming } from './due.ts'
import type { FoldAnswer, FoldAsk, FoldVerdict } from './fold-frames.ts'
import { readWhole } from './reading.ts'
import type { MachineDocuments, WholeDocument } from './reading.ts'

export interface FolderOptions {
  readonly standing: Standing
  readonly ports: Pick<ReplicaPorts, 'clock' | 'scheduler' | 'logger' | 'metrics'>
  readonly folding: Folding
  readonly documents: () => MachineDocuments | undefined
  /** Raft ids of all voters. */
  readonly voters: () => readonly number[]
  /** Sends a question to a member; false when that is not possible now. */
  readonly ask: (to: number, ask: FoldAsk) => boolean
  /** Proposes a command of the leader's own, and returns the index of its entry; undefined when that is not possible now. */
  readonly propose: (method: 'fold' | 'hold', args: Uint8Array) => number | undefined
  /** Reading has found damaged state. */
  readonly damaged: (error: unknown) => void
  readonly timing?: FoldTiming | undefined
}

/** Beyond so much history that no quiet moment lets go of, the leader holds a document back for one fold. */
const historyBytesMax = 512 << 10
const lookEveryMs = 1_000
const answerMs = 5_000

/** One time of leading. What a fold began under another one is given up. */
interface Leading {
  readonly due: DueDocuments
  queue: UnfoldedDocument[]
  lookAtMs: number
}

export class Folder {
  private readonly options: FolderOptions
  private leading: Leading | undefined
  private busy = false
  private asked:
    | { readonly id: number; readonly from: number; readonly answer: (answer: FoldAnswer) => void }
    | undefined
  private questions = 0
  private lastVoter = 0
  /** Waits for the entry at an index to be applied. */
  private applying: { readonly index: number; readonly done: () => void } | undefined

  constructor(options: FolderOptions) {
    this.options = options
  }

  /** To be called now and then: begins with the next document that is due. */
  tick(): void {
    const { standing, ports, documents, timing = usualTiming } = this.options
    const known = documents()
    if (!standing.isLeader || standing.halted || known === undefined) {
      this.leading = undefined
      this.applying?.done()
      return
    }
    const nowMs = ports.clock.monotonicMs()
    this.leading ??= { due: new DueDocuments(ports.clock, timing), queue: [], lookAtMs: nowMs }
    const leading = this.leading
    if (nowMs >= leading.lookAtMs) {
      leading.lookAtMs = nowMs + lookEveryMs
      leading.queue = leading.due.among(known.unfolded())
    }
    this.next()
  }

  private next(): void {
    const { leading } = this
    const document = this.busy ? undefined : leading?.queue.shift()
    if (leading === undefined || document === undefined) return
    this.busy = true
    this.visit(leading, document)
      .catch((error: unknown) => this.options.ports.logger.error({ reason: messageOf(error) }, 'folding met an error'))
      .finally(() => {
        this.busy = false
        this.next()
      })
  }

  /** Folds a document, if it still needs that. If it can't be folded, its hold ends without a new base. */
  private async visit(leading: Leading, { name, created }: UnfoldedDocument): Promise<void> {
    const { logger } = this.options.ports
    const document = this.options.documents()?.find(name)
    if (document?.created !== created) return
    let isFolded = false
    try {
      isFolded = !leading.due.rests(created) && (await this.fold(leading, document))
    } catch (error) {
      leading.due.rest(created, false)
      if (isNitroError(error, 'StateDamaged')) this.options.damaged(error)
      logger.warn({ document: shown(name), reason: messageOf(error) }, 'a document could not be folded')
    }
    if (isFolded || !document.isHeld) return
    const args = encodeFoldArgs({ key: fromLatin1(name), created, upTo: 0, document: emptyBytes })
    await this.propose(leading, 'fold', args)
  }

  /**
   * From reading a document to the entry in the log. Resolves with false if there is to be none, and rejects if it is not possible now.
   */
  private async fold(leading: Leading, document: UnfoldedDocument): Promise<boolean> {
    const { name, created, isHeld } = document
    const key = fromLatin1(name)
    const { folding, documents, ports } = this.options
    const { clock, logger, metrics, scheduler } = ports
    const startedMs = clock.monotonicMs()
    // The entry says this revision, and ends no hold that comes after it: that one is to be folded by itself.
    const upTo = documents()?.revision ?? 0
    const whole = await readWhole(documents, scheduler, name, upTo)
    if (whole?.created !== created) return false
    const folded = await folding.fold(whole, isHeld)
    const isLarge = folded.document.length > documentLimits.baseBytes
    // Without any of its history it may be short enough.
    if (isLarge && !isHeld) return this.hold(leading, name)
    const { verdict, reason } = await this.compare(leading, name, whole, folded)
    if (this.leading !== leading) return false
    if (verdict === 'unknown') throw new NitroError('Unavailable', reason)
    if (verdict === 'differs') {
      leading.due.rest(created, true)
      metrics.add('nitrostate_documents_folds_refused_total')
      logger.error({ document: shown(name), difference: reason }, 'a folded document differs; it stays as it was')
      return false
    }
    const args = encodeFoldArgs({ key, created, upTo, document: folded.document })
    if (!(await this.propose(leading, 'fold', args))) return false
    const now = documents()?.find(name)
    if (now?.created === created && now.upTo === document.upTo && whole.updates.length > 0)
      throw new NitroError('Unavailable', 'the log did not take its new base')
    metrics.add('nitrostate_documents_folds_total')
    metrics.observe('nitrostate_documents_fold_duration_seconds', (clock.monotonicMs() - startedMs) / 1000)
    return isHeld || folded.historyBytes < historyBytesMax || this.hold(leading, name)
  }

  /** Keeps everybody from changing a document until all its history was folded, which begins at once. */
  private async hold(leading: Leading, name: string): Promise<boolean> {
    const isHeld = await this.propose(leading, 'hold', encodeDocumentKey(fromLatin1(name)))
    const document = this.options.documents()?.find(name)
    // Otherwise the same fold would be made again at once, without end.
    if (isHeld && document?.isHeld === false) throw new NitroError('Unavailable', 'the log did not take its hold')
    if (document !== undefined) leading.queue.unshift(document)
    return isHeld
  }

  /** Resolves with true when the command was applied, and with false if this member leads no longer. */
  private async propose(leading: Leading, method: 'fold' | 'hold', args: Uint8Array): Promise<boolean> {
    const index = this.leading === leading ? this.options.propose(method, args) : undefined
    if (index === undefined) return false
    await new Promise<void>((resolve) => (this.applying = { index, done: resolve }))
    this.applying = undefined
    return this.leading === leading
  }

  /** An entry was applied. */
  applied(index: number): void {
    if (this.applying !== undefined && index >= this.applying.index) this.applying.done()
  }

  // ---- another member's judgement

  /** Has the next voter compare a fold, or the one after that if it can't. A single voter compares by itself. */
  private async compare(
    leading: Leading,
    name: string,
    whole: WholeDocument,
    { document }: Folded,
  ): Promise<{ readonly verdict: FoldVerdict; readonly reason: string }> {
    const { standing, voters, folding, documents, ports } = this.options
    const { created, after, upTo } = whole
    const others = voters().filter((id) => id !== standing.selfId)
    if (others.length === 0) {
      const again = await readWhole(documents, ports.scheduler, name, upTo)
      if (again?.created !== created || again.after !== after) return { verdict: 'unknown', reason: 'it has changed' }
      const difference = await folding.compare(again, document)
      return { verdict: difference === undefined ? 'same' : 'differs', reason: difference ?? '' }
    }
    const key = fromLatin1(name)
    let last = { verdict: 'unknown' as FoldVerdict, reason: 'no other voter is linked' }
    const inTurn = [...others.filter((id) => id > this.lastVoter), ...others.filter((id) => id <= this.lastVoter)]
    for (const voter of inTurn) {
      if (this.leading !== leading) break
      const answer = await this.ask(voter, { id: ++this.questions, key, created, after, upTo, document })
      if (answer === 'unlinked') continue
      this.lastVoter = voter
      if (answer === 'silent') return { verdict: 'unknown', reason: `a voter did not answer within ${answerMs} ms` }
      last = answer
      if (answer.verdict !== 'unknown') break
    }
    return last
  }

  private ask(to: number, ask: FoldAsk): Promise<FoldAnswer | 'unlinked' | 'silent'> {
    return new Promise((resolve) => {
      const answer = (given: FoldAnswer | 'unlinked' | 'silent'): void => {
        timer.cancel()
        this.asked = undefined
        resolve(given)
      }
      const timer = this.options.ports.scheduler.after(answerMs, () => answer('silent'))
      this.asked = { id: ask.id, from: to, answer }
      if (!this.options.ask(to, ask)) answer('unlinked')
    })
  }

  /** A member has answered. */
  answered(from: number, answer: FoldAnswer): void {
    const { asked } = this
    if (asked !== undefined && asked.id === answer.id && asked.from === from) asked.answer(answer)
  }
}

/** A name for people. */
function shown(name: string): string {
  return text(fromLatin1(name))
}
