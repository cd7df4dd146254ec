/** How an open document is kept on a device: what others have left is taken in, and what the log has is written down. */
import { emptyBytes, isNitroError } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import { Doc, redo } from '../../../crdt/index.ts'
import { hasPastOf, spansIn } from '../../../crdt/internal.ts'
import type { Anchoring } from '../anchoring.ts'
import type { Journaled } from './journal.ts'
import { newWriter } from '../open-changes.ts'
import type { OpenChange } from '../open-changes.ts'
import { ChangeReceipt } from '../receipt.ts'
import type { DocumentPorts } from '../sender.ts'
import { countOf, takeShared } from '../shared.ts'
import type { Left, Shelf } from './shelf.ts'

/** How long after a change of the log the device keeps it. */
const saveMs = 1_000

export class Keeping {
  private readonly anchoring: Anchoring
  private readonly shelf: Shelf
  private readonly ports: DocumentPorts
  /** The writers whose left changes are in the copy. */
  private readonly taken = new Set<number>()
  private isRewritten = false
  private isOver = false
  private timer: Timer | undefined
  private waiting: Timer | undefined
  /** The oldest change that was open when the lists last got their past. */
  private stuck: OpenChange | undefined
  private readonly isQuiet: boolean
  private readonly lost: (copy: Doc) => void

  /** `lost` is told of changes that were made in another document of this name, with a copy that has them. */
  constructor(anchoring: Anchoring, shelf: Shelf, ports: DocumentPorts, isQuiet: boolean, lost: (copy: Doc) => void) {
    this.isQuiet = isQuiet
    this.lost = lost
    shelf.journal.created = () => anchoring.created
    this.anchoring = anchoring
    this.shelf = shelf
    this.ports = ports
  }

  /** To be called before the first change. */
  start(): void {
    this.takeLeft()
    // The device has nothing yet of what changes build on.
    if (this.shelf.kept === undefined && this.anchoring.created !== 0 && this.anchoring.certain > 0) this.rewritten()
  }

  /** Looks for what openings have left that have ended meanwhile. */
  async takeMore(): Promise<void> {
    await this.shelf.takeOver()
    this.takeLeft()
  }

  /** Takes in what earlier openings on this device have left, as far as its past is here. One list may build on another. */
  takeLeft(): void {
    if (this.isOver) return
    const { copy } = this.anchoring
    let scratch: Doc | undefined
    // Tried on a fork, since a list is taken in whole or not at all.
    const fits = ({ content }: Left): boolean => {
      scratch ??= copy.doc.fork(0)
      if (takeIn(scratch, content.updates)) return true
      scratch = undefined
      return false
    }
    for (let rest = this.untakenLists(); rest.length > 0; rest = this.untakenLists()) {
      const other = rest.find((one) => this.isOfAnother(one))
      const next = other ?? rest.find((one) => mayFit(copy.doc, one.content.updates) && fits(one)) ?? rest.find(fits)
      if (next === undefined) {
        // They build on a history that was rewritten since, or on lists that were made again. Those that are older come first.
        if (!rest.some(({ content }) => this.takeOlder(content))) return
        scratch = undefined
      } else if (next === other) this.takeLost(next)
      else this.takeWhole(next)
      this.changed()
    }
  }

  private untakenLists(): Left[] {
    const isWanted = (one: Left): boolean =>
      !this.taken.has(one.content.writer) && !(this.isQuiet && this.isOfAnother(one))
    return this.shelf.left.filter(isWanted)
  }

  /** Whether it was made in another document of this name. What began after all that is known here was made in this one. */
  private isOfAnother({ content }: Left): boolean {
    const { created, certain } = this.anchoring
    if (content.created === 0 || content.created === created) return false
    return created !== 0 || content.created <= certain
  }

  private takeWhole({ journal, content }: Left): void {
    const { anchoring, taken } = this
    const { copy } = anchoring
    const { writer, sent, updates, isInitial } = content
    anchoring.created ||= content.created
    if (content.isShared === true || anchoring.changes.writers().some(({ replica }) => replica === writer))
      return this.takeShared({ journal, content })
    // What is here of this writer came from the log.
    const anchored = countOf(copy.doc, writer)
    copy.take(updates, 'local')
    taken.add(writer)
    const upTo = countOf(copy.doc, writer)
    if (upTo === anchored) return
    const update = copy.doc.since(new Map(copy.doc.version()).set(writer, anchored))
    anchoring.addOf({ ...newWriter(writer, journal), anchored, sent }, upTo, update, isInitial)
  }

  /** Its changes may be here already, as those of another tab: they are this opening's own from now on. */
  private takeShared({ journal, content }: Left): void {
    const { anchoring } = this
    this.taken.add(content.writer)
    takeShared(anchoring, content.updates, 'local', () => {
      for (const writer of anchoring.changes.writers()) {
        if (writer.replica === content.writer) writer.journal = journal
        if (writer.replica === content.writer || content.instead.includes(writer.replica)) writer.isForeign = false
      }
    })
    anchoring.sender.wake()
    anchoring.sharing?.changed()
  }

  /** Makes a list again; false if what it builds on is not here. */
  private takeOlder(content: Journaled): boolean {
    const { writer, isInitial } = content
    // What fills a missing document has no place in one that is there.
    if (!isInitial) {
      const { copy } = this.anchoring
      // A list that is ahead of the copy waits: the log may have its changes. It can't have those that build on what is cut off.
      const past = content.past !== undefined && isCutOff(copy.doc, content.updates) ? content.past : undefined
      const doc = this.copyWith({ ...content, past }, (other) => this.taken.has(other))
      if (doc === undefined) return false
      this.anchoring.created ||= content.created
      this.shelf.journal.replaces(writer)
      const from = Math.max(doc.from, countOf(copy.doc, writer))
      const made = copy.change((into) => redo(doc.copy, new Map([[writer, from]]), into))
      if (made !== undefined) this.anchoring.add(made, new ChangeReceipt(this.ports.scheduler))
      copy.tell()
    }
    this.taken.add(writer)
    return true
  }

  /**
   * The document with the changes of a list, which are its writer's from `from` on; undefined if what they build on is not here. That may
   * be in the lists of `others`.
   */
  private copyWith(
    { writer, updates, past: own = emptyBytes }: Journaled,
    others: (writer: number) => boolean = () => true,
  ): { readonly copy: Doc; readonly from: number } | undefined {
    const { older = [], document = emptyBytes } = this.shelf.kept ?? {}
    const open = (past: Uint8Array) => (): Doc =>
      past.length === 0 ? new Doc({ replica: writer }) : Doc.decode(past, { replica: writer })
    const lists = this.shelf.left.filter(({ content }) => content.writer !== writer && others(content.writer))
    const present = (): Doc => this.anchoring.copy.doc.fork(writer)
    for (const begin of [...older.map(open), open(document), present, open(own), open(emptyBytes)]) {
      const copy = begin()
      const from = countOf(copy, writer)
      for (const { content } of lists) takeIn(copy, content.updates)
      if (takeIn(copy, updates)) return { copy, from }
    }
    return undefined
  }

  /** The document in which these changes were made was deleted. A quiet opening leaves them for a program, which can be told. */
  private takeLost(one: Left): void {
    if (this.isQuiet) return
    const lost = this.copyWith(one.content)
    this.shelf.drop(one)
    if (lost !== undefined && one.content.updates.length > 0) this.lost(lost.copy)
  }

  /** The document is gone: copies with the changes that are in lists, and not in the present copy. */
  untaken(): Doc[] {
    const lists = this.shelf.left.filter(({ content }) => !this.taken.has(content.writer) && content.updates.length > 0)
    return lists.flatMap(({ content }) => this.copyWith(content)?.copy ?? [])
  }

  /** The copy has another history than the record. */
  rewritten(): void {
    this.isRewritten = true
    void this.save()
    this.changed()
  }

  /**
   * There are open changes. Those that have to wait get what they build on into their lists: another opening of this device may give the
   * record one new history after the other meanwhile, and the record keeps earlier ones for seconds only.
   */
  changed(): void {
    if (this.waiting !== undefined || this.isOver) return
    const [oldest] = this.anchoring.changes.all
    if (oldest === undefined || oldest === this.stuck) return
    this.waiting = this.ports.scheduler.after(saveMs, () => {
      this.waiting = undefined
      if (this.anchoring.changes.all[0] === oldest) this.keepPast()
      else this.changed()
    })
  }

  private keepPast(): void {
    const { changes, copy } = this.anchoring
    const [oldest] = changes.all
    if (oldest === undefined || oldest === this.stuck || this.isOver) return
    this.stuck = oldest
    // Lists that were left get no more changes, so one past is enough for them.
    const have = new Set(this.shelf.left.flatMap(({ journal, content }) => (content.past === undefined ? [] : journal)))
    const lacking = changes
      .writers()
      .flatMap(({ journal }) => (journal === undefined || have.has(journal) ? [] : journal))
    if (lacking.length === 0) return
    const past = copy.doc.at(changes.anchoredVersion(copy.doc)).encode()
    for (const journal of lacking) journal.keepPast(past)
  }

  /** More has come from the log, on which lists may build. */
  saveLater(): void {
    if (this.isOver) return
    this.changed()
    this.timer ??= this.ports.scheduler.after(saveMs, () => {
      this.takeLeft()
      void this.save()
    })
  }

  async save(): Promise<void> {
    this.timer?.cancel()
    this.timer = undefined
    if (this.isOver) return
    const { changes, copy, created } = this.anchoring
    const doc = changes.size === 0 ? copy.doc : copy.doc.at(changes.anchoredVersion(copy.doc))
    const kept = { created, revision: this.anchoring.certain, document: doc.encode() }
    const open = new Set(changes.writers().map(({ replica }) => replica))
    // A list may be the only place of others' changes.
    const done = new Set(changes.isShared ? [] : [...this.taken].filter((writer) => !open.has(writer)))
    const { journal } = this.shelf
    // What came after this moment is not in the record.
    const { added } = journal
    const isClean = changes.size === 0
    const rewrittenAt = this.isRewritten ? Math.floor(this.ports.clock.wallMs()) : undefined
    this.isRewritten = false
    journal.record()
    await this.shelf.save(kept, rewrittenAt, done, () => isClean && journal.added === added)
    journal.recorded()
  }

  /** The document is gone from the log. Resolves when it is gone from the device. */
  forget(): Promise<void> {
    this.isOver = true
    this.timer?.cancel()
    this.waiting?.cancel()
    return this.shelf.forget()
  }

  async close(): Promise<void> {
    this.keepPast()
    await this.save()
    this.isOver = true
    this.waiting?.cancel()
    await this.shelf.close()
  }
}

/** A quick look at the first update: a device without a cluster has a list for each time that it ran, and all but one come too early. */
function mayFit(doc: Doc, [first]: readonly Uint8Array[]): boolean {
  try {
    return first === undefined || hasPastOf(doc, spansIn(first))
  } catch {
    return false
  }
}

/** Whether they build on history that the document has forgotten. */
function isCutOff(doc: Doc, updates: readonly Uint8Array[]): boolean {
  try {
    doc.fork(0).applyAll(updates)
    return false
  } catch (error) {
    return isNitroError(error, 'HistoryCompacted')
  }
}

/** Returns false if they build on another past, or on what is missing. */
function takeIn(doc: Doc, updates: readonly Uint8Array[]): boolean {
  const { pending } = doc
  try {
    doc.applyAll(updates)
    return doc.pending <= pending
  } catch {
    return false
  }
}
